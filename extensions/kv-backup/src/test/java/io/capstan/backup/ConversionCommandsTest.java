package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Scanner;
import io.capstan.client.consumer.ConsumerStore;
import io.capstan.client.consumer.StartPosition;
import io.capstan.consumer.ConsumerId;
import io.capstan.limits.Limits;
import io.capstan.ring.KeyRanges;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands that convert, copy and rename keyspaces, on real nodes. */
@Timeout(300)
class ConversionCommandsTest {
  private static final String CREATE_STORE =
      "keyspace create " + ConsumerStore.DEFAULT_KEYSPACE + " --hash-tags --if-not-exists";

  @TempDir private static Path root;
  private static Bank bank;

  @BeforeAll
  static void start() throws IOException {
    bank =
        new Bank(
            root.resolve("shared"),
            1,
            Seams.system(),
            "--strong-shards=2",
            "--limit-keyspace-rates=mail=5,reports=200");
  }

  @AfterAll
  static void stop() {
    bank.close();
  }

  @Test
  void thePlanNamesWhatTheNewModeRefusesAndChangesNothing() {
    kv(0, "keyspace create carts --default-level strong --feed 1h");
    kv(0, "index create carts by-n --field /n");
    List<String> refused =
        List.of(
            "incr -k carts n",
            "cas -k carts job --absent w",
            "touch -k carts job --ttl 1h",
            "get -k carts n --level strong",
            "scan -k carts --level strong");
    refused.forEach(command -> kv(0, command));
    Keyspace before = keyspace("carts");

    String plan = kv(0, "keyspace convert carts --mode eventual --plan");
    assertContains(plan, "2 rows", "dropped: by-n", "--default-level strong becomes session");
    assertContains(plan, "increments, ", "compare-and-sets", "touches, ", "gets at", "scans at");
    assertFalse(plan.contains("transactions"), plan);
    assertFalse(
        kv(0, "keyspace convert carts --mode eventual --linearizable-register --plan --json")
            .contains("strong_get"));
    assertContains(kv(2, "keyspace convert carts --mode eventual"), "add --yes");
    assertEquals(before, keyspace("carts"));

    assertContains(kv(0, "keyspace convert carts --mode eventual --yes"), "converted carts to");
    assertEquals("1", bank.rows("carts").get("n"));
    refused.forEach(command -> assertContains(kv(3, command), "_UNSUPPORTED"));
    assertEquals("carts is already EVENTUAL\n", kv(0, "keyspace convert carts --mode eventual"));
    assertContains(kv(3, "keyspace convert carts --cancel"), "no conversion");
  }

  @Test
  void tupleKeysGetATagOnlyAfterAChoice() {
    kv(0, "keyspace create issues");
    String version = kv(0, "put -k issues acme#1# open").strip().replaceAll("(?s).*version ", "");
    assertContains(
        kv(2, "keyspace convert issues --hash-tags --yes"), "{acme#}1#", "--tag-parts 1");
    assertContains(kv(2, "keyspace copy issues other --hash-tags"), "--keep-keys");
    assertContains(kv(0, "keyspace convert issues --hash-tags --keep-keys --plan"), "tuple()");
    assertContains(kv(2, "keyspace convert issues --tag-parts 3 --yes"), "fewer than the 3");

    assertContains(kv(0, "keyspace convert issues --tag-parts 1 --yes"), "becomes {acme#}1#");
    assertContains(kv(0, "scan -k issues {acme#}"), "{acme#}1#\topen\n");
    assertContains(kv(0, "get -k issues {acme#}1# --json"), version);
    assertContains(kv(2, "scan -k issues acme#"), "tag");
    assertContains(kv(0, "keyspace convert issues --tag-parts 1"), "already");
  }

  @Test
  void aCopyOfAReadOnlyKeyspaceIsAnnouncedAsWritable() {
    kv(0, "keyspace create frozen");
    kv(0, "keyspace alter frozen --read-only");
    assertContains(kv(0, "keyspace copy frozen thawed"), "The copy accepts writes");
    kv(0, "put -k thawed a 1");
  }

  @Test
  @Tag("slow")
  void untaggedKeysStayRefusedUntilAnyKeysAreAllowed() {
    createRewritten("guarded");
    String plan = kv(0, "keyspace convert guarded --no-hash-tags --yes");
    kv(2, "put -k guarded t1#b# v");
    assertContains(plan, "does not undo", "tuple(1)", "--any-keys");
    assertContains(kv(2, "keyspace convert guarded --any-keys --tag-parts 1"), "contradicts");
    assertContains(kv(0, "keyspace convert guarded --any-keys --yes"), "no longer refused");
    kv(0, "put -k guarded t1#b# v");
    assertContains(kv(0, "keyspace convert guarded --any-keys"), "already");
  }

  @Test
  @Tag("slow")
  void aPrefixWithALongerTagIsRefusedUnlessStoredKeysCanStartWithIt() {
    createRewritten("prefixes");
    assertContains(kv(2, "scan -k prefixes {t1#a"), "tuple_keys(tag=1)", "[[\"a\"],\"b\"]");
    kv(2, "scan -k prefixes {t1#a#}");
    assertContains(kv(0, "scan -k prefixes {t1#"), "{t1#}a#");
    assertContains(kv(0, "scan -k prefixes {t1#}"), "{t1#}a#");
  }

  @Test
  @Tag("slow")
  void aRestoreWarnsOfKeysFromBeforeARewrite() {
    kv(0, "keyspace create rolled --hash-tags");
    kv(0, "put -k rolled t1#a# v");
    String backups = root.resolve("rolled").toString();
    bank.run(0, "backup", "create", backups);
    kv(0, "keyspace convert rolled --tag-parts 1 --yes");
    assertContains(
        bank.run(0, "backup", "restore", backups, "-k", "rolled", "--overwrite", "--plan"),
        "cannot read",
        "--tag-parts 1");
    assertContains(
        bank.run(0, "backup", "restore", backups, "-k", "rolled", "--replace", "--plan"),
        "return to their old form",
        "--tag-parts 1");
  }

  @Test
  void alterPointsToConvert() {
    for (String option : List.of("--mode eventual", "--mode=strong", "--no-hash-tags")) {
      assertContains(kv(2, "keyspace alter strong " + option), "kv keyspace convert");
    }
    assertFalse(kv(2, "keyspace alter strong --nonsense").contains("convert"));
  }

  @Test
  void aWaitAfterTheEndReportsTheLastConversion() {
    kv(0, "keyspace create late");
    kv(0, "keyspace convert late --mode eventual --yes");
    assertContains(kv(0, "keyspace convert late"), "last one that finished", "EVENTUAL");
    assertContains(kv(0, "keyspace convert late --json"), "\"done\"", "\"finished\":\"2");
  }

  @Test
  void aRenameCanBeRepeated() {
    kv(0, "keyspace create first");
    kv(0, "keyspace rename first second --yes");
    assertContains(kv(0, "keyspace rename first second --yes"), "already renamed");
    assertContains(kv(3, "keyspace rename never second --yes"), "no keyspace");
  }

  @Test
  void thePlanOfARenameWarnsOfARateLimitThatNamesTheKeyspace() {
    kv(0, "keyspace create reports");
    kv(0, "keyspace create report");
    assertContains(kv(0, "keyspace rename reports x --plan"), "limit-keyspace-rates of n0");
    assertFalse(kv(0, "keyspace rename report x --plan").contains("limit-keyspace-rates"));
  }

  private static void createRewritten(String name) {
    kv(0, "keyspace create " + name);
    kv(0, "put -k " + name + " t1#a# v");
    kv(0, "keyspace convert " + name + " --tag-parts 1 --yes");
  }

  @Test
  void invalidRequestsAreRefusedBeforeAPlan() {
    kv(0, "keyspace create sets --mode eventual --siblings");
    assertContains(kv(3, "keyspace convert sets --mode strong --plan"), "it has siblings");
    assertContains(kv(2, "keyspace convert strong"), "no change was given");
    assertContains(kv(2, "keyspace convert eventual --pin --plan"), "only a STRONG");
    assertContains(kv(2, "keyspace convert strong --tag-parts 1 --keep-keys"), "contradicts");
    assertContains(kv(3, "keyspace copy strong sets"), "KEYSPACE_EXISTS");
    assertContains(kv(3, "keyspace rename strong sets --yes"), "KEYSPACE_EXISTS");
  }

  @Test
  @Tag("slow")
  void aCopyCanBeRenamedButIsNeverTakenForANewOne() {
    kv(0, "keyspace create notes");
    kv(0, "put -k notes a 1");
    assertContains(kv(0, "keyspace copy notes draft --json"), "\"state\":\"done\"");
    assertContains(kv(3, "keyspace copy notes draft"), "it was copied from \"notes\"");
    assertContains(kv(2, "keyspace rename draft final"), "add --yes");
    assertContains(kv(0, "keyspace rename draft final --yes"), "renamed draft to final");
    assertEquals("1", bank.rows("final").get("a"));
    assertTrue(bank.cluster().keyspace("draft").isEmpty());
  }

  @Test
  @Tag("slow")
  void plansNameTheConsumersAndTheLargestValuesSurvive() {
    kv(0, "keyspace create files --feed 1h");
    kv(0, CREATE_STORE);
    new ConsumerStore(bank.client(), ConsumerStore.DEFAULT_KEYSPACE)
        .create(new ConsumerId("files", "thumbnails"), KeyRanges.ALL, StartPosition.NOW);
    String value = "v".repeat(Limits.VALUE_BYTES_MAX);
    List.of("a", "b", "c", "d", "e").forEach(key -> bank.put("files", key, value.getBytes(UTF_8)));

    assertContains(kv(0, "keyspace rename files media --plan"), "Consumer thumbnails keeps");
    assertContains(
        kv(0, "keyspace convert files --pin --yes"),
        "5 rows, 5.2 MB",
        bank.suggested("consumer reset", "thumbnails -k files"));
    assertContains(kv(0, "consumer list"), "needs-reset");
    kv(0, "consumer reset thumbnails -k files --to scan --yes");
    assertFalse(kv(0, "consumer list").contains("needs-reset"));
    assertEquals(5, Collections.frequency(bank.rows("files").values(), value));
  }

  @Test
  @Tag("slow")
  void aConsumerKeepsItsBookmarkInARename() throws IOException {
    try (Bank own = new Bank(root.resolve("consumers"), 1, Seams.system())) {
      kv(own, 0, "keyspace create mail --feed 1h");
      kv(own, 0, CREATE_STORE);
      var store = new ConsumerStore(own.client(), ConsumerStore.DEFAULT_KEYSPACE);
      var before = new ConsumerId("mail", "sender");
      var after = new ConsumerId("post", "sender");
      store.create(before, KeyRanges.ALL, StartPosition.NOW);
      store.heartbeat(before, "old", Duration.ofMinutes(5));
      FeedBookmark share =
          store
              .rebalance(store.read(before).orElseThrow(), "old", KeyRanges.ALL)
              .orElseThrow()
              .share();
      store.addEffectKeyspace(before, "strong");
      kv(own, 0, "put -k mail unhandled 1");

      kv(own, 0, "keyspace rename mail post --yes");
      store.create(after, KeyRanges.ALL, StartPosition.NOW);

      assertEquals(share, store.read(after).orElseThrow().bookmark());
      assertFalse(store.advance(before, "old", share, share));
      assertTrue(own.rows(store.keyspace()).containsKey("{post/sender}writes/strong"));

      store.reset(after, KeyRanges.ALL, StartPosition.NOW);
      FeedBookmark later = store.read(after).orElseThrow().bookmark();
      kv(own, 0, "keyspace rename post mail --yes");
      assertEquals(later, store.read(before).orElseThrow().bookmark());
    }
  }

  @Test
  @Tag("slow")
  void aQuerysCursorDoesNotOutliveItsKeys() {
    kv(0, "keyspace create tasks");
    kv(0, "index create tasks by-n --field /n");
    List.of("a#1#", "b#1#").forEach(key -> bank.put("tasks", key, "{\"n\":1}".getBytes(UTF_8)));
    var query = IndexQuery.newBuilder().setIndex("by-n").setLimit(1).build();
    Scanner scanner = bank.client().keyspaceAsync("tasks").query(query, 0, null);
    assertEquals(1, Await.result(scanner.nextPage()).rows().size());

    kv(0, "keyspace convert tasks --tag-parts 1 --yes");

    var refusal =
        assertThrows(CompletionException.class, scanner.nextPage().toCompletableFuture()::join);
    assertContains(refusal.getMessage(), "start from the first page");
    Scanner again = bank.client().keyspaceAsync("tasks").query(query, 0, null);
    assertEquals(2, Await.result(again.remaining()).rows().size());
    assertContains(bank.metrics(), "capstan_index_build_idle_seconds{keyspace=\"tasks\"} 0");
  }

  @Test
  @Tag("slow")
  void aKeyOutsideTheSampleFailsTheRewrite() {
    kv(0, "keyspace create mixed");
    for (int i = 0; i < 1000; i++) {
      for (String tenant : Set.of("a", "z")) {
        bank.put("mixed", tenant + "#" + i + "#", "v".getBytes(UTF_8));
      }
    }
    kv(0, "put -k mixed middle v");
    assertContains(kv(3, "keyspace convert mixed --tag-parts 1 --yes"), "failed", "'middle'");
    assertContains(kv(0, "keyspace describe mixed"), "conversion failed");
    assertEquals("v", bank.rows("mixed").get("a#1#"));
    assertContains(bank.metrics(), "capstan_conversion_stuck_boolean{keyspace=\"mixed\"} 1");
    kv(0, "keyspace convert mixed --cancel");
    assertFalse(bank.metrics().contains("stuck_boolean{keyspace=\"mixed\"}"));
    assertFalse(keyspace("mixed").hasConversion());
  }

  @Test
  @Tag("slow")
  void aConversionThatWaitsForANodeCanBeCanceledOrFollowed() throws IOException {
    try (Bank three = new Bank(root.resolve("three"), 3, Seams.system())) {
      kv(three, 0, "put -k strong a 1");
      kv(three, 0, "keyspace convert strong --pin --yes");
      three.stop("n2");
      String begin = "keyspace convert strong --mode eventual --yes --no-wait";
      assertContains(kv(three, 0, begin), "down   n2", "is running");
      assertContains(kv(three, 0, "keyspace list"), "converting to EVENTUAL");
      assertContains(kv(three, 3, "keyspace convert strong --hash-tags"), "which is running");
      assertContains(kv(three, 0, "keyspace convert strong --cancel"), "canceled");
      assertContains(kv(three, 3, "keyspace convert strong"), "was canceled", "is STRONG");

      kv(three, 0, begin);
      three.restart("n2");
      kv(three, 0, "keyspace convert strong --mode eventual");
      kv(three, 0, "keyspace convert strong");
      assertTrue(three.cluster().isEventual("strong"));
      assertEquals("1", three.rows("strong").get("a"));
    }
  }

  private static Keyspace keyspace(String name) {
    return bank.cluster().keyspace(name).orElseThrow();
  }

  private static String kv(int exit, String line) {
    return kv(bank, exit, line);
  }

  private static String kv(Bank cluster, int exit, String line) {
    return cluster.run(exit, line.split(" ", -1));
  }

  private static void assertContains(String text, String... parts) {
    for (String part : parts) {
      assertTrue(text.contains(part), () -> part + " is not in: " + text);
    }
  }
}
