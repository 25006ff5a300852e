package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.archive.Window;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.client.conversion.ConversionCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.testing.Await;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceLayout;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests of backups, archives and restores of keyspaces that are converted, renamed or fenced. */
@Tag("slow")
@Timeout(300)
class ConvertedKeyspacesTest {
  @TempDir private Path root;
  private volatile boolean isStalled;
  private Bank bank;
  private Path location;

  @BeforeEach
  void start() throws IOException {
    location = root.resolve("backups");
    var stalls =
        new Substitutes() {
          @Override
          public MemberCalls memberCalls(MemberCalls own) {
            return (member, call, timeout) ->
                isStalled
                    ? CompletableFuture.failedFuture(
                        CapstanException.of(Failure.UNAVAILABLE, "stalled"))
                    : own.call(member, call, timeout);
          }
        };
    bank = new Bank(root, 1, Seams.system().with(stalls), "--strong-shards=2");
    kv("keyspace create orders --feed 1h");
    put("orders", "a", "1");
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void aBackupFromBeforeAConversionRestoresInItsOwnMode() {
    backup(0, "create");
    kv("keyspace convert orders --mode eventual --hash-tags --yes");
    put("orders", "b", "2");

    assertMatches("STRONG +EVENTUAL\n.* strong orders +eventual\n", backup(0, "list"));
    assertMatches(
        "it is EVENTUAL with hash tags, and the backup's is STRONG\n.*--replace.*--as",
        backup(2, "restore -k orders --overwrite"));
    assertMatches("STRONG +create old", backup(0, "restore -k orders --as old"));
    assertEquals(Map.of("a", "1"), bank.rows("old"));
    assertMatches("becomes STRONG as in the backup", backup(0, "restore -k orders --replace"));
    assertEquals(Mode.MODE_STRONG, keyspace("orders").getMode());
    assertEquals(Map.of("a", "1"), bank.rows("orders"));
  }

  @Test
  void aBackupFromBeforeARenameSaysWhichNameToUse() {
    backup(0, "create");
    kv("keyspace rename orders sales --yes");
    put("sales", "b", "2");

    assertMatches("-k orders --as sales", backup(2, "restore -k sales --replace"));
    assertMatches("renamed to \"sales\"", backup(0, "restore -k orders --replace --plan"));
    backup(0, "restore -k orders --as sales --replace");
    assertEquals(Map.of("a", "1"), bank.rows("sales"));
    assertTrue(bank.cluster().keyspace("orders").isEmpty());
  }

  @Test
  void aFenceReturnsAfterTheRowsAndIsNeverLiftedByARestore() {
    put("eventual", "e", "1");
    kv("keyspace alter eventual --read-only");
    backup(0, "create");
    kv("keyspace alter orders --read-only");

    assertMatches("--no-read-only", backup(2, "restore -k orders --overwrite"));
    assertMatches("restored read-only", backup(0, "restore -k eventual --as copy"));
    backup(0, "restore -k orders -k eventual --replace");

    Map.of("copy", "e", "eventual", "e", "orders", "a")
        .forEach((name, key) -> {
          assertEquals(Map.of(key, "1"), bank.rows(name));
          assertMatches("--no-read-only", bank.run(3, "put", "-k", name, "x", "y"));
        });
  }

  @Test
  void aBackupDuringAConversionHasOnlyItsSource() {
    put("strong", "s", "1");
    isStalled = true;
    var layout = KeyspaceLayout.newBuilder().setHashTags(true).build();
    Await.result(ConversionCalls.of(bank.admin()).begin(keyspace("strong"), layout, ""));

    BackupManifest taken = new SteppedBackup().run(bank, location);

    assertEquals(List.of("strong", "eventual", "orders"), BackupCatalog.names(taken));
    Keyspace recorded = BackupCatalog.keyspace(taken, "strong").orElseThrow();
    assertFalse(recorded.hasConversion() || recorded.hasFeed(), recorded::toString);
    assertMatches(
        bank.suggested("keyspace convert", "strong --cancel"),
        backup(2, "restore -k strong --replace"));
    backup(0, "restore -k strong --as copy");
    assertEquals(Map.of("s", "1"), bank.rows("copy"));
  }

  @ParameterizedTest
  @CsvSource({"TakeCut, orders, eventual", "ReadCheckpoint, eventual, strong"})
  void aBackupThatASwapOvertakesStartsOver(String method, String name, String mode) {
    put(name, "a", "1");
    var run = new SteppedBackup();
    run.before(method, 1, () -> kv("keyspace convert %s --mode %s --yes".formatted(name, mode)));

    BackupManifest taken = run.run(bank, location);

    assertMatches("converted.*taking new checkpoints", run.output());
    Keyspace recorded = BackupCatalog.keyspace(taken, name).orElseThrow();
    assertEquals(keyspace(name).getIncarnation(), recorded.getIncarnation());
    assertFalse(recorded.hasOrigin());
    backup(0, "restore -k %s --as copy".formatted(name));
    assertEquals(Map.of("a", "1"), bank.rows("copy"));
  }

  @Test
  void aFollowerArchivesThroughARenameAndConversions() throws IOException {
    try (var follower =
        new FollowerProcess(bank, location, "-k", "orders", "--interval", "100ms")) {
      follower.awaitOutput("orders can be restored");
      String first = putAndTell("orders", "2");
      kv("keyspace rename orders sales --yes");
      follower.awaitOutput("-k orders to -k sales.*sales can be restored");
      String renamed = putAndTell("sales", "3");
      kv("keyspace convert sales --hash-tags --yes");
      follower.awaitOutput("\"sales\" was converted.*sales can be restored");
      String tagged = putAndTell("sales", "4");
      kv("keyspace convert sales --mode eventual --yes");
      follower.awaitOutput("was converted.*was converted");

      assertMatches("-k orders --as sales", backup(2, "restore -k sales --as x --at " + first));
      assertRestores("orders", first, "2");
      assertRestores("sales", renamed, "3");
      assertRestores("sales", tagged, "4");
      assertMatches("(?s)UNTIL.*\norders .*\nsales .*\nsales ", backup(0, "list"));
    }
    backup(0, "create");
    assertMatches("\"sales\" is EVENTUAL", backup(2, "restore -k sales --as x --at " + now()));
  }

  @Test
  void aTimeSelectsTheKeyspaceThatHadTheNameThen() {
    kv("keyspace create next --feed 1h");
    put("next", "a", "new");
    backup(0, "follow --once");
    String before = now();
    kv("keyspace rename orders retired --yes");
    kv("keyspace rename next orders --yes");
    backup(0, "follow --once");
    String after = now();
    backup(0, "follow --once");

    assertRestores("orders", before, "1");
    assertRestores("orders", after, "new");
    assertEquals(2, BackupRepository.open(new DirectoryStorage(location)).ids().size());
  }

  @Test
  void aRenamedKeyspaceIsNotRestoredInPlaceOfOneWithoutAFeed() throws IOException {
    backup(0, "follow --once");
    kv("keyspace rename orders retired --yes");
    kv("keyspace rename eventual orders --yes");
    put("orders", "a", "new");
    backup(0, "create");
    put("retired", "a", "2");
    String after = now();
    backup(0, "follow --once");

    assertMatches("\"orders\" is EVENTUAL", backup(2, "restore -k orders --as x --at " + after));
    try (Bank fresh = new Bank(root.resolve("fresh"), 1, Seams.system())) {
      fresh.run(0, "backup", "restore", location.toString(), "--at", "latest", "--replace");
      assertEquals(Map.of("a", "new"), fresh.rows("orders"));
      assertEquals(Map.of("a", "2"), fresh.rows("retired"));
    }
  }

  private void assertRestores(String name, String time, String value) {
    backup(0, "restore -k %s --as was-%s --at %s".formatted(name, value, time));
    assertEquals(Map.of("a", value), bank.rows("was-" + value));
  }

  /** Writes the key "a", and returns an archived time at which it has the value. */
  private String putAndTell(String name, String value) {
    put(name, "a", value);
    String time = now();
    long millis = Instant.parse(time).toEpochMilli();
    Await.untilPollingSlowly("the archive reaches " + time, () -> archivedMillis() >= millis);
    return time;
  }

  private long archivedMillis() {
    try {
      return BackupRepository.open(new DirectoryStorage(location)).windows().stream()
          .mapToLong(Window::untilMillis)
          .max()
          .orElse(0);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String now() {
    long millis = System.currentTimeMillis();
    Await.until("the clock advances", () -> System.currentTimeMillis() > millis);
    return Instant.ofEpochMilli(millis).toString();
  }

  private Keyspace keyspace(String name) {
    return bank.cluster().keyspace(name).orElseThrow();
  }

  private void put(String keyspace, String key, String value) {
    kv("put -k %s %s %s".formatted(keyspace, key, value));
  }

  private void kv(String command) {
    bank.run(0, command.split(" ", -1));
  }

  private String backup(int exit, String command) {
    List<String> words = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
    words.add(2, location.toString());
    String[] all = words.toArray(String[]::new);
    return command.equals("list") ? Bank.kv(exit, all) : bank.run(exit, all);
  }

  private static void assertMatches(String regex, String output) {
    assertTrue(Pattern.compile(regex).matcher(output).find(), output);
  }
}
