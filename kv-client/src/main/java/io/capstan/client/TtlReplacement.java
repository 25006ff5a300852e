package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The replacement of a row's value in a cluster that cannot keep the expiry, and so needs a TTL.
 *
 * @param rows returns the keyspace with the remaining deadline
 */
record TtlReplacement(Supplier<AsyncKeyspace> rows, ByteString key, ByteString value) {
  /** Returns the valid TTL that comes closest to the row's expiry. */
  static long remainingMillis(Value row, long nowMillis) {
    long left = row.expiresAt().orElseThrow().toEpochMilli() - nowMillis;
    return Math.max(1, Math.min(left, Limits.TTL_MILLIS_MAX));
  }

  CompletionStage<Answer<CasOutcome>> send(Value current, long ttlMillis) {
    return rows.get()
        .compareAndSetOrGet(
            key.toByteArray(),
            Expected.version(current.version()),
            value.toByteArray(),
            Duration.ofMillis(ttlMillis));
  }

  CompletionStage<Optional<Value>> read() {
    return rows.get().get(key.toByteArray()).thenApply(Answer::value);
  }
}
