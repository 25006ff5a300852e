package io.capstan;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.WriteResult;
import io.capstan.internal.sdk.combine.ReadModifyWrite;
import io.capstan.internal.sdk.combine.RowChange;
import io.capstan.internal.sdk.request.CallDeadline;
import io.capstan.internal.sdk.request.RawFailures;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** The conditional writes and read-modify-writes of single rows, with a keyspace's codecs. */
record RowUpdates<K, V>(AsyncKeyspace<K, V> rows, Caller caller) {
  CompletionStage<Conditional<V>> compareAndSet(K key, Expected expected, V value, Duration ttl) {
    return caller
        .keyspace()
        .compareAndSetOrGet(rows.key(key), expected, rows.value(value), ttl)
        .thenApply(caller::answered)
        .thenApplyAsync(outcome -> conditional(key, outcome), caller.callbacks());
  }

  CompletionStage<Conditional<V>> compareAndDelete(K key, Expected expected) {
    return caller
        .keyspace()
        .compareAndDeleteOrGet(rows.key(key), expected)
        .thenApply(caller::answered)
        .thenApplyAsync(outcome -> conditional(key, outcome), caller.callbacks());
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
        .thenApplyAsync(outcome -> conditional(key, outcome), caller.callbacks());
  }

  private Conditional<V> conditional(K key, CasOutcome outcome) {
    return new Conditional<>(
        outcome.applied(), outcome.version().map(Version::new), rows.value(key, outcome.present()));
  }

  CompletionStage<Optional<V>> getAndSet(K key, V value, Duration ttl) {
    byte[] row = rows.key(key).clone();
    byte[] bytes = rows.value(value);
    return oldValue(
        key,
        row,
        caller.keyspace().getAndSet(row, bytes, ttl),
        before -> Optional.of(RowChange.put(ByteString.copyFrom(bytes), ttl)));
  }

  CompletionStage<Optional<V>> getAndDelete(K key) {
    byte[] row = rows.key(key).clone();
    return oldValue(
        key,
        row,
        caller.keyspace().getAndDelete(row),
        before -> before.map(value -> RowChange.DELETE));
  }

  /** Returns a get-and-set's previous value, or runs the fallback if that value is too large. */
  private CompletionStage<Optional<V>> oldValue(
      K key,
      byte[] row,
      CompletionStage<Answer<WriteResult.GetAndSet>> answer,
      ReadModifyWrite.Modifier ifTooLarge) {
    CallDeadline deadline = CallDeadline.after(rows.deadline());
    return answer
        .thenApply(caller::answered)
        .thenApply(WriteResult.GetAndSet::oldValue)
        .exceptionallyCompose(thrown ->
            RawFailures.isFor(io.capstan.error.Failure.OLD_VALUE_TOO_LARGE, thrown)
                ? exchange(row, deadline, ifTooLarge)
                    .thenApply(old -> old.map(ByteString::toByteArray))
                : CompletableFuture.failedStage(thrown))
        .thenApplyAsync(old -> old.map(bytes -> rows.value(key, bytes)), caller.callbacks());
  }

  CompletionStage<Optional<V>> getAndTouch(K key, Duration ttl) {
    RowChange.checkTtl(ttl);
    return exchange(
            rows.key(key),
            CallDeadline.after(rows.deadline()),
            before -> before.map(value -> RowChange.put(value, ttl)))
        .thenApplyAsync(value -> decoded(key, value), caller.callbacks());
  }

  private CompletionStage<Optional<ByteString>> exchange(
      byte[] row, CallDeadline deadline, ReadModifyWrite.Modifier modifier) {
    return new ReadModifyWrite(caller, row, deadline, ReadModifyWrite.Kind.EXCHANGE, modifier)
        .run();
  }

  CompletionStage<Optional<V>> update(
      K key, Function<Optional<V>, Optional<V>> change, Duration ttl) {
    AtomicReference<Optional<V>> latest = new AtomicReference<>(Optional.empty());
    ReadModifyWrite.Modifier modifier =
        before -> {
          Optional<V> next = change.apply(decoded(key, before));
          latest.set(next);
          Optional<ByteString> value = next.map(found -> ByteString.copyFrom(rows.value(found)));
          return value.isPresent()
              ? Optional.of(new RowChange(value, ttl, /* keepsExpiry= */ true))
              : before.map(row -> RowChange.DELETE);
        };
    CallDeadline deadline = CallDeadline.after(rows.deadline());
    return new ReadModifyWrite(
            caller, rows.key(key), deadline, ReadModifyWrite.Kind.UPDATE, modifier)
        .run()
        .thenApply(before -> latest.get());
  }

  private Optional<V> decoded(K key, Optional<ByteString> value) {
    return value.map(bytes -> rows.value(key, bytes.toByteArray()));
  }
}
