package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The reads that wait for a round of messages, which must begin after they arrived.
 *
 * <p>On a fast network, CPU is the limit, so one round is in flight at a time and batches grow with
 * the load. Over distance, rounds overlap, and a read waits for a small part of a round trip at
 * most. Thread-safe; never blocks.
 */
final class RoundQueue<R> {
  private static final int ROUNDS_PER_ROUND_TRIP = 32;
  static final int ROUNDS_MAX = 4 * ROUNDS_PER_ROUND_TRIP;
  private static final long INTERVAL_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(2);

  private final ShardSettings settings;
  private final Ticker ticker;
  private final LongSupplier roundTripNanos;
  private final Consumer<List<R>> round;
  private final Runnable start = this::startIfDue;
  private final Alarm interval;

  // Guarded by this.
  private final QueueLimit limit;
  private List<R> waiting = new ArrayList<>();
  private int inFlight;
  private long startedNanos;

  /** Creates a queue. {@code round} must not block or throw, and must lead to {@link #finished}. */
  RoundQueue(
      ShardSettings settings,
      ReplicaRuntime runtime,
      LongSupplier roundTripNanos,
      Consumer<List<R>> round) {
    this.settings = settings;
    this.limit = new QueueLimit(settings.readsMax());
    this.ticker = runtime.ticker();
    this.roundTripNanos = roundTripNanos;
    this.round = round;
    this.interval = runtime.scheduler().alarms().create(start);
  }

  /** Queues a read of a keyspace, or returns false if the queue is {@link #full}. */
  boolean offer(R read, int keyspace) {
    boolean first;
    synchronized (this) {
      if (!limit.tryAdd(keyspace, 1, 0)) {
        return false;
      }
      first = waiting.isEmpty();
      waiting.add(read);
    }
    if (first) {
      Flushes.soon(start);
    }
    return true;
  }

  CapstanException full() {
    return CapstanException.of(
            Failure.OVERLOADED,
            settings.readsMax() + " reads are already waiting for this shard (limit-shard-reads)")
        .withRetryAfterMillis(settings.retryAfterMillis());
  }

  /** Records the end of a round, and may start the next one on this thread. */
  void finished() {
    synchronized (this) {
      inFlight--;
    }
    startIfDue();
  }

  private void startIfDue() {
    List<R> reads;
    synchronized (this) {
      if (waiting.isEmpty() || (inFlight > 0 && postpone())) {
        return;
      }
      reads = waiting;
      waiting = new ArrayList<>();
      limit.clear();
      inFlight++;
      startedNanos = ticker.nanos();
    }
    round.accept(reads);
  }

  /** Returns true if the next round must wait for another one, or for the alarm that this sets. */
  private boolean postpone() {
    long roundTrip = roundTripNanos.getAsLong();
    if (!PipelinePolicy.isDistant(roundTrip) || inFlight >= ROUNDS_MAX) {
      return true;
    }
    long due = startedNanos + Math.max(INTERVAL_NANOS_MIN, roundTrip / ROUNDS_PER_ROUND_TRIP);
    if (due - ticker.nanos() <= 0) {
      return false;
    }
    interval.setNoLaterThan(due);
    return true;
  }
}
