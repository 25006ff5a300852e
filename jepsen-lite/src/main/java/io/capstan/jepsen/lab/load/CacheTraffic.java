package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The requests of a cache: puts of new keys with incompressible values and a TTL, and gets that
 * check that every acknowledged value stays readable until it expires. Thread-safe.
 */
public final class CacheTraffic {
  public static final int VALUE_BYTES = 1_000;
  private static final int PUTS_PER_GET = 4;

  /** Covers the rounding of stamps and small differences between the ticker and the wall clock. */
  private static final long MARGIN_NANOS = Duration.ofMillis(100).toNanos();

  private final AsyncKeyspace rows;
  private final long seed;
  private final Duration ttl;
  private final long liveRows;
  private final Ticker ticker;
  // The ticker time until which each acknowledged row must be readable.
  private final Map<Long, Long> liveUntilNanos = new ConcurrentHashMap<>();
  private final AtomicLong checked = new AtomicLong();
  private final AtomicLong missing = new AtomicLong();

  /**
   * Creates the traffic for a load that calls {@link #request} {@code perSecond} times a second.
   */
  public CacheTraffic(AsyncKeyspace rows, long seed, Duration ttl, int perSecond, Ticker ticker) {
    this.rows = rows;
    this.seed = seed;
    this.ttl = ttl;
    this.liveRows = perSecond * ttl.toSeconds();
    this.ticker = ticker;
  }

  /** Writes the row with this number, and sometimes reads an earlier one of a random age. */
  public CompletionStage<?> request(long row) {
    long untilNanos = ticker.nanos() + ttl.toNanos() - MARGIN_NANOS;
    CompletionStage<Void> put =
        rows.put(key(row), value(row), ttl).thenRun(() -> liveUntilNanos.put(row, untilNanos));
    return row % PUTS_PER_GET == 0
        ? put.thenCombine(check(row - random(row).nextLong(liveRows)), (stored, read) -> true)
        : put;
  }

  private CompletionStage<?> check(long row) {
    Long untilNanos = liveUntilNanos.get(row);
    if (untilNanos == null) {
      return CompletableFuture.completedFuture(true);
    }
    return rows.get(key(row))
        .thenAccept(answer -> {
          if (ticker.nanos() - untilNanos < 0) {
            checked.incrementAndGet();
            if (answer
                .value()
                .filter(found -> Arrays.equals(found.bytes(), value(row)))
                .isEmpty()) {
              missing.incrementAndGet();
            }
          }
        });
  }

  /** Returns the number of acknowledged puts. */
  public long written() {
    return liveUntilNanos.size();
  }

  /** Returns the number of gets that completed before their row expired. */
  public long checked() {
    return checked.get();
  }

  /** Returns how many of the {@link #checked} gets did not return their row's value. */
  public long missing() {
    return missing.get();
  }

  private byte[] key(long row) {
    return (seed + ":" + row).getBytes(UTF_8);
  }

  private byte[] value(long row) {
    byte[] value = new byte[VALUE_BYTES];
    random(row).nextBytes(value);
    return value;
  }

  private SplittableRandom random(long row) {
    return new SplittableRandom((seed << 32) + row);
  }
}
