package io.capstan.client;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.util.Optional;

/** One write in a batch. The factory methods copy their array arguments. */
public sealed interface WriteOp {
  ByteString key();

  /**
   * An unconditional put.
   *
   * @param ttl the time to live, or zero for no expiration
   */
  record Put(ByteString key, ByteString value, Duration ttl) implements WriteOp {}

  record Delete(ByteString key) implements WriteOp {}

  /**
   * A put or delete that is applied only if the row matches {@code expected}.
   *
   * @param value the new value, or empty to delete the row
   * @param ttl the time to live, or zero for no expiration
   */
  record CompareAndSet(ByteString key, Expected expected, Optional<ByteString> value, Duration ttl)
      implements WriteOp {}

  /**
   * An increment of a number.
   *
   * @param ttl the time to live if the increment creates the row, or zero for no expiration
   */
  record Increment(ByteString key, long delta, Duration ttl) implements WriteOp {
    public Increment(ByteString key, long delta) {
      this(key, delta, Duration.ZERO);
    }
  }

  static WriteOp put(byte[] key, byte[] value) {
    return put(key, value, Duration.ZERO);
  }

  static WriteOp put(byte[] key, byte[] value, Duration ttl) {
    return new Put(ByteString.copyFrom(key), ByteString.copyFrom(value), ttl);
  }

  static WriteOp delete(byte[] key) {
    return new Delete(ByteString.copyFrom(key));
  }

  static WriteOp compareAndSet(byte[] key, Expected expected, byte[] value) {
    return compareAndSet(key, expected, value, Duration.ZERO);
  }

  static WriteOp compareAndSet(byte[] key, Expected expected, byte[] value, Duration ttl) {
    return new CompareAndSet(
        ByteString.copyFrom(key), expected, Optional.of(ByteString.copyFrom(value)), ttl);
  }

  static WriteOp compareAndDelete(byte[] key, Expected expected) {
    return new CompareAndSet(ByteString.copyFrom(key), expected, Optional.empty(), Duration.ZERO);
  }

  static WriteOp increment(byte[] key, long delta) {
    return increment(key, delta, Duration.ZERO);
  }

  static WriteOp increment(byte[] key, long delta, Duration ttl) {
    return new Increment(ByteString.copyFrom(key), delta, ttl);
  }
}
