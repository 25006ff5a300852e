package io.capstan.server.strong.shard;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The last failed snapshot transfer of each shard, and the resulting backoff. Thread-safe. */
final class TransferFailures {
  private static final int DOUBLINGS_MAX = 8;
  private static final Duration PAUSE = Duration.ofSeconds(1);

  /** A failed transfer, and the number of consecutive failures of the same source before it. */
  private record Failed(String source, String reason, long nanos, int before) {
    /** Returns the backoff, which doubles with each failure up to about four minutes. */
    long pauseNanos() {
      return PAUSE.toNanos() << Math.min(before, DOUBLINGS_MAX);
    }
  }

  private final Map<Integer, Failed> failures = new ConcurrentHashMap<>();

  void add(int shard, String source, String reason, long nanos) {
    failures.compute(
        shard,
        (key, earlier) -> {
          int before =
              earlier == null || !earlier.source().equals(source) ? 0 : earlier.before() + 1;
          return new Failed(source, reason, nanos, before);
        });
  }

  void clear(int shard) {
    failures.remove(shard);
  }

  /** Returns true during the backoff for a failed source. A new leader is tried immediately. */
  boolean isBackingOff(int shard, String source, long nanos) {
    Failed last = failures.get(shard);
    return last != null && last.source().equals(source) && nanos - last.nanos() < last.pauseNanos();
  }

  /** Returns why the shard's last transfer failed, or an empty string if it did not fail. */
  String reason(int shard) {
    Failed last = failures.get(shard);
    return last == null ? "" : last.reason();
  }
}
