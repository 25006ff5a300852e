package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.v1.Keyspace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Loads, backups and restores of a keyspace with limits. */
@Tag("slow")
@Timeout(300)
class SizeLimitCommandsTest {
  @TempDir private Path root;

  @Test
  void aLoadStopsAtAFullKeyspaceWithoutRejectingRowsAndThenResumes() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system())) {
      fill(bank);
      assertTrue(
          bank.run(0, "keyspace", "list").contains("limit 1KiB, 9000/s per node, over limit"));
      assertTrue(bank.run(0, "keyspace", "list", "--json").contains("\"over_limit\":true"));
      assertTrue(bank.run(0, "status").contains("'reports' is over its size limit of 1KiB"));

      String[] load = {"load", rows("more"), "-k", "reports", "--key", "key"};
      String refused = bank.run(2, load);
      assertTrue(
          refused.contains(bank.suggested("keyspace alter", "reports --max-bytes")), refused);
      bank.run(0, "keyspace", "alter", "reports", "--max-bytes", "0");
      bank.run(0, load);
      assertEquals(40, count(bank, "reports"));
    }
  }

  @Test
  void aRestoreWritesAllRowsAndPrefersTheLimitsOfTheLiveKeyspace() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system())) {
      fill(bank);
      bank.backUp("copy");
      String backup = root.resolve("copy").toString();

      bank.run(0, "backup", "restore", backup, "-k", "reports", "--as", "old");
      assertEquals(20, count(bank, "old"));
      assertEquals(List.of(1024L, 9000L), limits(bank, "old"));
      awaitFull(bank, "old");

      bank.run(0, "keyspace", "alter", "reports", "--max-bytes", "1MiB");
      for (String way : List.of("--overwrite", "--replace")) {
        bank.run(0, "backup", "restore", backup, "-k", "reports", way);
        assertEquals(List.of(1L << 20, 9000L), limits(bank, "reports"));
        assertFalse(keyspace(bank, "reports").getOverLimit());
      }
    }
  }

  @Test
  void anInterruptedRestoreSetsNoLimitThatCouldRefuseItsRepetition() throws IOException {
    try (Bank bank = new Bank(root, 1, Seams.system())) {
      List<String> names = List.of("a", "b");
      for (String name : names) {
        bank.run(0, "keyspace", "create", name, "--max-bytes", "1MiB");
      }
      bank.backUp("copy");
      names.forEach(name -> bank.run(0, "keyspace", "alter", name, "--max-bytes", "0"));

      String arguments = "-k a -k b --overwrite";
      RestoreRun run = new RestoreRun(bank, root.resolve("copy"), arguments, 2);
      assertTrue(run.isSuspended(), run::output);
      assertNotEquals(0, run.interrupt());
      names.forEach(name -> assertEquals(List.of(0L, 0L), limits(bank, name)));

      assertEquals(0, new RestoreRun(bank, root.resolve("copy"), arguments, 0).finish());
      names.forEach(name -> assertEquals(List.of(1L << 20, 0L), limits(bank, name)));
    }
  }

  private void fill(Bank bank) throws IOException {
    bank.run(0, "keyspace", "create", "reports", "--max-bytes", "1MiB", "--max-rate", "9000");
    bank.run(0, "load", rows("first"), "-k", "reports", "--key", "key");
    bank.run(0, "keyspace", "alter", "reports", "--max-bytes", "1KiB");
    awaitFull(bank, "reports");
  }

  /** Writes a file of 20 rows, and returns its path. */
  private String rows(String prefix) throws IOException {
    var lines =
        IntStream.range(0, 20)
            .mapToObj(
                i -> "{\"key\":\"%s%d\",\"value\":\"%s\"}".formatted(prefix, i, "v".repeat(200)));
    return Files.write(root.resolve(prefix + ".jsonl"), lines.toList()).toString();
  }

  private static long count(Bank bank, String name) {
    String rows = bank.run(0, "scan", "-k", name, "--json");
    return rows.lines().filter(line -> line.contains("vvv")).count();
  }

  private static void awaitFull(Bank bank, String name) {
    Await.untilPollingSlowly(name + " is full", () -> keyspace(bank, name).getOverLimit());
  }

  private static List<Long> limits(Bank bank, String name) {
    var options = keyspace(bank, name).getOptions();
    return List.of(options.getMaxBytes(), (long) options.getMaxRate());
  }

  private static Keyspace keyspace(Bank bank, String name) {
    return bank.cluster().keyspace(name).orElseThrow();
  }
}
