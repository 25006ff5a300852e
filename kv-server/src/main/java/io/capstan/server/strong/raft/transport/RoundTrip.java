package io.capstan.server.strong.raft.transport;

import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;

/**
 * The network's round-trip time on one connection: the minimum of the last few pings, which
 * excludes the delays of a busy CPU. Not thread-safe.
 */
final class RoundTrip {
  private static final int SAMPLES = 8;

  /** Fewer pings than this can all be slow by chance. */
  private static final int SAMPLES_MIN = 3;

  private final Deque<Long> samples = new ArrayDeque<>();
  private long nanos;

  void record(long sampleNanos) {
    if (samples.size() == SAMPLES) {
      samples.removeFirst();
    }
    samples.add(sampleNanos);
    nanos = samples.size() < SAMPLES_MIN ? 0 : Collections.min(samples);
  }

  /** Returns the estimate, or 0 if there is none yet. */
  long nanos() {
    return nanos;
  }
}
