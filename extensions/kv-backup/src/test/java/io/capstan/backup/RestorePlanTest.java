package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.User;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests of the sources that a restore chooses after an accident, and of the plan that it prints.
 */
@Tag("slow")
@Timeout(300)
class RestorePlanTest {
  private static final Map<String, String> SAVED = Map.of("a", "1");
  private static final Map<String, String> ARCHIVED = Map.of("a", "1", "b", "2");

  @TempDir private Path root;
  private Path location;
  private Bank bank;
  private String nightly;

  @BeforeEach
  void start() throws IOException {
    location = root.resolve("backups");
    bank = new Bank(root.resolve("old"), 1, Seams.system());
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    bank.run(0, "user", "set", "shop", "--write", "orders");
    put("orders", "a", "1");
    put("eventual", "a", "1");
    nightly = backUp("create");
    put("orders", "b", "2");
    backUp("follow --once");
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void aPlanShowsEachKeyspaceAndChangesNothing() {
    String text = backup(0, "restore -k orders --replace --plan");
    assertMatches("orders +" + nightly + " +\\S+Z +1 +2 B +STRONG +replace orders", text);
    assertMatches("left out of orders: the archived changes until .*--at latest", text);
    assertMatches("left out of .*eventual.*: all rows \\(not selected\\)", text);
    assertMatches(
        "\\{\"keyspace\":\"orders\",\"action\":\"create\",\"target\":\"copy\",\"backup\":\""
            + nightly
            + "\",\"archive\":true,\"time\":\"\\S+\",\"rows\":2,\"bytes\":4,\"exact\":true,\"mode\":\"strong\",\"left_out\":\\[]}",
        backup(0, "restore -k orders --as copy --at latest --plan --json"));
    assertMatches("(?s)fill orders.*with rows", backup(2, "restore -k orders --plan"));
    assertEquals(ARCHIVED, bank.rows("orders"));
    assertEquals(3, bank.cluster().keyspaces().size());
  }

  @Test
  void oneCommandRestoresTheNewestStateOfEverythingWithItsUsers() throws IOException {
    put("eventual", "b", "2");
    bank.run(0, "keyspace", "create", "stock", "--feed", "1h");
    put("stock", "a", "1");
    backUp("follow --once");
    await(bank.admin().dropKeyspace("stock"));
    put("orders", "c", "3");
    backUp("follow --once");
    replaceCluster();

    assertMatches("users to create: shop", backup(0, "restore --at latest"));

    assertEquals(Map.of("a", "1", "b", "2", "c", "3"), bank.rows("orders"));
    assertEquals(ARCHIVED, bank.rows("eventual"));
    assertEquals(SAVED, bank.rows("stock"));
    assertEquals(List.of("shop"), await(bank.admin().users()).stream().map(User::getName).toList());
  }

  @Test
  void theResumeHintOfAReplacementRestoresTheUsersToo() throws IOException {
    assertFalse(resumeHint("restore " + nightly + " --at latest --replace").contains("--users"));
    replaceCluster();
    assertFalse(resumeHint("restore --at latest --replace --no-users").contains("--users"));

    backup(0, "restore " + resumeHint("restore --at latest --replace") + " --replace");

    assertEquals(ARCHIVED, bank.rows("orders"));
    assertEquals(List.of("shop"), await(bank.admin().users()).stream().map(User::getName).toList());
  }

  private String resumeHint(String command) {
    String plan = backup(0, command + " --plan");
    var hint = Pattern.compile("resume this restore, pass: (.*)").matcher(plan);
    assertTrue(hint.find(), plan);
    return hint.group(1);
  }

  @Test
  void latestTakesNoEventualRowsFromABaseThatSkippedNodes() throws IOException {
    bank.run(0, "keyspace", "create", "stock", "--feed", "1h");
    String base = backUp("follow --once");
    var repository = BackupRepository.open(new DirectoryStorage(location));
    repository.write(repository.read(base).toBuilder().addWithout("n7").build());
    replaceCluster();

    String plan = backup(0, "restore --at latest --plan");

    assertMatches("(?m)^eventual +" + nightly, plan);
    assertMatches("(?m)^strong +" + base, plan);
    assertMatches("left out of eventual: .*the later state in backup " + base, plan);
  }

  @Test
  void latestIsRefusedIfItCouldMeanTheEmptyReplacementCluster() throws IOException {
    replaceCluster();
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    backUp("follow --once");

    assertMatches("2 clusters.*" + nightly, backup(2, "restore -k orders --at latest --replace"));
    backup(0, "restore " + nightly + " --at latest --replace");

    assertEquals(ARCHIVED, bank.rows("orders"));
    assertEquals(SAVED, bank.rows("eventual"));
    assertEquals(1, await(bank.admin().users()).size());
  }

  @Test
  void latestIsRefusedIfItCouldMeanARecreatedKeyspace() {
    await(bank.admin().dropKeyspace("orders"));
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    backUp("follow --once");

    assertMatches("ambiguous.*" + nightly, backup(2, "restore -k orders --at latest --replace"));
    backup(0, "restore " + nightly + " -k orders --at latest --replace");

    assertEquals(ARCHIVED, bank.rows("orders"));
  }

  @Test
  void aRepairedDropDoesNotMakeTheRestoreAfterADisasterAmbiguous() throws IOException {
    bank.run(0, "keyspace", "create", "stock", "--feed", "1h");
    await(bank.admin().dropKeyspace("orders"));
    assertMatches("\"orders\" was dropped .* cannot be restored", backup(0, "follow --once"));
    backup(0, "restore -k orders --at latest");
    backUp("create");
    put("orders", "c", "3");
    backUp("follow --once");
    assertMatches("ambiguous", backup(2, "restore -k orders --at latest --replace"));
    replaceCluster();

    assertMatches("the state before a replacement or drop", backup(0, "restore --at latest"));

    assertEquals(Map.of("a", "1", "b", "2", "c", "3"), bank.rows("orders"));
  }

  @Test
  void adviceCanBePastedIntoAShell() throws IOException {
    location = Files.move(location, root.resolve("nightly backups"));
    String options = " -k orders -k strong --replace --plan --at latest";

    String refusal = backup(2, "restore" + options);

    assertMatches(
        Pattern.quote(bank.suggested("backup restore", "'" + location + "' " + nightly + options)),
        refusal);
    backup(0, "restore " + nightly + options);
    assertMatches("kv backup list '.*backups'", backup(2, "restore 20200101T000000Z"));
  }

  @Test
  void theFollowersBackupOfAnAccidentIsNeitherTheDefaultNorAdvised() {
    Instant before = Instant.now();
    Await.until("the clock advances", () -> Instant.now().isAfter(before.plusMillis(2)));
    bank.client().keyspace("eventual").delete("a".getBytes(UTF_8));
    backUp("follow --once");
    assertMatches(
        "kv backup restore --server \\S+ \\S+ "
            + nightly
            + " -k orders -k eventual --replace --at \\S+Z\\s",
        backup(2, "restore -k orders -k eventual --replace --at " + before));
    backup(0, "restore -k orders --replace --at " + before);
    String base = backUp("follow --once");

    assertMatches("the later state in backup " + base, backup(0, "restore -k eventual --replace"));
    assertEquals(SAVED, bank.rows("eventual"));

    put("eventual", "b", "2");
    assertMatches("is EVENTUAL", backup(2, "restore -k eventual --replace --at latest"));
    backup(0, "restore " + nightly + " -k orders -k eventual --replace --at " + before);
    assertEquals(SAVED, bank.rows("eventual"));
    assertEquals(ARCHIVED, bank.rows("orders"));
  }

  @Test
  void theShellsKeyspaceDoesNotNarrowARestore() {
    await(bank.admin().dropKeyspace("orders"));
    bank.run(0, "shell", "-e", "backup restore " + location + " --replace");
    assertEquals(SAVED, bank.rows("orders"));
  }

  @Test
  void anOvertakenRestoreAddsNoRowsToTheResultOfAnother() {
    bank.client().keyspace("eventual").delete("a".getBytes(UTF_8));
    put("eventual", "z", "9");
    String right = backUp("create");
    String wrong = nightly + " -k eventual --as copy";
    for (String flags : List.of("", " --overwrite", " --replace")) {
      var first = new RestoreRun(bank, location, wrong + flags, 1);
      String both = " -k eventual --as copy -k strong --as other --replace";
      var second = new RestoreRun(bank, location, right + both, flags.contains("replace") ? 2 : 0);
      int firstExit = first.finish();
      assertEquals(0, second.finish(), second::output);
      assertEquals(Map.of("z", "9"), bank.rows("copy"), flags);
      assertEquals(flags.contains("replace") ? 0 : 5, firstExit, first::output);
      await(bank.admin().dropKeyspace("copy"));
    }
    assertFalse(bank.run(0, "keyspace", "list").contains("restoring-"));
  }

  @Test
  void twoRestoresDoNotBothFillAnEmptyKeyspace() {
    var first = new RestoreRun(bank, location, "-k eventual --as copy", 1);
    put("copy", "z", "9");
    assertEquals(2, first.finish(), first::output);
    assertEquals(Map.of("z", "9"), bank.rows("copy"));
  }

  private void replaceCluster() throws IOException {
    bank.close();
    bank = new Bank(root.resolve("new"), 1, Seams.system());
  }

  private void put(String keyspace, String key, String value) {
    bank.put(keyspace, key, value.getBytes(UTF_8));
  }

  /** Runs a command that may take a backup, and returns the ID of the latest one. */
  private String backUp(String command) {
    backup(0, command);
    List<String> ids = BackupRepository.open(new DirectoryStorage(location)).ids();
    Await.until("the next backup has a new ID", () -> !ids.contains(BackupIds.of(Instant.now())));
    return ids.get(ids.size() - 1);
  }

  private String backup(int exit, String command) {
    List<String> words = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
    words.add(2, location.toString());
    return bank.run(exit, words.toArray(String[]::new));
  }

  private static void assertMatches(String regex, String output) {
    assertTrue(Pattern.compile(regex).matcher(output).find(), output);
  }
}
