package io.capstan;

import io.capstan.client.RangeDeletion;
import io.capstan.client.Value;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.limits.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;

/** Multi-row operations, split into chunks of limited size. Each request has its own deadline. */
final class ManyRows {
  private static final int CHUNK_SIZE = Limits.BATCH_OPERATIONS_MAX;

  private ManyRows() {}

  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Bytes(byte[] key, byte[] value) {}

  /** Returns the values of the keys that exist, in the order of {@code wanted}. */
  static <K, V> CompletionStage<Map<K, V>> get(
      Caller caller, Collection<K> wanted, Codec<K> codec, BiFunction<K, Value, V> decode) {
    List<K> keys = List.copyOf(wanted);
    List<byte[]> bytes = keys.stream().map(codec::encode).toList();
    return get(caller, bytes, new ArrayList<>())
        .thenApplyAsync(rows -> decoded(keys, rows, decode), caller.callbacks());
  }

  /** Pairs keys with their rows, and omits the absent ones. */
  static <K, V> Map<K, V> decoded(
      List<K> keys, List<Optional<Value>> rows, BiFunction<K, Value, V> decode) {
    Map<K, V> found = new LinkedHashMap<>();
    for (int i = 0; i < keys.size(); i++) {
      K key = keys.get(i);
      rows.get(i).ifPresent(row -> found.put(key, decode.apply(key, row)));
    }
    return found;
  }

  private static CompletionStage<List<Optional<Value>>> get(
      Caller caller, List<byte[]> keys, List<Optional<Value>> found) {
    if (found.size() == keys.size()) {
      return CompletableFuture.completedStage(found);
    }
    int end = Math.min(keys.size(), found.size() + CHUNK_SIZE);
    return readChunk(caller, keys.subList(found.size(), end))
        .thenCompose(rows -> {
          found.addAll(rows);
          return get(caller, keys, found);
        });
  }

  /** Reads one chunk, splitting it in half if its rows do not fit in one response. */
  private static CompletionStage<List<Optional<Value>>> readChunk(
      Caller caller, List<byte[]> keys) {
    return caller
        .keyspace()
        .batchGet(keys)
        .thenApply(caller::answered)
        .exceptionallyCompose(thrown ->
            keys.size() > 1 && RawFailures.isFor(io.capstan.error.Failure.LIMIT_EXCEEDED, thrown)
                ? readInHalves(caller, keys)
                : CompletableFuture.failedStage(thrown));
  }

  private static CompletionStage<List<Optional<Value>>> readInHalves(
      Caller caller, List<byte[]> keys) {
    int middle = keys.size() / 2;
    return readChunk(caller, keys.subList(0, middle))
        .thenCombine(
            readChunk(caller, keys.subList(middle, keys.size())),
            (first, second) -> {
              List<Optional<Value>> both = new ArrayList<>(first);
              both.addAll(second);
              return both;
            });
  }

  /**
   * Writes each row independently. If every write of a chunk fails as unavailable, the remaining
   * chunks are not sent.
   */
  static <K, V> CompletionStage<PutAllResult<K>> put(
      Caller caller, Map<K, V> rows, Codec<K> keys, Codec<V> values, Duration ttl) {
    Caller each = caller.withoutListener();
    BiFunction<K, Bytes, CompletableFuture<Version>> put =
        (key, bytes) ->
            each.write(
                "put",
                key,
                part ->
                    each.keyspace().put(bytes.key(), bytes.value(), ttl).thenApply(each::answered),
                AsyncKeyspace::version);
    Map<K, Bytes> encoded = new LinkedHashMap<>();
    rows.forEach(
        (key, value) -> encoded.put(key, new Bytes(keys.encode(key), values.encode(value))));
    return put(
        caller.callbacks(),
        List.copyOf(encoded.entrySet()),
        put,
        new PutAllResult<>(Map.of(), Map.of()));
  }

  private static <K> CompletionStage<PutAllResult<K>> put(
      Executor callbacks,
      List<Map.Entry<K, Bytes>> rows,
      BiFunction<K, Bytes, CompletableFuture<Version>> put,
      PutAllResult<K> before) {
    if (rows.isEmpty()) {
      return CompletableFuture.completedStage(before);
    }
    List<Map.Entry<K, Bytes>> chunk = rows.subList(0, Math.min(rows.size(), CHUNK_SIZE));
    List<Map.Entry<K, Bytes>> rest = rows.subList(chunk.size(), rows.size());
    Map<K, CompletableFuture<Version>> puts = new LinkedHashMap<>();
    chunk.forEach(row -> puts.put(row.getKey(), put.apply(row.getKey(), row.getValue())));
    return CompletableFuture.allOf(puts.values().toArray(CompletableFuture[]::new))
        .handle((all, anyFailed) -> puts)
        .thenComposeAsync(
            done -> {
              PutAllResult<K> part = PutAllResult.of(done);
              PutAllResult<K> sum = before.plus(part);
              Optional<CapstanException> unavailable = part.failureOfAll();
              return unavailable.isPresent()
                  ? CompletableFuture.completedStage(
                      sum.plus(rest.stream().map(Map.Entry::getKey).toList(), unavailable.get()))
                  : put(callbacks, rest, put, sum);
            },
            callbacks);
  }

  /** Warns of a range deletion's bounds that are valid, but usually a mistake. */
  static <K> void warnOfBounds(AsyncKeyspace<K, ?> rows, Codec<K> keys, K start, K end) {
    byte[] first = rows.key(start);
    byte[] limit = rows.key(end);
    String request = "a deleteRange of " + rows.name();
    if (limit.length == 0 && first.length > 0) {
      rows.caller()
          .threads()
          .warnOnce(request + " deletes up to the last key, because its end is empty");
    } else if (DecimalRange.of(keys, start, end)
        .map(DecimalRange::isInverted)
        .orElse(Arrays.compareUnsigned(first, limit) > 0)) {
      rows.caller()
          .threads()
          .warnOnce(request + " deletes nothing, because its start is after its end");
    }
  }

  /** Runs a range deletion to completion and returns it. */
  static CompletionStage<RangeDeletion> delete(Caller caller, RangeDeletion deletion) {
    return deletion
        .nextStep()
        .thenCompose(progress -> {
          caller.notifyListener(progress.receipts());
          return progress.isDone()
              ? CompletableFuture.completedStage(deletion)
              : delete(caller, deletion);
        });
  }
}
