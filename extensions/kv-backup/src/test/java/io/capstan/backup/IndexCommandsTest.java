package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Randoms;
import io.capstan.server.node.Seams;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands that manage, load, back up and restore indexed keyspaces, on a real node. */
@Timeout(300)
class IndexCommandsTest {
  @TempDir private static Path root;
  private static Bank bank;

  @BeforeAll
  static void start() throws IOException {
    bank = new Bank(root, 1, Seams.system(), "--strong-shards=2");
  }

  @AfterAll
  static void stop() {
    bank.close();
  }

  @Test
  void aCreationReportsTheRowsWithoutEntries() {
    fill("orders", 5);
    bank.put("orders", "text", "not JSON".getBytes(UTF_8));
    assertEquals(
        "index a of orders is ready: 5 rows indexed, 1 without an entry\n",
        kv(0, "index create orders a --field /status"));
    assertContains("check their spelling", kv(0, "index create orders b --field /Status"));
    assertContains("\"/address/city\"", kv(2, "index create orders c --field address.city"));
    assertContains("INDEX_EXISTS", kv(3, "index create orders a --field /n"));
    assertContains("\"indexed_rows\":5,\"skipped_rows\":1", kv(0, "index list orders --json"));
    assertContains("index a (/status)", kv(0, "keyspace describe orders"));

    assertContains("--yes", kv(2, "index drop orders a"));
    assertEquals("dropped index a of orders\n", kv(0, "index drop orders a --yes"));
    assertContains("INDEX_UNKNOWN", kv(3, "index drop orders a --yes"));
    assertContains("there is no index", kv(0, "index drop orders a --yes --if-exists"));
    assertEquals(List.of("b ready 0"), states("orders"));
  }

  @Test
  void providingIndexesWaitsForThemAndCreatesNoneIfOneDiffers() {
    fill("provided", 50);
    List<IndexStatus> built = provide(index("a", "/status"), index("b", "/n"));
    assertEquals(List.of(true, true), built.stream().map(IndexStatus::getReady).toList());
    assertEquals(built.subList(1, 2), provide(index("b", "/n")));

    var refusal =
        assertThrows(CapstanException.class, () -> provide(index("c", "/n"), index("a", "/n")));
    assertEquals(Failure.INDEX_EXISTS, refusal.failure());
    assertEquals(List.of("a ready 50", "b ready 50"), states("provided"));
  }

  @Test
  @Tag("slow")
  void everyRestoreRowByRowEndsWithReadyIndexes() {
    fill("small", 20);
    kv(0, "index create small old --field /status");
    bank.backUp("small");
    String restore = "backup restore " + root.resolve("small") + " -k small ";
    kv(0, restore + "--as copy");
    assertEquals(List.of("old ready 20"), states("copy"));

    kv(0, "index drop small old --yes");
    kv(0, "index create small live --field /n");
    assertContains(
        "index of small: live (/n)\nindex of small: old (/status)",
        kv(0, restore + "--replace --plan"));
    for (String way : List.of("--replace", "--overwrite")) {
      kv(0, restore + way);
      assertEquals(20, matches("small", "live"));
      assertEquals(List.of("live ready 20", "old ready 20"), states("small"));
      kv(0, "index drop small old --yes");
    }
  }

  @Test
  @Tag("slow")
  void aRestoreFromFilesBuildsItsIndexesBeforeTheSwap() {
    fill("large", 2000);
    for (int i = 0; i < 24; i++) {
      byte[] noise = new byte[750_000];
      Randoms.seeded(i).nextBytes(noise);
      String value = "{\"status\":\"%s\"}".formatted(Base64.getEncoder().encodeToString(noise));
      bank.put("large", "big" + i, value.getBytes(UTF_8));
    }
    assertContains("omit 24 rows", kv(0, "index create large a --field /status"));
    bank.backUp("large");
    String restore = "backup restore " + root.resolve("large") + " -k large ";

    assertFalse(kv(0, restore + "--as fresh").contains("row by row"));
    assertEquals(List.of("a ready 2000"), states("fresh"));
    String output = kv(0, restore + "--replace");
    assertEquals(2000, matches("large", "a"));
    assertEquals(List.of("a ready 2000"), states("large"));
    assertContains("index a of large is ready\nkeyspace large: 2,024 rows", output);
  }

  @Test
  @Tag("slow")
  void onlyABackupWithIndexesHasTheirFormat(@TempDir Path own) throws IOException {
    try (Bank other = new Bank(own, 1, Seams.system())) {
      other.run(0, "index", "create", "strong", "a", "--field", "/x");
      other.backUp("with");
      other.run(0, "index", "drop", "strong", "a", "--yes");
      other.backUp("without");
    }
    assertTrue(manifest(own.resolve("with")).startsWith("format: 4"));
    assertTrue(manifest(own.resolve("without")).startsWith("format: 1"));
    assertFalse(manifest(own.resolve("without")).contains("indexes {"));
  }

  private static String manifest(Path location) throws IOException {
    try (Stream<Path> files = Files.list(location)) {
      return Files.readString(
          files.filter(file -> file.toString().endsWith(".backup")).findFirst().orElseThrow());
    }
  }

  private static void fill(String keyspace, int rows) {
    kv(0, "keyspace create " + keyspace);
    var unused = bank.cluster();
    var puts =
        IntStream.range(0, rows)
            .mapToObj(i ->
                bank.client()
                    .keyspaceAsync(keyspace)
                    .put(
                        ("k" + i).getBytes(UTF_8),
                        "{\"status\":\"open\",\"n\":%d}".formatted(i).getBytes(UTF_8)))
            .toList();
    puts.forEach(Calls::await);
  }

  private static List<IndexStatus> provide(IndexDefinition... indexes) {
    return await(bank.admin().provideIndexes("provided", List.of(indexes), Bank.TIMEOUT));
  }

  private static IndexDefinition index(String name, String field) {
    return IndexDefinition.newBuilder().setName(name).addFields(field).build();
  }

  private static int matches(String keyspace, String index) {
    var unused = bank.cluster();
    var query = IndexQuery.newBuilder().setIndex(index).build();
    int rows = 0;
    for (var found = bank.client().keyspace(keyspace).query(query); found.hasNext(); found.next()) {
      rows++;
    }
    return rows;
  }

  private static List<String> states(String keyspace) {
    return await(bank.admin().listIndexes(keyspace, Bank.TIMEOUT)).stream()
        .map(index ->
            index.getDefinition().getName()
                + (index.getReady() ? " ready " : " building ")
                + index.getIndexedRows())
        .toList();
  }

  private static String kv(int exit, String line) {
    return bank.run(exit, line.split(" ", -1));
  }

  private static void assertContains(String part, String text) {
    assertTrue(text.contains(part), text);
  }
}
