package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.transaction.BufferedIncrement;
import io.capstan.client.transaction.TransactionKey;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;

/**
 * The failure of a transaction whose increment violates its {@link Bounds}. Nothing was written.
 */
public final class OutOfBoundsException extends CapstanException {
  private final String keyspace;
  private final ByteString key;
  private final long value;

  OutOfBoundsException(TransactionKey key, long value, BufferedIncrement increment) {
    super(CapstanException.of(Failure.OUT_OF_BOUNDS, describe(key, value, increment)).error());
    this.keyspace = key.keyspace();
    this.key = key.bytes();
    this.value = value;
  }

  private static String describe(TransactionKey key, long value, BufferedIncrement increment) {
    long sum = value + increment.delta();
    return "%s is %d, and adding %d gives %d, which is %s; nothing was written"
        .formatted(
            key.describe(),
            value,
            increment.delta(),
            sum,
            sum < increment.min()
                ? "below the minimum of " + increment.min()
                : "above the maximum of " + increment.max());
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
