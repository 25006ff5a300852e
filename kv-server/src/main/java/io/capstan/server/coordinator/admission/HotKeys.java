package io.capstan.server.coordinator.admission;

import com.google.protobuf.ByteString;
import io.capstan.v1.HotKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A fixed-memory detector of the most requested keys (Misra and Gries, <em>Finding Repeated
 * Elements</em>, 1982). It counts a sample of requests in five-second windows, and undercounts a
 * key by at most 1/{@value #COUNTERS} of the window's requests. Thread-safe.
 */
final class HotKeys {
  static final long WINDOW_NANOS = 5_000_000_000L;
  private static final int COUNTERS = 256;
  private static final int REPORTED_MAX = 32;

  /** The base-2 logarithm of the sampling interval: one request in 16 is counted. */
  private static final int SAMPLE_BITS = 4;

  /** The fewest samples for which a key is reported. Fewer may be noise. */
  private static final int SAMPLES_MIN = 4;

  private static final long GOLDEN_RATIO = 0x9e3779b97f4a7c15L;

  private final AtomicLong requests = new AtomicLong();

  // Guarded by this.
  private final Map<Key, Integer> counts = new HashMap<>();
  private long windowNanos;
  private List<HotKey> hottest = List.of();

  record Key(String keyspace, ByteString key) {}

  HotKeys(long nowNanos) {
    this.windowNanos = nowNanos;
  }

  /** Returns true at irregular intervals, because a client may cycle through 16 keys. */
  boolean samplesNext() {
    long spread = requests.incrementAndGet() * GOLDEN_RATIO;
    return spread >>> (Long.SIZE - SAMPLE_BITS) == 0;
  }

  synchronized void count(Key key, long nowNanos) {
    endWindowIfDue(nowNanos);
    if (counts.size() < COUNTERS || counts.containsKey(key)) {
      counts.merge(key, 1, Integer::sum);
    } else {
      counts.replaceAll((each, count) -> count - 1);
      counts.values().removeIf(count -> count == 0);
    }
  }

  /**
   * Returns the hot keys of the last complete window, hottest first. Returns the same instance
   * until the next window ends.
   */
  synchronized List<HotKey> hottest(long nowNanos) {
    endWindowIfDue(nowNanos);
    return hottest;
  }

  private void endWindowIfDue(long nowNanos) {
    long windows = (nowNanos - windowNanos) / WINDOW_NANOS;
    if (windows < 1) {
      return;
    }
    hottest =
        counts.entrySet().stream()
            .filter(each -> windows == 1 && each.getValue() >= SAMPLES_MIN)
            .sorted(Map.Entry.<Key, Integer>comparingByValue().reversed())
            .limit(REPORTED_MAX)
            .map(each -> toHotKey(each.getKey(), each.getValue()))
            .toList();
    counts.clear();
    windowNanos += windows * WINDOW_NANOS;
  }

  private static HotKey toHotKey(Key key, long samples) {
    return HotKey.newBuilder()
        .setKeyspace(key.keyspace())
        .setKey(key.key())
        .setRequestsPerSecond((long) perSecond(samples))
        .build();
  }

  /** Converts the samples of one window to requests per second. */
  static double perSecond(long samples) {
    return (samples << SAMPLE_BITS) / (WINDOW_NANOS / 1e9);
  }
}
