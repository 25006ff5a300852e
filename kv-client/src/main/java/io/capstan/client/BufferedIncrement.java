package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.DecimalNumber;
import io.capstan.v1.BoundedIncrement;
import io.capstan.v1.Increment;
import io.capstan.v1.Transact;
import java.math.BigInteger;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * An increment in a transaction.
 *
 * @param ttlMillis the time to live if the increment creates the row, or 0 for none
 */
record BufferedIncrement(long delta, Bounds bounds, long ttlMillis) {
  /**
   * Returns the new value of a row, where null is an absent row, or throws as the shard would fail.
   */
  ByteString apply(TransactionKey key, @Nullable ByteString value) {
    OptionalLong parsed = value == null ? OptionalLong.of(0) : DecimalNumber.parse(value);
    if (parsed.isEmpty()) {
      throw CapstanException.of(
          Failure.NOT_A_NUMBER,
          key.describe()
              + " is not a decimal number of 64 bits, so it cannot be incremented; nothing was written");
    }
    long before = parsed.getAsLong();
    long sum = before + delta;
    if ((sum < before) != (delta < 0)) {
      throw CapstanException.of(
          Failure.NUMBER_OVERFLOW,
          "%s is %d, and adding %d needs more than 64 bits; nothing was written"
              .formatted(key.describe(), before, delta));
    }
    if (sum < bounds.min() || sum > bounds.max()) {
      throw new OutOfBoundsException(key, before, delta, bounds);
    }
    return DecimalNumber.format(sum);
  }

  /**
   * Returns one increment that succeeds exactly if this one and then {@code next} do. Returns null
   * if they never succeed, or their total exceeds 64 bits.
   */
  @Nullable BufferedIncrement then(BufferedIncrement next) {
    BigInteger total = next.plus(delta);
    BigInteger min = next.plus(bounds.min()).max(BigInteger.valueOf(next.bounds.min()));
    BigInteger max = next.plus(bounds.max()).min(BigInteger.valueOf(next.bounds.max()));
    return total.bitLength() >= Long.SIZE || min.compareTo(max) > 0
        ? null
        : new BufferedIncrement(
            total.longValue(), new Bounds(min.longValue(), max.longValue()), ttlMillis);
  }

  private BigInteger plus(long number) {
    return BigInteger.valueOf(number).add(BigInteger.valueOf(delta));
  }

  Transact.Step toStep(TransactionKey key) {
    BoundedIncrement.Builder step =
        BoundedIncrement.newBuilder()
            .setIncrement(
                Increment.newBuilder().setKey(key.bytes()).setDelta(delta).setTtlMillis(ttlMillis));
    if (bounds.min() != Long.MIN_VALUE) {
      step.setMin(bounds.min());
    }
    if (bounds.max() != Long.MAX_VALUE) {
      step.setMax(bounds.max());
    }
    return key.newStep().setBoundedIncrement(step).build();
  }
}
