package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.runtime.Poll;
import io.capstan.runtime.Threads;
import io.capstan.server.node.Seams;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups of three nodes under transfers, and a writer that visits the shards in turn. */
@Tag("slow")
@Timeout(300)
class BankBackupTest {
  private static final int CLIENTS = 6;
  private static final List<String> BACKUPS = List.of("first", "second", "splitting", "split");

  @TempDir private Path root;
  private final AtomicLong transfers = new AtomicLong();
  private volatile boolean done;

  /** With one replica per shard, each backup combines checkpoints of all nodes. */
  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void everyBackupRestoresWithTheRightTotal(int replication) throws IOException {
    ExecutorService threads = Threads.fixed("bank", CLIENTS + 1);
    try (Bank bank =
        new Bank(root, 3, Seams.system(), "--strong-shards=3", "--replication=" + replication)) {
      var clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(
                  seed -> CompletableFuture.runAsync(() -> transferUntilDone(bank, seed), threads))
              .toList();
      bank.run(0, "keyspace", "create", "rounds");
      var rounds = CompletableFuture.runAsync(() -> countUntilDone(bank), threads);
      BACKUPS.forEach(name -> backUp(bank, name));
      done = true;
      rounds.join();
      clients.forEach(CompletableFuture::join);

      for (String name : BACKUPS) {
        bank.restore(name);
        var balances =
            IntStream.range(0, Bank.ACCOUNTS)
                .mapToLong(account -> bank.balance(name, account))
                .summaryStatistics();
        assertEquals(0, balances.getSum(), name);
        assertTrue(balances.getMax() > 0, name);
        assertCountersOfOneInstant(bank, name);
      }
    } finally {
      done = true;
      threads.shutdownNow();
    }
  }

  private void backUp(Bank bank, String name) {
    long before = transfers.get();
    assertTrue(Poll.system().until(Bank.TIMEOUT, () -> transfers.get() > before + 30));
    if (name.equals("splitting")) {
      bank.split(1);
    } else if (name.equals("split")) {
      bank.awaitShards(4);
    }
    bank.backUp(name);
  }

  private void countUntilDone(Bank bank) {
    for (int write = 0; !done; write++) {
      bank.add("rounds", write % Bank.ACCOUNTS, 1);
    }
  }

  private static void assertCountersOfOneInstant(Bank bank, String name) {
    bank.restore(name, "rounds", name + "_rounds");
    List<Long> counters =
        IntStream.range(0, Bank.ACCOUNTS)
            .mapToObj(account -> bank.balance(name + "_rounds", account))
            .toList();
    long writes = counters.stream().mapToLong(Long::longValue).sum();
    assertEquals(
        IntStream.range(0, Bank.ACCOUNTS)
            .mapToObj(account -> (writes + Bank.ACCOUNTS - 1 - account) / Bank.ACCOUNTS)
            .toList(),
        counters,
        name);
  }

  private void transferUntilDone(Bank bank, int seed) {
    var random = new Random(seed);
    while (!done) {
      int from = random.nextInt(Bank.ACCOUNTS);
      bank.transfer(
          from, (from + random.nextInt(1, Bank.ACCOUNTS)) % Bank.ACCOUNTS, random.nextInt(1, 1000));
      transfers.incrementAndGet();
    }
  }
}
