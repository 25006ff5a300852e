package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.v1.HotKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Finds the keys that get the most requests, in fixed memory (Misra and Gries, <em>Finding Repeated
 * Elements</em>, 1982). It counts a sample of the requests, in windows of five seconds. A count is
 * too low by at most 1/{@value #COUNTERS} of all requests of its window.
 *
 * <p>Thread safety: safe for use by several threads.
 */
final class HotKeys {
  static final long WINDOW_NANOS = 5_000_000_000L;
  private static final int COUNTERS = 256;
  private static final int TOLD_MAX = 32;

  /** One request in 2^4 is counted. */
  private static final int SAMPLE_BITS = 4;

  /** Fewer samples of a key may be chance. */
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

  /** Whether to count the next request. Not every 16th: a client may go round 16 keys. */
  boolean samplesNext() {
    long spread = requests.incrementAndGet() * GOLDEN_RATIO;
    return spread >>> (Long.SIZE - SAMPLE_BITS) == 0;
  }

  /** Counts a request that was sampled. */
  synchronized void count(Key key, long nowNanos) {
    endWindowIfDue(nowNanos);
    if (counts.size() < COUNTERS || counts.containsKey(key)) {
      counts.merge(key, 1, Integer::sum);
    } else {
      counts.replaceAll((each, count) -> count - 1);
      counts.values().removeIf(count -> count == 0);
    }
  }

  /** Those of the last whole window, the hottest first. The same list until the next one ends. */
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
            .limit(TOLD_MAX)
            .map(each -> told(each.getKey(), each.getValue()))
            .toList();
    counts.clear();
    windowNanos += windows * WINDOW_NANOS;
  }

  private static HotKey told(Key key, long samples) {
    return HotKey.newBuilder()
        .setKeyspace(key.keyspace())
        .setKey(key.key())
        .setRequestsPerSecond(
            (samples << SAMPLE_BITS) / TimeUnit.NANOSECONDS.toSeconds(WINDOW_NANOS))
        .build();
  }
}
