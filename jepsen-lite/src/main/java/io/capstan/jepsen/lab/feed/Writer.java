package io.capstan.jepsen.lab.feed;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Bounds;
import io.capstan.client.CapstanClient;
import io.capstan.client.Keyspace;
import io.capstan.client.OutOfBoundsException;
import io.capstan.client.TransactionContext;
import io.capstan.client.WriteResult;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.feed.TransferChecker;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.jepsen.workload.Reply;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that makes random writes, and records one operation per key in the terms of {@code
 * DeliveryChecker}. Balances are not recorded. Not thread-safe.
 */
final class Writer {
  /** The prefix of the rows that caches read. They have no TTL, because histories lack expiries. */
  static final String REGISTER_PREFIX = "register/";

  private static final int REGISTERS = 32;
  private static final int EXPIRING_ROWS = 16;
  private static final int ACCOUNTS = 12;
  private static final int TTL_MILLIS_MAX = 2_000;
  private static final long OVERDRAFT = 1_000;

  private final String site;
  private final CapstanClient client;
  private final Keyspace rows;
  private final Recorder recorder;

  /** The source of process numbers and unique values. */
  private final AtomicInteger ids;

  private final RandomGenerator random;

  Writer(
      String site,
      CapstanClient client,
      Recorder recorder,
      AtomicInteger ids,
      RandomGenerator random) {
    this.site = site;
    this.client = client;
    this.rows = client.keyspace(FeedRun.KEYSPACE);
    this.recorder = recorder;
    this.ids = ids;
    this.random = random;
  }

  static String anyRegister(RandomGenerator random) {
    return REGISTER_PREFIX + random.nextInt(REGISTERS);
  }

  /** Makes one request, and blocks until it has completed. */
  void writeOnce() {
    String register = anyRegister(random);
    String expiring = "expiring/" + random.nextInt(EXPIRING_ROWS);
    Duration ttl = Duration.ofMillis(random.nextInt(1, TTL_MILLIS_MAX));
    String value = "v" + ids.getAndIncrement();
    switch (random.nextInt(12)) {
      case 0 -> write(List.of(register), value, () -> rows.put(bytes(register), bytes(value)));
      case 1 -> putIfAbsent(register, value);
      case 2 -> putAll(Stream.of(register, anyRegister(random)).distinct().toList(), value);
      case 3 -> abort(register, value);
      case 4 -> delete(random.nextInt(4) == 0 ? register : expiring);
      case 5 -> touch(expiring, ttl);
      case 6, 7 ->
          write(List.of(expiring), value, () -> rows.put(bytes(expiring), bytes(value), ttl));
      case 8 ->
          write(
              List.of(expiring, register),
              value,
              () ->
                  client.transact(tx -> {
                    var unused = tx.get(FeedRun.KEYSPACE, bytes(expiring));
                    tx.put(FeedRun.KEYSPACE, bytes(expiring), bytes(value), ttl);
                    tx.put(FeedRun.KEYSPACE, bytes(register), bytes(value));
                  }));
      default -> transfer(TransferChecker.TRANSFER_PREFIX + value, random.nextBoolean());
    }
  }

  private void putIfAbsent(String key, String value) {
    record(
        "write",
        List.of(key),
        value,
        () ->
            rows.putIfAbsent(bytes(key), bytes(value)).value().applied()
                ? ok(value)
                : Reply.fail("CONDITION_FAILED: the row exists"));
  }

  private void putAll(List<String> keys, String value) {
    write(
        keys,
        value,
        () ->
            client.transact(
                tx -> keys.forEach(key -> tx.put(FeedRun.KEYSPACE, bytes(key), bytes(value)))));
  }

  /** Sends a commit that one shard refuses, while another may prepare the put. */
  private void abort(String key, String value) {
    byte[] empty = bytes("empty/" + value);
    write(
        List.of(key),
        value,
        () ->
            client.transact(tx -> {
              tx.put(FeedRun.KEYSPACE, bytes(key), bytes(value));
              tx.increment(FeedRun.KEYSPACE, empty, -1, Bounds.atLeast(0));
            }));
  }

  private void delete(String key) {
    record(
        "delete",
        List.of(key),
        null,
        () -> {
          WriteResult.Delete result = rows.delete(bytes(key)).value();
          return ok(result.existed() ? HexFormat.of().formatHex(result.version()) : null);
        });
  }

  private void touch(String key, Duration ttl) {
    record(
        "touch",
        List.of(key),
        null,
        () -> {
          WriteResult.Touch result = rows.touch(bytes(key), ttl).value();
          return ok(result.existed() ? HexFormat.of().formatHex(result.version()) : null);
        });
  }

  private void transfer(String key, boolean byIncrements) {
    int first = random.nextInt(ACCOUNTS);
    String from = TransferChecker.ACCOUNT_PREFIX + first;
    String to = TransferChecker.ACCOUNT_PREFIX + (first + random.nextInt(1, ACCOUNTS)) % ACCOUNTS;
    long amount = random.nextInt(1, 100);
    String description = TransferChecker.describe(from, to, amount);
    write(
        List.of(key),
        description,
        () ->
            client.transact(tx -> {
              if (byIncrements) {
                tx.increment(FeedRun.KEYSPACE, bytes(from), -amount, Bounds.atLeast(-OVERDRAFT));
                tx.increment(FeedRun.KEYSPACE, bytes(to), amount);
              } else {
                add(tx, from, -amount);
                add(tx, to, amount);
              }
              tx.put(FeedRun.KEYSPACE, bytes(key), bytes(description));
            }));
  }

  private static void add(TransactionContext tx, String account, long amount) {
    long balance =
        tx.get(FeedRun.KEYSPACE, bytes(account))
            .map(row -> Long.parseLong(new String(row, UTF_8)))
            .orElse(0L);
    tx.put(FeedRun.KEYSPACE, bytes(account), bytes(Long.toString(balance + amount)));
  }

  private void write(List<String> keys, String value, Runnable request) {
    record(
        "write",
        keys,
        value,
        () -> {
          request.run();
          return ok(value);
        });
  }

  private void record(
      String operation, List<String> keys, @Nullable String value, Supplier<Reply> request) {
    List<Event> invocations =
        keys.stream()
            .map(key -> recorder.invoke(ids.getAndIncrement(), site, "", operation, key, value))
            .toList();
    Reply reply = send(request);
    invocations.forEach(
        invoke -> recorder.end(invoke, reply.type(), reply.value(), "", reply.receipt()));
  }

  private static Reply send(Supplier<Reply> request) {
    try {
      return request.get();
    } catch (OutOfBoundsException e) {
      return Reply.fail("INSUFFICIENT_FUNDS: nothing was written");
    } catch (CapstanException e) {
      String error = String.valueOf(e.getMessage());
      return e.failure().definite() ? Reply.fail(error) : Reply.info(error);
    }
  }

  private static Reply ok(@Nullable String value) {
    return Reply.ok(value, "", "");
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
