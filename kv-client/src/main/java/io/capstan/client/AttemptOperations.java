package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.transaction.BufferedIncrement;
import io.capstan.client.transaction.BufferedWrite;
import io.capstan.client.transaction.RangeQuery;
import io.capstan.client.transaction.TransactionAttempt;
import io.capstan.client.transaction.TransactionRange;
import io.capstan.protocol.Feature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The reads and writes of a transaction's attempt, in the types of the API. Thread-safe. */
record AttemptOperations(TransactionAttempt attempt) {
  CompletableFuture<List<Optional<byte[]>>> getAll(String keyspace, List<byte[]> keys) {
    return attempt
        .read(keyspace, keys, /* withExpiry= */ false)
        .thenApply(rows -> rows.stream().map(row -> Results.value(row).map(Value::bytes)).toList());
  }

  CompletableFuture<Optional<Value>> entry(String keyspace, byte[] key) {
    return attempt
        .read(keyspace, List.of(key), /* withExpiry= */ true)
        .thenApply(rows -> Results.value(rows.get(0)));
  }

  CompletableFuture<List<Row>> scan(String keyspace, ScanRange range, @Nullable KeyFilter filter) {
    var query =
        new RangeQuery(
            TransactionRange.of(keyspace, range.prefix(), range.keys()),
            range.limit(),
            range.pageRows(),
            range.keysOnly(),
            range.reverse(),
            filter == null
                ? null
                : new RangeQuery.Filter(
                    filter::matches,
                    bound -> filter.skip(bound, range.reverse()),
                    filter.isSparse()));
    return attempt
        .scan(query)
        .thenApply(rows ->
            rows.stream().map(Results::row).collect(Collectors.toCollection(ArrayList::new)));
  }

  CompletableFuture<?> put(String keyspace, byte[] key, byte[] value, Duration ttl) {
    return attempt.write(
        keyspace,
        key,
        null,
        row -> row.put(Operations.putOf(row.key().bytes(), ByteString.copyFrom(value), ttl)));
  }

  CompletableFuture<?> putKeepingExpiry(String keyspace, byte[] key, byte[] value, Duration ttl) {
    return attempt.write(
        keyspace,
        key,
        Feature.KEEP_EXPIRY,
        row ->
            row.put(
                Operations.putKeepingExpiry(row.key().bytes(), ByteString.copyFrom(value), ttl)));
  }

  CompletableFuture<?> delete(String keyspace, byte[] key) {
    return attempt.write(keyspace, key, null, BufferedWrite::delete);
  }

  CompletableFuture<?> increment(
      String keyspace, byte[] key, long delta, Bounds bounds, Duration ttl) {
    return attempt.write(
        keyspace,
        key,
        Feature.BOUNDED_INCREMENTS,
        row ->
            row.increment(
                new BufferedIncrement(
                    delta,
                    bounds.min(),
                    bounds.max(),
                    Operations.ttlMillis(ttl),
                    OutOfBoundsException::new)));
  }
}
