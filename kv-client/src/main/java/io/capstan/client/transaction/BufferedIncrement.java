package io.capstan.client.transaction;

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
 * @param min the inclusive lower bound of the result
 * @param max the inclusive upper bound of the result
 * @param ttlMillis the time to live if the increment creates the row, or 0 for none
 */
public record BufferedIncrement(
    long delta, long min, long max, long ttlMillis, OutOfBounds outOfBounds) {
  /** The factory of the exception for an increment of {@code value} that violates its bounds. */
  public interface OutOfBounds {
    CapstanException failure(TransactionKey key, long value, BufferedIncrement increment);
  }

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
    if (sum < min || sum > max) {
      throw outOfBounds.failure(key, before, this);
    }
    return DecimalNumber.format(sum);
  }

  /**
   * Returns one increment that succeeds exactly if this one and then {@code next} do. Returns null
   * if they never succeed, or their total exceeds 64 bits.
   */
  @Nullable BufferedIncrement then(BufferedIncrement next) {
    BigInteger total = next.plus(delta);
    BigInteger lowest = next.plus(min).max(BigInteger.valueOf(next.min));
    BigInteger highest = next.plus(max).min(BigInteger.valueOf(next.max));
    return total.bitLength() >= Long.SIZE || lowest.compareTo(highest) > 0
        ? null
        : new BufferedIncrement(
            total.longValue(), lowest.longValue(), highest.longValue(), ttlMillis, outOfBounds);
  }

  private BigInteger plus(long number) {
    return BigInteger.valueOf(number).add(BigInteger.valueOf(delta));
  }

  Transact.Step toStep(TransactionKey key) {
    BoundedIncrement.Builder step =
        BoundedIncrement.newBuilder()
            .setIncrement(
                Increment.newBuilder().setKey(key.bytes()).setDelta(delta).setTtlMillis(ttlMillis));
    if (min != Long.MIN_VALUE) {
      step.setMin(min);
    }
    if (max != Long.MAX_VALUE) {
      step.setMax(max);
    }
    return key.newStep().setBoundedIncrement(step).build();
  }
}
