package io.capstan.sim.strong;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncTransactionContext;
import io.capstan.client.Bounds;
import io.capstan.sim.strong.model.Action;
import io.capstan.sim.strong.model.Call;
import io.capstan.sim.strong.model.Count;
import io.capstan.sim.strong.model.Key;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.random.RandomGenerator;

/** One run of a transaction's body, which records what it reads and writes for the model. */
final class TransactionBody {
  /** Small enough that transfers often reach it. */
  private static final long BALANCE_MAX = 12;

  /** Changes how a counter is locked, but outlasts the run. */
  private static final Duration COUNTER_TTL = Duration.ofDays(1);

  private final Application application;
  private final Call call;
  private final AsyncTransactionContext tx;
  private final Duration ttl;
  private final RandomGenerator random;
  private final Keys keys;
  private final List<Action> actions;

  /** The body's own exception, which may propagate only after consistent reads. */
  static final class Abort extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  TransactionBody(
      Application application,
      Call call,
      AsyncTransactionContext tx,
      Duration ttl,
      RandomGenerator random) {
    this.application = application;
    this.call = call;
    this.tx = tx;
    this.ttl = ttl;
    this.random = random;
    this.keys = application.run.keys;
    this.actions = call.newAttempt();
  }

  /** Reads some rows, and writes all or only one, which risks write skew. */
  CompletionStage<Void> readModifyWrite() {
    List<Key> rows = keys.registers().some(3, random);
    return Application.sequentially(rows, this::get)
        .thenRun(
            () -> rows.subList(0, random.nextInt(3) == 0 ? 1 : rows.size()).forEach(this::write));
  }

  /** Writes some rows without reading any. */
  CompletionStage<Void> writeBlindly() {
    keys.registers().some(5, random).forEach(this::write);
    return Application.done();
  }

  /** Changes counters without reading them. One is the same for all clients. */
  CompletionStage<Void> transfer() {
    Key hot = keys.counters().all().get(0);
    add(hot);
    add(keys.counters().where(key -> !key.equals(hot)).one(random));
    if (random.nextBoolean()) {
      write(keys.registers().one(random));
    }
    return Application.done();
  }

  /** Moves money between two accounts. Reading one first makes its lock exclusive. */
  CompletionStage<Void> payment() {
    List<Key> pair = application.run.accounts.some(2, random);
    long amount = random.nextLong(1, 6);
    CompletionStage<Void> read = random.nextInt(4) == 0 ? get(pair.get(0)) : Application.done();
    return read.thenRun(() -> {
      add(pair.get(0), -amount, Bounds.atLeast(-BALANCE_MAX), Duration.ZERO);
      add(pair.get(1), amount, Bounds.NONE, Duration.ZERO);
    });
  }

  CompletionStage<Void> scanAndWrite() {
    return scan().thenRun(() -> write(keys.registers().one(random)));
  }

  /** Reads and writes in any order, so that reads also meet the transaction's own writes. */
  CompletionStage<Void> mixed() {
    return Application.sequentially(
        keys.some(5, random),
        key -> {
          if (random.nextBoolean()) {
            return readAny();
          }
          if (key.isCounter() && random.nextInt(4) > 0) {
            add(key);
          } else {
            write(key);
          }
          return Application.done();
        });
  }

  CompletionStage<Void> readOnly() {
    return readAny()
        .thenCompose(first -> readAny())
        .thenRun(() -> {
          if (random.nextInt(4) == 0) {
            throw new Abort();
          }
        });
  }

  CompletionStage<Void> audit() {
    return Application.sequentially(Keys.KEYSPACES, name -> getAll(keys.in(name).all()))
        .thenRun(() -> keys.all().forEach(this::write));
  }

  private CompletionStage<Void> readAny() {
    return switch (random.nextInt(3)) {
      case 0 -> get(keys.one(random));
      case 1 -> getAll(keys.inOneKeyspace(random).some(4, random));
      default -> scan();
    };
  }

  private CompletionStage<Void> get(Key key) {
    return getAll(List.of(key));
  }

  private CompletionStage<Void> getAll(List<Key> rows) {
    return tx.getAll(rows.get(0).keyspace(), Keys.bytes(rows))
        .thenAccept(values -> {
          for (int i = 0; i < rows.size(); i++) {
            actions.add(
                new Action.Read(
                    rows.get(i),
                    values.get(i).map(bytes -> new String(bytes, UTF_8)).orElse(null)));
          }
        });
  }

  private CompletionStage<Void> scan() {
    KeyInterval interval = KeyInterval.around(keys.one(random), keys, random).varied(random);
    return tx.scan(interval.keyspace(), interval.range())
        .thenAccept(rows -> {
          application.run.verdict.count(Count.RANGE_READS);
          actions.addAll(interval.reads(rows, true, application.run.verdict));
        });
  }

  private void write(Key key) {
    if (random.nextInt(5) == 0) {
      actions.add(new Action.Write(key, null, 0));
      tx.delete(key.keyspace(), key.bytes());
      return;
    }
    String value =
        key.isCounter() ? Long.toString(random.nextLong(BALANCE_MAX)) : application.newValue(call);
    Duration lifetime = key.isCounter() ? Duration.ZERO : ttl;
    actions.add(new Action.Write(key, value, lifetime.toMillis()));
    tx.put(key.keyspace(), key.bytes(), value.getBytes(UTF_8), lifetime);
  }

  private void add(Key key) {
    long delta = random.nextLong(1, 6) * (random.nextBoolean() ? 1 : -1);
    Bounds bounds =
        StrongPlan.oneOf(
            List.of(
                Bounds.NONE,
                Bounds.between(0, BALANCE_MAX),
                delta < 0 ? Bounds.atLeast(0) : Bounds.atMost(BALANCE_MAX)),
            random);
    add(key, delta, bounds, ttl.isZero() ? ttl : COUNTER_TTL);
  }

  private void add(Key key, long delta, Bounds bounds, Duration lifetime) {
    if (!bounds.equals(Bounds.NONE)) {
      application.run.verdict.count(Count.BOUNDED_INCREMENTS);
    }
    actions.add(new Action.Add(key, delta, bounds.min(), bounds.max()));
    tx.increment(key.keyspace(), key.bytes(), delta, bounds, lifetime);
  }
}
