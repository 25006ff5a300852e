package io.capstan.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.Bounds;
import io.capstan.client.TransactionContext;
import io.capstan.runtime.Threads;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Restores to random times during transfers between two keyspaces, a split and a follower's crash.
 */
@Tag("slow")
@Timeout(600)
class PointInTimeBankTest {
  private static final long ALLOWANCE_MILLIS = 500;
  private static final int CLIENTS = 5;

  /** Few, so that increments of one account overlap. */
  private static final int ACCOUNTS = 5;

  @TempDir private Path root;
  private final Map<String, Transfer> transfers = new ConcurrentHashMap<>();
  private volatile boolean done;

  private record Transfer(String from, String to, long amount, long sentMillis, long ackedMillis) {}

  @Test
  void everyRestoreHasWholeTransfersAndAllThatWereAcknowledged() throws IOException {
    ExecutorService threads = Threads.fixed("bank", CLIENTS);
    try (Bank bank = new Bank(root, 3, Seams.system(), "--strong-shards=2")) {
      bank.run(0, "keyspace", "create", "debit", "--feed", "1h");
      bank.run(0, "keyspace", "create", "credit", "--feed", "1h");
      var unused = bank.cluster();
      var clients =
          IntStream.range(0, CLIENTS)
              .mapToObj(
                  seed -> CompletableFuture.runAsync(() -> transferUntilDone(bank, seed), threads))
              .toList();
      long start = followThroughFaults(bank);
      long end = System.currentTimeMillis();
      done = true;
      clients.forEach(CompletableFuture::join);
      bank.run(0, "backup", "follow", location().toString(), "--once");
      Bank.kv(0, "backup", "verify", location().toString());
      new Random(1).longs(20, start, end).forEach(millis -> restoreAndCheck(bank, millis));
    } finally {
      done = true;
      threads.shutdownNow();
    }
  }

  private Path location() {
    return root.resolve("backups");
  }

  /** Returns the first restorable time. */
  private long followThroughFaults(Bank bank) throws IOException {
    long start;
    try (var follower = new FollowerProcess(bank, location(), "--interval", "300ms")) {
      follower.awaitOutput("can be restored.*can be restored");
      start = System.currentTimeMillis();
      awaitTransfers();
      bank.split(1);
      bank.awaitShards(3);
      awaitTransfers();
    }
    bank.split(0);
    try (var follower = new FollowerProcess(bank, location(), "--interval", "300ms")) {
      follower.awaitOutput("can be restored.*can be restored");
      bank.awaitShards(4);
      bank.backUp("backups");
      awaitTransfers();
      assertFalse(follower.output().contains("taking a backup"), follower::output);
    }
    return start;
  }

  private void awaitTransfers() {
    int before = transfers.size();
    Await.until("transfers commit", () -> transfers.size() > before + 60);
  }

  private void transferUntilDone(Bank bank, int seed) {
    var random = new Random(seed);
    for (int count = 0; !done; count++) {
      String id = "transfer" + seed + "-" + count;
      String from = "account" + random.nextInt(ACCOUNTS);
      String to = "account" + random.nextInt(ACCOUNTS);
      long amount = random.nextInt(1, 1000);
      long sent = System.currentTimeMillis();
      bank.client()
          .transact(transaction -> {
            add(transaction, "debit", from, -amount, seed == 0);
            add(transaction, "credit", to, amount, seed == 0);
            transaction.put("debit", id.getBytes(UTF_8), "0".getBytes(UTF_8));
          });
      transfers.put(id, new Transfer(from, to, amount, sent, System.currentTimeMillis()));
    }
  }

  private static void add(
      TransactionContext transaction, String keyspace, String account, long amount, boolean puts) {
    byte[] key = account.getBytes(UTF_8);
    if (puts) {
      long balance =
          transaction
              .get(keyspace, key)
              .map(text -> Long.parseLong(new String(text, UTF_8)))
              .orElse(0L);
      transaction.put(keyspace, key, Long.toString(balance + amount).getBytes(UTF_8));
    } else {
      transaction.increment(keyspace, key, amount, Bounds.atLeast(-1_000_000_000));
    }
  }

  private void restoreAndCheck(Bank bank, long millis) {
    String time = Instant.ofEpochMilli(millis).toString();
    bank.run(
        0,
        "backup",
        "restore",
        location().toString(),
        "--at",
        time,
        "-k",
        "debit",
        "-k",
        "credit",
        "--replace");
    Map<String, Long> debit = balances(bank, "debit");
    Map<String, Long> credit = balances(bank, "credit");
    assertEquals(
        0,
        Stream.concat(debit.values().stream(), credit.values().stream()).reduce(0L, Long::sum),
        time);
    transfers.forEach((id, transfer) -> {
      if (debit.containsKey(id)) {
        assertTrue(transfer.sentMillis <= millis + ALLOWANCE_MILLIS, id + " is after " + time);
        debit.merge(transfer.from, transfer.amount, Long::sum);
        credit.merge(transfer.to, -transfer.amount, Long::sum);
      } else {
        assertTrue(
            transfer.ackedMillis >= millis - ALLOWANCE_MILLIS, id + " is missing at " + time);
      }
    });
    assertEquals(Set.of(0L), Set.copyOf(debit.values()), time);
    assertEquals(Set.of(0L), Set.copyOf(credit.values()), time);
  }

  private static Map<String, Long> balances(Bank bank, String keyspace) {
    Map<String, Long> balances = new HashMap<>();
    bank.rows(keyspace).forEach((key, value) -> balances.put(key, Long.valueOf(value)));
    return balances;
  }
}
