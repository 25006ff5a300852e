package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.ModelInputs.Range;
import io.capstan.ModelRows.Row;
import io.capstan.client.Admin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One seed's sequence of calls to two new keyspaces. The first has a change feed from the start,
 * and the second gets one halfway.
 */
final class ModelRun {
  private static final List<Consumer<ModelKeyspace>> CALLS =
      List.of(
          ModelKeyspace::put,
          ModelKeyspace::putAll,
          ModelKeyspace::conditionalPut,
          ModelKeyspace::conditionalPut,
          ModelKeyspace::delete,
          ModelKeyspace::deleteRange,
          ModelKeyspace::deleteRange,
          ModelKeyspace::getAndSet,
          ModelKeyspace::touch,
          ModelKeyspace::expire,
          ModelKeyspace::increment,
          ModelKeyspace::concurrentUpdates,
          ModelKeyspace::concurrentToggles,
          ModelKeyspace::concurrentTouches,
          ModelKeyspace::batch,
          ModelKeyspace::get,
          ModelKeyspace::scan);

  private final Capstan client;
  private final Admin operator;
  private final long seed;
  private final ModelInputs any;
  private final List<ModelKeyspace> keyspaces = new ArrayList<>();
  private final Map<ModelKeyspace, ModelRows> atSnapshot = new HashMap<>();
  private @Nullable Snapshot snapshot;

  private enum Ending {
    RETURNS,
    THROWS,
    EXCEEDS_BOUND
  }

  /** A call in a transaction, and the result that it must have. */
  private record Step(String name, Function<TransactionContext, Object> call, Object expected) {}

  ModelRun(Capstan client, Admin operator, long seed) {
    this.client = client;
    this.operator = operator;
    this.seed = seed;
    this.any = new ModelInputs(new Random(seed));
  }

  void run(int steps) {
    create(KeyspaceSpec.strong("first-" + seed).feed(Duration.ofHours(1)));
    create(KeyspaceSpec.strong("second-" + seed));
    int step = 0;
    try {
      for (; step < steps; step++) {
        if (step == steps / 2) {
          keyspaces.get(1).startFeed(operator);
          keyspaces.get(1).concurrentUpdates();
        }
        step();
      }
      keyspaces.forEach(ModelKeyspace::compareFeed);
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("seed %d, step %d: %s".formatted(seed, step, e), e);
    } finally {
      closeSnapshot();
    }
  }

  private void create(KeyspaceSpec spec) {
    client.keyspaces().ensure(any.random().nextBoolean() ? spec.hashTags() : spec);
    keyspaces.add(
        new ModelKeyspace(client.keyspace(spec.name(), Codec.utf8(), Codec.number()), any));
  }

  private void step() {
    switch (any.random().nextInt(10)) {
      case 0, 1, 2 -> transaction();
      case 3 -> readSnapshot();
      default -> any.oneOf(CALLS).accept(any.oneOf(keyspaces));
    }
  }

  private void readSnapshot() {
    if (snapshot == null || any.random().nextInt(4) == 0) {
      closeSnapshot();
      snapshot = client.snapshot(Duration.ofHours(1), keyspaces.get(0).real, keyspaces.get(1).real);
      keyspaces.forEach(each -> atSnapshot.put(each, each.model.copy()));
    }
    ModelKeyspace keyspace = any.oneOf(keyspaces);
    ModelRows held = Objects.requireNonNull(atSnapshot.get(keyspace));
    List<String> keys = any.keys();
    assertEquals(held.getAll(keys), snapshot.getAll(keyspace.real, keys));
    Range range = any.range();
    keyspace.compare(range, range.in(keyspace.real).in(snapshot), held);
  }

  private void closeSnapshot() {
    if (snapshot != null) {
      snapshot.close();
    }
  }

  /** Runs a body that is generated beforehand, because the client may run it several times. */
  private void transaction() {
    Map<ModelKeyspace, ModelRows> after = new HashMap<>();
    Function<ModelKeyspace, ModelRows> buffer =
        keyspace -> after.computeIfAbsent(keyspace, each -> each.model.copy());
    boolean writes = any.random().nextBoolean();
    List<Step> steps =
        Stream.generate(() -> any.oneOf(keyspaces))
            .limit(any.random().nextInt(6))
            .map(keyspace ->
                writes && any.random().nextBoolean()
                    ? write(keyspace.real, buffer.apply(keyspace))
                    : read(keyspace.real, buffer.apply(keyspace)))
            .toList();
    Ending ending =
        any.random().nextBoolean() ? Ending.RETURNS : any.oneOf(List.of(Ending.values()));
    ModelKeyspace last = any.oneOf(keyspaces);
    String key = any.key();
    Bounds tooLow = Bounds.atMost(buffer.apply(last).get(key).orElse(0L));
    compare(steps, ending, tx -> tx.increment(last.real, key, 1, tooLow));
    if (ending == Ending.RETURNS) {
      after.forEach((keyspace, rows) -> keyspace.model.commit(rows));
    }
  }

  private void compare(List<Step> steps, Ending ending, Consumer<TransactionContext> exceed) {
    String names = steps.stream().map(Step::name).toList() + " " + ending;
    List<Object> results = new ArrayList<>();
    Ending actual = Ending.RETURNS;
    try {
      client.transact(tx -> {
        results.clear();
        steps.forEach(step -> results.add(step.call.apply(tx)));
        if (ending == Ending.THROWS) {
          throw new ArithmeticException("the body's own exception");
        } else if (ending == Ending.EXCEEDS_BOUND) {
          exceed.accept(tx);
        }
      });
    } catch (ArithmeticException e) {
      actual = Ending.THROWS;
    } catch (OutOfBoundsException e) {
      actual = Ending.EXCEEDS_BOUND;
    }
    assertEquals(ending, actual, names);
    assertEquals(steps.stream().map(Step::expected).toList(), results, names);
  }

  private Step read(Keyspace<String, Long> real, ModelRows rows) {
    String key = any.key();
    List<String> keys = any.keys();
    Range range = any.range();
    int limit = any.limit();
    return switch (any.random().nextInt(4)) {
      case 0 -> new Step("entry " + key, tx -> tx.entry(real, key).map(Row::of), rows.row(key));
      case 1 -> new Step("getAll " + keys, tx -> tx.getAll(real, keys), rows.getAll(keys));
      default ->
          new Step(
              "scan " + limit + " of " + range,
              tx -> tx.scan(range.in(real), limit).stream().map(Row::of).toList(),
              rows.scan(range, range.reverse(), limit));
    };
  }

  private Step write(Keyspace<String, Long> real, ModelRows rows) {
    String key = any.key();
    long value = any.value();
    Duration ttl = any.ttl();
    switch (any.random().nextInt(4)) {
      case 0 -> {
        rows.put(key, value, ttl);
        return write("put " + key, tx -> tx.put(real, key, value, ttl));
      }
      case 1 -> {
        rows.putKeepingExpiry(key, value, ttl);
        return write("keep " + key, tx -> tx.putKeepingExpiry(real, key, value, ttl));
      }
      case 2 -> {
        rows.delete(key);
        return write("delete " + key, tx -> tx.delete(real, key));
      }
      default -> {
        long sum = rows.increment(key, value - 1, ttl);
        Bounds exact = Bounds.between(sum, sum);
        return write("increment " + key, tx -> tx.increment(real, key, value - 1, exact, ttl));
      }
    }
  }

  private static Step write(String name, Consumer<TransactionContext> write) {
    return new Step(
        name,
        tx -> {
          write.accept(tx);
          return name;
        },
        name);
  }
}
