package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.archive.Chain;
import io.capstan.backup.archive.Segment;
import io.capstan.backup.archive.Window;
import io.capstan.backup.storage.DirectoryStorage;
import io.capstan.backup.v1.BackupManifest;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests of what {@code create --keep} removes, and of commands that overlap with a backup. */
@Tag("slow")
@Timeout(300)
class RetentionTest {
  @TempDir private Path root;
  private Bank bank;
  private Path location;

  @BeforeEach
  void start() throws IOException {
    location = root.resolve("backups");
    bank = new Bank(root, 1, Seams.system());
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void basesDoNotCountAndStayOnlyForTheirWindows() throws IOException {
    List<String> scheduled = new ArrayList<>(List.of(create(""), create("")));
    for (String probe : List.of("probe1", "probe2")) {
      bank.run(0, "keyspace", "create", probe, "--feed", "1h");
      nextSecond();
      backup(0, "follow --once");
      await(bank.admin().dropKeyspace(probe));
    }

    scheduled.add(create(" --keep 3"));

    assertTrue(backups().ids().containsAll(scheduled), backups().ids()::toString);
    assertEquals(2, backup(0, "list").lines().filter(line -> line.contains(" base ")).count());
    backup(0, "restore -k probe1 --at latest");

    scheduled.add(create(" --keep 4 --keep-window 1ms"));

    assertEquals(scheduled, backups().ids());
    assertEquals(Map.of(), backups().storage().list("bases/"));
  }

  @Test
  void aBaseIsRemovedOnceAScheduledBackupCoversItsWindows() {
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    String first = create("");
    bank.run(0, "keyspace", "create", "probe", "--feed", "1h");
    nextSecond();
    backup(0, "follow --once");
    String base = backups().ids().get(1);
    String second = create(" --keep 5");
    assertEquals(List.of(first, base, second), backups().ids());
    backup(0, "follow --once");

    String third = create(" --keep 5 --keep-window 1ms");

    assertEquals(List.of(first, second, third), backups().ids());
  }

  @Test
  void theWindowBoundsTheArchiveHoweverManyBackupsStay() throws IOException {
    bank.run(0, "keyspace", "create", "orders", "--feed", "1h");
    String first = create("");
    for (int i = 0; i < 6; i++) {
      bank.put("orders", "large", new byte[1 << 20]);
    }
    backup(0, "follow --once");
    String second = create("");
    bank.put("orders", "large", "last".getBytes(UTF_8));
    backup(0, "follow --once");
    await(bank.admin().dropKeyspace("orders"));
    create(" --keep 30");
    assertTrue(archivedBytes() > 6 << 20);

    create(" --keep 30 --keep-window 1ms");

    assertTrue(archivedBytes() < 3 << 20);
    assertEquals(4, backups().ids().size());
    assertEquals(
        List.of(second),
        Window.widest(backups().windows()).stream().map(each -> each.backup().getId()).toList());
    backup(0, "verify");
    backup(0, "restore -k orders --as old " + first);
    backup(0, "restore -k orders --at latest");
    assertEquals(Map.of("large", "last"), bank.rows("orders"));
  }

  @Test
  void theLastBackupOfARecreatedKeyspaceOutlastsKeepForTheWindow() {
    bank.run(0, "keyspace", "create", "carts", "--mode", "eventual");
    create("");
    bank.put("carts", "a", "1".getBytes(UTF_8));
    String precious = create("");
    await(bank.admin().dropKeyspace("carts"));
    bank.run(0, "keyspace", "create", "carts", "--mode", "eventual");

    create(" --keep 1");
    String latest = create(" --keep 1");

    assertEquals(List.of(precious, latest), backups().ids());
    backup(0, "restore -k carts --as old " + precious);
    assertEquals(Map.of("a", "1"), bank.rows("old"));
    assertEquals(List.of(create(" --keep 1 --keep-window 1ms")), backups().ids());
  }

  @Test
  void aRestoreRunsDuringABackupWhichThenOmitsTheReplacedKeyspace() throws Exception {
    bank.put("eventual", "a", "1".getBytes(UTF_8));
    String first = create("");
    nextSecond();
    var run = new SteppedBackup();
    run.before(
        "ReadCheckpoint",
        1,
        () -> {
          backup(0, "restore -k eventual --replace " + first);
          backup(0, "verify");
          assertTrue(backup(5, "remove " + first).contains("another kv backup command"));
          assertTrue(backup(5, "create").contains("another kv backup command"));
        });

    BackupManifest second = run.run(bank, location);

    assertEquals(
        List.of("strong"),
        second.getCluster().getKeyspacesList().stream().map(Keyspace::getName).toList());
    assertTrue(run.output().contains("\"eventual\" was dropped or replaced"), run.output());
  }

  @Test
  void aBackupSucceedsDuringARestoreAndLeavesRetentionToTheNext() throws IOException {
    String first = create("");
    nextSecond();
    try (var storage = new DirectoryStorage(location)) {
      BackupRepository.open(storage).lockToRead(Bank.terminal(System.err));

      assertTrue(backup(0, "create --keep 1").contains("--keep removed nothing"));
      assertEquals(2, backups().ids().size());
    }
    backup(0, "verify " + first);
    assertEquals(List.of(create(" --keep 1")), backups().ids());
    assertFalse(Files.exists(location.resolve(first + ".backup")));
  }

  private long archivedBytes() throws IOException {
    return backups().archive().chains("").stream()
        .map(Chain::segments)
        .flatMap(List::stream)
        .mapToLong(Segment::bytes)
        .sum();
  }

  /** Takes a scheduled backup, and returns its ID. */
  private String create(String flags) {
    nextSecond();
    return backup(0, "create --json" + flags).replaceFirst("(?s).*\"backup\":\"(\\w+)\".*", "$1");
  }

  private static void nextSecond() {
    Instant next =
        Instant.ofEpochSecond(Instant.now().getEpochSecond()).plus(Duration.ofSeconds(1));
    Await.until("the next backup has a new ID", () -> Instant.now().isAfter(next));
  }

  private BackupRepository backups() {
    return BackupRepository.open(new DirectoryStorage(location));
  }

  private String backup(int exit, String command) {
    List<String> words = new ArrayList<>(List.of(("backup " + command).split(" ", -1)));
    words.add(2, location.toString());
    String[] all = words.toArray(String[]::new);
    return Set.of("list", "verify", "remove").contains(all[1])
        ? Bank.kv(exit, all)
        : bank.run(exit, all);
  }
}
