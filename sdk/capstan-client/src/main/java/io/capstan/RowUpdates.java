package io.capstan;

import io.capstan.client.Answer;
import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Value;
import io.capstan.client.WriteResult;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The conditional writes and read-modify-writes of single rows, with a keyspace's codecs. */
record RowUpdates<K, V>(AsyncKeyspace<K, V> rows, Caller caller) {
  CompletionStage<Conditional<V>> compareAndSet(K key, Expected expected, V value, Duration ttl) {
    return caller
        .keyspace()
        .compareAndSetOrGet(rows.key(key), expected, rows.value(value), ttl)
        .thenApply(caller::answered)
        .thenApply(outcome -> conditional(key, outcome));
  }

  CompletionStage<Conditional<V>> compareAndDelete(K key, Expected expected) {
    return caller
        .keyspace()
        .compareAndDeleteOrGet(rows.key(key), expected)
        .thenApply(caller::answered)
        .thenApply(outcome -> conditional(key, outcome));
  }

  CompletionStage<Conditional<V>> replaceValue(
      K key, ValueCondition<V> condition, V value, Duration ttl) {
    byte[] row = rows.key(key);
    byte[] bytes = rows.value(value);
    return ifValue(
        key, condition, raw -> raw.compareAndSetOrGet(row, condition.expected(), bytes, ttl));
  }

  CompletionStage<Conditional<V>> deleteValue(K key, ValueCondition<V> condition) {
    byte[] row = rows.key(key);
    return ifValue(key, condition, raw -> raw.compareAndDeleteOrGet(row, condition.expected()));
  }

  private CompletionStage<Conditional<V>> ifValue(
      K key,
      ValueCondition<V> condition,
      Function<io.capstan.client.AsyncKeyspace, CompletionStage<Answer<CasOutcome>>> attempt) {
    return ValueCondition.write(
            caller,
            rows.deadline(),
            attempt,
            (reader, outcome) ->
                CompletableFuture.completedStage(
                    !outcome.applied() && outcome.present().filter(condition::adopt).isPresent()))
        .thenApply(outcome -> conditional(key, outcome));
  }

  private Conditional<V> conditional(K key, CasOutcome outcome) {
    return new Conditional<>(
        outcome.applied(), outcome.version().map(Version::new), rows.value(key, outcome.present()));
  }

  CompletionStage<Optional<V>> getAndSet(K key, V value, Duration ttl) {
    byte[] bytes = rows.value(value);
    var change = new ReadModifyWrite.Change(Optional.of(bytes), ttl);
    return oldValue(
        key,
        caller.keyspace().getAndSet(rows.key(key), bytes, ttl),
        exchange(key, before -> Optional.of(change), Runnable::run));
  }

  CompletionStage<Optional<V>> getAndDelete(K key) {
    var delete = new ReadModifyWrite.Change(Optional.empty(), Duration.ZERO);
    return oldValue(
        key,
        caller.keyspace().getAndDelete(rows.key(key)),
        exchange(key, before -> before.map(row -> delete), Runnable::run));
  }

  CompletionStage<Optional<V>> getAndTouch(K key, Duration ttl) {
    return exchange(
            key,
            before -> before.map(row -> new ReadModifyWrite.Change(Optional.of(row.bytes()), ttl)),
            Runnable::run)
        .run()
        .thenApply(row -> rows.value(key, row));
  }

  /** Returns a get-and-set's previous value, or runs the fallback if that value is too large. */
  private CompletionStage<Optional<V>> oldValue(
      K key, CompletionStage<Answer<WriteResult.GetAndSet>> answer, ReadModifyWrite ifTooLarge) {
    return answer
        .thenApply(caller::answered)
        .thenApply(WriteResult.GetAndSet::oldValue)
        .exceptionallyCompose(
            thrown ->
                Failures.isFor(io.capstan.error.Failure.OLD_VALUE_TOO_LARGE, thrown)
                    ? ifTooLarge.run().thenApply(row -> row.map(Value::bytes))
                    : CompletableFuture.failedStage(thrown))
        .thenApply(old -> old.map(bytes -> rows.value(key, bytes)));
  }

  CompletionStage<Optional<V>> update(
      K key, Function<Optional<V>, Optional<V>> change, Duration ttl, Executor functions) {
    AtomicReference<Optional<V>> latest = new AtomicReference<>(Optional.empty());
    return exchange(
            key,
            before -> {
              Optional<V> next = change.apply(rows.value(key, before));
              latest.set(next);
              return changed(before, next, ttl);
            },
            functions)
        .run()
        .thenApply(before -> latest.get());
  }

  private Optional<ReadModifyWrite.Change> changed(
      Optional<Value> before, Optional<V> next, Duration ttl) {
    if (next.isPresent()) {
      return Optional.of(
          new ReadModifyWrite.Change(
              Optional.of(rows.value(next.get())), ttl, /* keepsExpiry= */ true));
    }
    return before.map(row -> new ReadModifyWrite.Change(Optional.empty(), Duration.ZERO));
  }

  private ReadModifyWrite exchange(
      K key,
      Function<Optional<Value>, Optional<ReadModifyWrite.Change>> change,
      Executor functions) {
    return new ReadModifyWrite(caller, rows.key(key), change, functions, rows.deadline());
  }
}
