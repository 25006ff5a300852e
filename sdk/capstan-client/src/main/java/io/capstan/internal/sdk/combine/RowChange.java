package io.capstan.internal.sdk.combine;

import com.google.protobuf.ByteString;
import io.capstan.client.Answer;
import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CasOutcome;
import io.capstan.client.Expected;
import io.capstan.client.Value;
import io.capstan.limits.Limits;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The new state of a row.
 *
 * @param value the new value, or empty to delete the row
 * @param ttl the time to live, or zero for no expiration
 * @param keepsExpiry whether an existing row keeps its expiry, so that only a new row gets the TTL
 */
public record RowChange(Optional<ByteString> value, Duration ttl, boolean keepsExpiry) {
  public static final RowChange DELETE = new RowChange(Optional.empty(), Duration.ZERO, false);

  /** Checks the limits, so that an invalid change never fails a write that others share. */
  public RowChange {
    value.ifPresent(bytes -> Limits.checkValue(bytes.size()));
    checkTtl(ttl);
  }

  public static void checkTtl(Duration ttl) {
    long millis = TimeUnit.MILLISECONDS.convert(ttl);
    Limits.checkTtl(ttl.isNegative() ? Math.min(millis, -1) : millis);
  }

  public static RowChange put(ByteString value, Duration ttl) {
    return new RowChange(Optional.of(value), ttl, false);
  }

  int size() {
    return value.map(ByteString::size).orElse(0);
  }

  /** Returns one change with the effect of this one followed by {@code next}. */
  public RowChange then(RowChange next) {
    return next.keepsExpiry && value.isPresent()
        ? new RowChange(next.value, ttl, keepsExpiry)
        : new RowChange(next.value, next.ttl, false);
  }

  /** Writes this change if the row is still as it was read. */
  public CompletionStage<Answer<CasOutcome>> write(
      AsyncKeyspace keyspace, byte[] key, Optional<Value> read) {
    if (keepsExpiry && read.isPresent()) {
      return keyspace.replaceKeepingExpiry(key, read.get(), value.orElseThrow().toByteArray());
    }
    Expected unchanged =
        read.map(row -> Expected.version(row.version())).orElseGet(Expected::absent);
    return value.isPresent()
        ? keyspace.compareAndSet(key, unchanged, value.get().toByteArray(), ttl)
        : keyspace.compareAndDelete(key, unchanged);
  }
}
