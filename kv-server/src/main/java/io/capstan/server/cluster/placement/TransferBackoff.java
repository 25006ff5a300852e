package io.capstan.server.cluster.placement;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Exponential backoff for the nodes that failed to take over a leadership, because each attempt
 * pauses a shard's writes. Not thread-safe.
 */
final class TransferBackoff {
  private static final long FIRST_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(5);

  private record Pause(long startNanos, long nanos) {}

  private final Map<String, Pause> pauses = new HashMap<>();

  boolean allows(String node, long now) {
    Pause pause = pauses.get(node);
    return pause == null || now - pause.startNanos() >= pause.nanos();
  }

  void failed(String node, long now) {
    Pause last = pauses.get(node);
    pauses.put(
        node,
        new Pause(now, last == null ? FIRST_NANOS : Math.min(2 * last.nanos(), LONGEST_NANOS)));
  }

  void succeeded(String node) {
    pauses.remove(node);
  }
}
