package io.capstan.server.replication.quorum;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** The recent maximum response time of each replica, which identifies slow nodes. Thread-safe. */
public final class ReplicaTimes {
  /** The age at which a measurement expires. */
  public static final Duration WINDOW = Duration.ofSeconds(10);

  private final Ticker ticker;
  private final Map<String, Longest> longest = new ConcurrentHashMap<>();

  private record Longest(long nanos, long atNanos) {}

  public ReplicaTimes(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Records the duration of a completed or failed request. */
  void note(String node, long askedNanos) {
    long now = ticker.nanos();
    long took = now - askedNanos;
    Longest known = longest.get(node);
    if (known == null || took > known.nanos || isOld(known, now)) {
      longest.put(node, new Longest(took, now));
    }
  }

  private static boolean isOld(Longest known, long now) {
    return now - known.atNanos > WINDOW.toNanos();
  }

  /** Returns the maximum response time of each recently contacted node. */
  public Map<String, Duration> longest() {
    long now = ticker.nanos();
    Map<String, Duration> lately = new TreeMap<>();
    longest.forEach(
        (node, each) -> {
          if (!isOld(each, now)) {
            lately.put(node, Duration.ofNanos(each.nanos));
          }
        });
    return lately;
  }
}
