package io.capstan.runtime;

import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The network distance to each peer, estimated as the shortest of its recent round trips, which
 * excludes queuing and pauses. It may affect timeouts and routing, but never safety. Thread-safe.
 */
public final class RoundTrips {
  private static final int SAMPLES = 8;

  /** The longest plausible round trip. Longer samples indicate a stall or a reconnection. */
  private static final long NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private final Map<String, Window> peers = new ConcurrentHashMap<>();
  private volatile long longestNanos;

  public void record(String peer, long nanos) {
    if (nanos <= NANOS_MAX) {
      peers.computeIfAbsent(peer, unused -> new Window(nanos)).add(nanos);
      updateLongest();
    }
  }

  private synchronized void updateLongest() {
    longestNanos = longestNanos(peers.keySet());
  }

  /** Returns the round trip to a peer, or 0 if it is unknown. */
  public long nanos(String peer) {
    Window window = peers.get(peer);
    return window == null ? 0 : window.shortest;
  }

  /** Returns the round trip to the most distant of some peers, or 0 if none is known. */
  public long longestNanos(Collection<String> among) {
    long longest = 0;
    for (String peer : among) {
      longest = Math.max(longest, nanos(peer));
    }
    return longest;
  }

  /** Returns the round trip to the most distant peer, or 0 if none is known. */
  public long longestNanos() {
    return longestNanos;
  }

  /** Extends a LAN timeout by a number of round trips to the most distant peer. */
  public Duration extend(Duration timeout, int count) {
    return timeout.plusNanos(count * longestNanos);
  }

  /** Discards the samples of all peers but the given ones. */
  public void retain(Collection<String> current) {
    peers.keySet().retainAll(current);
    updateLongest();
  }

  private static final class Window {
    private final long[] samples = new long[SAMPLES];
    private int next;
    volatile long shortest;

    Window(long first) {
      Arrays.fill(samples, first);
      shortest = first;
    }

    synchronized void add(long nanos) {
      samples[next] = nanos;
      next = (next + 1) % SAMPLES;
      shortest = Arrays.stream(samples).min().orElseThrow();
    }
  }
}
