package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.backup.v1.BackupManifest;
import io.capstan.backup.v1.StoredCheckpoint;
import io.capstan.client.NodeCheckpoint;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.server.node.Seams;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.CutPosition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backups with writes and failures between their checkpoints and their snapshot point. */
@Timeout(300)
class BackupPointTest {
  @TempDir private Path root;
  private final SteppedBackup tool = new SteppedBackup();
  private final HeldResolves resolves = new HeldResolves();

  @Test
  void writesBetweenTheCheckpointsOfTwoNodesKeepTheirOrder() throws IOException {
    List<Long> balances =
        backUpAlternatingWrites(writes ->
            // The first two checkpoints are trials.
            tool.before("BeginCheckpoint", 4, writes).before("AdvanceCheckpoint", 1, writes));
    assertEquals(List.of(2L, 2L), balances);
    assertEquals(0, tool.calls("PauseTransactions"));
    assertFalse(tool.output().contains("not of one instant"), tool.output());
  }

  @Test
  @Tag("slow")
  void anUnfinishedUpgradeCausesAWarningBecauseTheyDoNot() throws IOException {
    tool.withUnfinishedUpgrade();

    // The backup repeats its checkpoints if the writes outlast its pause.
    List<Long> balances =
        backUpAlternatingWrites(writes -> tool.beforeEach("BeginCheckpoint", writes));
    assertEquals(2, Math.abs(balances.get(0) - balances.get(1)), tool.output());
    assertTrue(tool.output().contains("not of one instant"), tool.output());
  }

  private List<Long> backUpAlternatingWrites(Consumer<Runnable> schedule) throws IOException {
    try (Bank bank = bank(2, "--replication=1")) {
      bank.run(0, "admin", "shard", "rebalance", "--shards", "2");
      int a = bank.accountIn(0);
      int b = bank.accountIn(1);
      bank.transfer(a, b, 0);
      schedule.accept(() -> List.of(a, b, a, b).forEach(each -> bank.add("strong", each, 1)));
      backUpAndRestore(bank);
      return List.of(bank.balance("copy", a), bank.balance("copy", b));
    }
  }

  @Test
  void aCommittedIntentIsAppliedWithoutWaitingForItsResolve() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      int payer = bank.accountIn(1);
      int payee = bank.accountIn(0);
      resolves.holdFor(Integer.MAX_VALUE);
      tool.before("TakeCut", 1, () -> bank.transfer(payer, payee, 5))
          .run(bank, root.resolve("copy"));
      resolves.holdFor(0);
      bank.restore("copy");
      assertEquals(
          List.of(-5L, 5L), List.of(bank.balance("copy", payer), bank.balance("copy", payee)));
    }
  }

  @Test
  @Tag("slow")
  void aNewKeyspaceAndASplitStartNewPassesAndHistoryIsAtThePointToo() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      tool.before("TakeCut", 1, () -> bank.run(0, "keyspace", "create", "log", "--history", "1h"))
          .before("TakeCut", 2, () -> bank.run(0, "admin", "shard", "split", "0"))
          .before("TakeCut", 3, () -> bank.add("log", 0, 7))
          .before("AdvanceCheckpoint", 1, () -> bank.run(0, "keyspace", "drop", "log", "--yes"))
          .run(bank, root.resolve("copy"));
      bank.restore("copy", "log", "copy");
      assertEquals(7, bank.balance("copy", 0));
    }
  }

  @Test
  @Tag("slow")
  void oneNodeProvidesAllShardsAndAnotherTakesOverIfItIsLost() throws IOException {
    try (Bank bank = bank(3, "--strong-shards=3")) {
      bank.run(0, "keyspace", "drop", "eventual", "--yes");
      bank.transfer(0, 1, 5);
      tool.before("AdvanceCheckpoint", 1, () -> bank.stop("n0"));
      BackupManifest backup = backUpAndRestore(bank);
      assertEquals(
          List.of(3),
          backup.getCheckpointsList().stream().map(StoredCheckpoint::getShardsCount).toList());
      assertEquals(5, bank.balance("copy", 1));
    }
  }

  @Test
  @Tag("slow")
  void theNextBackupCopiesOnlyTheReplayedRows() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      putMebibytes(bank, 32);
      bank.run(0, "admin", "compact"); // or a checkpoint's flush may cause a rewrite of these rows
      BackupManifest first = new SteppedBackup().run(bank, root.resolve("copy"));
      assertTrue(
          Poll.system()
              .until(
                  Bank.TIMEOUT,
                  () -> !BackupIds.of(Clocks.system().instant()).equals(first.getId())));
      BackupManifest second =
          tool.before("TakeCut", 1, () -> putMebibytes(bank, 20)).run(bank, root.resolve("copy"));
      assertEquals(
          List.of(32L, 20L), List.of(first.getNewBytes() >> 20, second.getNewBytes() >> 20));
    }
  }

  @Test
  @Tag("slow")
  void anEarlierOrIncompletePointIsRefusedAndReleasesTheCheckpoint() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      bank.transfer(0, 1, 5);
      List<CutPosition> early = await(bank.admin().takeCut(bank.cluster(), "n0"));
      bank.transfer(0, 1, 5);
      for (List<CutPosition> point : List.of(early, List.<CutPosition>of())) {
        NodeCheckpoint checkpoint =
            await(bank.admin().checkpointBeforeCut(bank.cluster(), "n0", List.of(0, 1)));
        for (Failure expected : List.of(Failure.INVALID_ARGUMENT, Failure.UNAVAILABLE)) {
          assertEquals(
              expected,
              assertThrows(CapstanException.class, () -> await(checkpoint.advance(point)))
                  .failure());
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void aBackupSurvivesIngestedFilesAndADropInItsLog() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      putMebibytes(bank, 20);
      bank.backUp("large");
      tool.before(
          "TakeCut",
          1,
          () -> {
            bank.restore("large");
            bank.run(0, "keyspace", "drop", "large", "--yes");
            bank.transfer(0, 1, 5);
          });
      backUpAndRestore(bank);
      assertEquals(5, bank.balance("copy", 1));
    }
  }

  @Test
  @Tag("slow")
  void aFailedPointIsRepeatedWithoutNewCheckpoints() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      Runnable election =
          () -> {
            throw CapstanException.of(Failure.UNAVAILABLE, "no leader is known");
          };
      tool.before("TakeCut", 1, election).run(bank, root.resolve("copy"));
      assertFalse(tool.output().contains("taking new checkpoints"), tool.output());
    }
  }

  @Test
  @Tag("slow")
  void checkpointsAreKeptAliveDuringASlowPoint() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=2")) {
      Runnable awaitKeepalive =
          () ->
              assertTrue(Poll.system().until(Bank.TIMEOUT, () -> tool.calls("ReadCheckpoint") > 0));
      tool.before("TakeCut", 1, awaitKeepalive).run(bank, root.resolve("copy"));
    }
  }

  @Test
  @Tag("slow")
  void anIntentCountsIfItsPrimaryHasBeenMergedAway() throws IOException {
    try (Bank bank = bank(1, "--strong-shards=1")) {
      bank.run(0, "admin", "shard", "split", "0");
      int payer = bank.accountIn(1);
      int payee = bank.accountIn(0);
      resolves.holdFor(Integer.MAX_VALUE);
      bank.transfer(payer, payee, 5);
      var merge = ChangeShardsRequest.newBuilder();
      merge.getMergeBuilder().setShard(0).setOther(1);
      await(bank.admin().changeShards(merge.build()));
      bank.awaitShards(1);
      tool.run(bank, root.resolve("copy"));
      resolves.holdFor(0);
      bank.restore("copy");
      assertEquals(
          List.of(-5L, 5L), List.of(bank.balance("copy", payer), bank.balance("copy", payee)));
    }
  }

  @Test
  @Tag("slow")
  void replicasThatAreRebuiltAfterTheirCheckpointStartANewPass() throws IOException {
    try (Bank bank = bank(3, "--strong-shards=2")) {
      bank.run(0, "keyspace", "drop", "eventual", "--yes");
      int payer = bank.accountIn(0);
      int payee = bank.accountIn(1);
      bank.transfer(payer, payee, 0);
      tool.before("TakeCut", 1, () -> bank.transfer(payer, payee, 5))
          .before("AdvanceCheckpoint", 1, () -> bank.run(0, "admin", "rebuild", "n0"));
      backUpAndRestore(bank);
      assertTrue(tool.output().contains("taking new checkpoints"), tool.output());
      assertEquals(
          List.of(-5L, 5L), List.of(bank.balance("copy", payer), bank.balance("copy", payee)));
    }
  }

  private static void putMebibytes(Bank bank, int count) {
    Random random = new Random(count);
    for (int i = 0; i < count; i++) {
      byte[] value = new byte[1 << 20];
      random.nextBytes(value);
      bank.put("strong", count + "/" + i, value);
    }
  }

  private Bank bank(int nodes, String setting) throws IOException {
    return new Bank(root, nodes, Seams.system().with(resolves), setting);
  }

  private BackupManifest backUpAndRestore(Bank bank) {
    BackupManifest backup = tool.run(bank, root.resolve("copy"));
    bank.restore("copy");
    return backup;
  }
}
