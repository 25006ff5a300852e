package io.capstan.backup;

import static io.capstan.backup.Calls.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.backup.StoreCheckpoints;
import io.capstan.server.node.Seams;
import io.capstan.v1.ShardMark;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Backups and recoveries at chosen points of a transaction, on one node with two shards. */
@Timeout(300)
class TransactionBackupTest {
  @TempDir private Path root;
  private final HeldResolves resolves = new HeldResolves();
  private final AtomicInteger checkpoints = new AtomicInteger();
  private volatile Runnable duringFirstPause = () -> {};
  private Bank bank;
  private int payer;
  private int payee;

  @BeforeEach
  void start() throws IOException {
    Seams system = Seams.system();
    // A checkpoint draws its id just before it is created. The first one is the trial.
    RandomGenerator random =
        () -> {
          if (isCreatingCheckpoint() && checkpoints.incrementAndGet() == 2) {
            duringFirstPause.run();
          }
          return system.random().nextLong();
        };
    bank =
        new Bank(
            root,
            1,
            new Seams(
                system.ticker(),
                Timers.system(),
                system.clock(),
                random,
                system.files(),
                system.pid(),
                resolves),
            "--strong-shards=2");
    // With the last shard as its primary, a transfer always has exactly one intent.
    payer = bank.accountIn(1);
    payee = bank.accountIn(0);
    assertTransferred("strong", 0);
  }

  private static boolean isCreatingCheckpoint() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames.anyMatch(frame ->
                frame.getClassName().equals(StoreCheckpoints.class.getName())
                    && frame.getMethodName().equals("create")));
  }

  @AfterEach
  void stop() {
    bank.close();
  }

  @Test
  void aBackupWaitsForAnIntentThatIsDecidedButUnresolved() {
    transferWithLateResolve();

    backUpWithPause();

    bank.restore("copy");
    assertTransferred("copy", 5);
  }

  @Test
  @Tag("slow")
  void aBackupStartsOverIfItsPauseExpires() {
    duringFirstPause = this::transferWithLateResolve;

    String output = backUpWithPause();

    bank.restore("copy");
    assertTransferred("copy", 5);
    assertTrue(output.contains("transactions resumed"), output);
  }

  @Test
  @Tag("slow")
  void aBackupStartsOverIfAShardSplitsDuringItsPause() {
    bank.transfer(payer, payee, 5);
    duringFirstPause =
        () -> {
          bank.split(0);
          bank.awaitShards(3);
        };

    String output = backUpWithPause();

    bank.restore("copy");
    assertTransferred("copy", 5);
    assertTrue(output.contains("being split"), output);
  }

  @Test
  void aPauseIsBoundedAndEndsWithoutItsBackup() {
    var refusal = assertThrows(CapstanException.class, () -> pause(Duration.ofMillis(5001)));
    assertEquals(Failure.INVALID_ARGUMENT, refusal.failure());

    List<ShardMark> start = pause(Duration.ofMillis(200));
    bank.transfer(payer, payee, 5);

    assertNotEquals(start, pause(Duration.ZERO));
  }

  @Test
  void release2GetsAWholeTransactionThatWasDecidedButUnresolved() throws IOException {
    transferWithLateResolve();

    backUpAsRelease2();

    bank.restore("copy");
    assertTransferred("copy", 5);
  }

  @Test
  @Tag("slow")
  void theNodeStartsOverIfItsPauseForRelease2Expires() throws IOException {
    duringFirstPause = this::transferWithLateResolve;

    backUpAsRelease2();

    bank.restore("copy");
    assertTransferred("copy", 5);
  }

  @Test
  @Tag("slow")
  void release2IsRefusedOnceAShardSplits() {
    duringFirstPause =
        () -> {
          bank.split(0);
          bank.awaitShards(3);
        };

    for (int run = 0; run < 2; run++) {
      var refusal = assertThrows(CapstanException.class, this::backUpAsRelease2);
      assertEquals(Failure.VERSION_UNSUPPORTED, refusal.failure());
    }
  }

  @Test
  @Tag("slow")
  void aRecoveryCompletesADecidedTransactionAndAdmitsNewOnes() throws IOException {
    resolves.holdFor(Integer.MAX_VALUE);
    bank.transfer(payer, payee, 5);

    bank.recover(resolves);

    assertTransferred("strong", 5);
    resolves.holdFor(0);
    bank.transfer(payer, payee, 2);
    assertTransferred("strong", 7);
  }

  /** Holds the intent beyond one call of a pause to each shard. */
  private void transferWithLateResolve() {
    resolves.holdFor(3);
    bank.transfer(payer, payee, 5);
  }

  private List<ShardMark> pause(Duration duration) {
    return await(bank.admin().pauseTransactions(bank.cluster(), "n0", 1, duration));
  }

  private String backUpWithPause() {
    SteppedBackup tool = new SteppedBackup().withUnfinishedUpgrade();
    tool.run(bank, root.resolve("copy"));
    return tool.output();
  }

  private void backUpAsRelease2() throws IOException {
    try (var tool = new Release2Tool(bank, root.resolve("copy"))) {
      tool.copy("n0", List.of(0, 1));
    }
  }

  private void assertTransferred(String keyspace, long amount) {
    assertEquals(
        List.of(-amount, amount),
        List.of(bank.balance(keyspace, payer), bank.balance(keyspace, payee)));
  }
}
