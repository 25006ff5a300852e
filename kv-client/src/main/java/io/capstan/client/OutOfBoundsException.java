package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * The failure of a transaction whose increment violates its {@link Bounds}. Nothing was written.
 */
public final class OutOfBoundsException extends CapstanException {
  private final String keyspace;
  private final ByteString key;
  private final long value;

  OutOfBoundsException(TransactionKey key, long value, long delta, Bounds bounds) {
    super(CapstanException.of(Failure.OUT_OF_BOUNDS, describe(key, value, delta, bounds)).error());
    this.keyspace = key.keyspace();
    this.key = key.bytes();
    this.value = value;
  }

  private static String describe(TransactionKey key, long value, long delta, Bounds bounds) {
    long sum = value + delta;
    return "%s is %d, and adding %d gives %d, which is %s; nothing was written"
        .formatted(
            key.describe(),
            value,
            delta,
            sum,
            sum < bounds.min()
                ? "below the minimum of " + bounds.min()
                : "above the maximum of " + bounds.max());
  }

  public String keyspace() {
    return keyspace;
  }

  public byte[] key() {
    return key.toByteArray();
  }

  /** Returns the row's number just before the increment, or 0 if there was no row. */
  public long value() {
    return value;
  }
}
