package io.capstan.internal.sdk.recipe;

import java.math.BigInteger;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of a rate limiter: one token bucket for each recent rate, stored as the time at which
 * it is full again (the generic cell rate algorithm, ITU-T I.371). Pure. Times are nanoseconds
 * since the epoch, and docs/guide/rate-limiter.md specifies the stored form.
 *
 * <p>A grant needs permits in the caller's bucket, and takes them from every bucket. With a single
 * bucket, a caller with a small, fast rate would keep refilling it for one with a large, slow rate.
 *
 * @param writtenAt the time of the latest grant
 * @param buckets at least one, with that of the latest grant first
 */
public record TokenBuckets(long writtenAt, List<Bucket> buckets) {

  private static final int RATES_MAX = 8;

  /** Allows for the error with which two clients measure the cluster's clock. */
  private static final long CLOCK_ERROR_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** A bucket's capacity, and the time in which one permit returns. */
  public record Rate(int permits, long permitNanos) {
    public Rate {
      if (permits < 1 || permitNanos < 1) {
        throw new IllegalArgumentException("a rate must be positive");
      }
    }

    long periodNanos() {
      return permits * permitNanos;
    }
  }

  public record Bucket(Rate rate, long fullAt) {
    /** Removes permits, or as many as there are. */
    Bucket take(int permits, long now) {
      long after = Math.max(fullAt, now) + Math.min(permits, rate.permits) * rate.permitNanos;
      return new Bucket(rate, Math.max(fullAt, Math.min(after, now + rate.periodNanos())));
    }

    /** Returns a bucket of another rate that lacks as many permits at the given time. */
    Bucket convert(Rate other, long time) {
      BigInteger refillNanos =
          BigInteger.valueOf(Math.max(0, fullAt - time))
              .multiply(BigInteger.valueOf(other.permitNanos))
              .divide(BigInteger.valueOf(rate.permitNanos));
      return new Bucket(
          other, time + refillNanos.min(BigInteger.valueOf(other.periodNanos())).longValueExact());
    }
  }

  /**
   * Returns the state of a bucket whose rate was not stored. It is taken to be the caller's, unless
   * that rate cannot have produced {@code fullAt}; the bucket is then full.
   */
  public static TokenBuckets initial(Rate rate, long fullAt, long now) {
    long empty = now + rate.periodNanos();
    long own = fullAt > empty + CLOCK_ERROR_NANOS ? now : Math.min(fullAt, empty);
    return new TokenBuckets(now, List.of(new Bucket(rate, own)));
  }

  /** Returns the time until the permits are available at a rate, or 0 if they are now. */
  public long waitNanos(Rate rate, int permits, long now) {
    return Math.max(0, bucketOf(rate).fullAt - now - (rate.permits - permits) * rate.permitNanos);
  }

  /** Returns the state after a grant. */
  public TokenBuckets take(Rate rate, int permits, long now) {
    Stream<Bucket> others = buckets.stream().filter(bucket -> !bucket.rate.equals(rate));
    return new TokenBuckets(
        now,
        Stream.concat(Stream.of(bucketOf(rate)), others)
            .limit(RATES_MAX)
            .map(bucket -> bucket.take(permits, now))
            .toList());
  }

  /**
   * A new rate applies from the latest grant, so that a refusal needs no write. It starts from the
   * bucket that lacks the most permits, because a small one forgets the rest.
   */
  private Bucket bucketOf(Rate rate) {
    return buckets.stream()
        .filter(bucket -> bucket.rate.equals(rate))
        .findFirst()
        .orElseGet(() ->
            buckets.stream()
                .map(bucket -> bucket.convert(rate, writtenAt))
                .max(Comparator.comparingLong(Bucket::fullAt))
                .orElseThrow());
  }

  /** Returns the stored form. */
  public String text() {
    return buckets.stream()
        .map(each -> each.rate.permits + "," + each.rate.permitNanos + "," + each.fullAt)
        .collect(Collectors.joining(" ", writtenAt + " ", ""));
  }

  /** Parses the stored form, or throws {@link IllegalArgumentException}. */
  public static TokenBuckets parse(String text) {
    List<String> fields = List.of(text.split(" ", -1));
    if (fields.size() < 2) {
      throw new IllegalArgumentException("the row has no bucket");
    }
    return new TokenBuckets(
        Long.parseLong(fields.get(0)),
        fields.stream().skip(1).map(TokenBuckets::parseBucket).toList());
  }

  private static Bucket parseBucket(String text) {
    String[] numbers = text.split(",", -1);
    if (numbers.length != 3) {
      throw new IllegalArgumentException("a bucket must have three numbers");
    }
    Rate rate = new Rate(Integer.parseInt(numbers[0]), Long.parseLong(numbers[1]));
    return new Bucket(rate, Long.parseLong(numbers[2]));
  }
}
