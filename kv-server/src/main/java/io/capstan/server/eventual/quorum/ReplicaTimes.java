package io.capstan.server.eventual.quorum;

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
  void note(String node, long sentNanos) {
    long now = ticker.nanos();
    long elapsedNanos = now - sentNanos;
    Longest previous = longest.get(node);
    if (previous == null || elapsedNanos > previous.nanos || isExpired(previous, now)) {
      longest.put(node, new Longest(elapsedNanos, now));
    }
  }

  private static boolean isExpired(Longest previous, long now) {
    return now - previous.atNanos > WINDOW.toNanos();
  }

  /** Returns the maximum response time of each recently contacted node. */
  public Map<String, Duration> longest() {
    long now = ticker.nanos();
    Map<String, Duration> recent = new TreeMap<>();
    longest.forEach(
        (node, each) -> {
          if (!isExpired(each, now)) {
            recent.put(node, Duration.ofNanos(each.nanos));
          }
        });
    return recent;
  }
}
