package io.capstan.server.coordinator.eventual;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Placements;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A sampler that measures the staleness of gets in EVENTUAL keyspaces by comparing their results
 * with all replicas. Thread-safe.
 *
 * <p>A get missed a write if a replica has a newer row that was written before the get began. If a
 * replica is unreachable, the sample is retried later rather than dropped, because gets during a
 * partition are the stalest. A sample is discarded if the row was overwritten after the get began.
 */
public final class StalenessChecks {
  private static final int WAITING_MAX = 1_000;
  private static final int BYTES_PER_INTERVAL = 64 << 10;
  private static final long COMPARED_WITHIN_NANOS = Duration.ofSeconds(1).toNanos();

  private final Placements placements;
  private final SliceQuorums quorum;
  private final ClockSkew skew;
  private final Ticker ticker;
  private final Executor workers;
  private final long intervalNanos;
  private final AtomicLong dueNanos;
  private volatile Listener listener = (keyspace, missedMillis) -> {};
  // Samples awaiting a retry, in retry order. Guarded by this.
  private Queue<Shown> waiting = new ArrayDeque<>();

  @FunctionalInterface
  public interface Listener {
    /** Reports the age of the latest write that a get missed, or 0 if it missed none. */
    void compared(String keyspace, long missedMillis);
  }

  /** A sampled get, with the stamp of its row (null if none) and the time at which it began. */
  record Shown(String keyspace, ReplicaKey key, @Nullable Stamp stamp, long atMillis) {}

  /**
   * Creates the sampler.
   *
   * @param workers the executor for comparisons, which may read from disk
   * @param perSecond the maximum number of gets sampled per second, or 0 to disable sampling
   */
  public StalenessChecks(
      Placements placements,
      SliceQuorums quorum,
      ClockSkew skew,
      Ticker ticker,
      Executor workers,
      int perSecond) {
    this.placements = placements;
    this.quorum = quorum;
    this.skew = skew;
    this.ticker = ticker;
    this.workers = workers;
    this.intervalNanos = perSecond == 0 ? 0 : Duration.ofSeconds(1).toNanos() / perSecond;
    this.dueNanos = new AtomicLong(ticker.nanos());
  }

  public void setListener(Listener newListener) {
    listener = newListener;
  }

  /** Returns the current time if the get that is starting should be sampled, or else empty. */
  OptionalLong begin() {
    if (intervalNanos == 0) {
      return OptionalLong.empty();
    }
    long now = ticker.nanos();
    long due = dueNanos.get();
    if (now - due < 0 || !dueNanos.compareAndSet(due, now + intervalNanos)) {
      return OptionalLong.empty();
    }
    return skew.trustedMillis();
  }

  /**
   * Schedules the comparison of a sampled get, and of one sample that awaits a retry.
   *
   * @param bytes the size of the value; a large value delays the next sample, because every replica
   *     sends it
   */
  void compare(Shown shown, int bytes) {
    long pause = intervalNanos * (bytes / BYTES_PER_INTERVAL);
    dueNanos.addAndGet(pause);
    workers.execute(() -> {
      Shown next = nextWaiting();
      compareNow(shown);
      if (next != null) {
        compareNow(next);
      }
    });
  }

  private void compareNow(Shown shown) {
    ClusterState state = placements.now();
    if (state.isDropped(shown.key().keyspaceIncarnation())) {
      return;
    }
    List<String> replicas = state.holdersOfSlice(shown.key().slice()).read();
    long deadline = ticker.nanos() + COMPARED_WITHIN_NANOS;
    Futures.onCompletion(
        quorum.read(
            shown.key(),
            QuorumRule.all(replicas),
            QuorumRule.majority(replicas),
            SessionFloor.NONE,
            deadline),
        (latest, failure) -> {
          if (failure == null) {
            report(shown, latest.row());
          } else {
            queueRetry(shown);
          }
        });
  }

  private void report(Shown shown, Optional<Row> latest) {
    Stamp stamp = latest.map(LastWriteWins::stamp).orElse(null);
    boolean sawDeletion = shown.stamp() == null && latest.map(Row::isDeleted).orElse(true);
    if (stamp == null || stamp.equals(shown.stamp()) || sawDeletion) {
      listener.compared(shown.keyspace(), 0);
      return;
    }
    long missedMillis = shown.atMillis() - stamp.time().millis();
    if (missedMillis > 0) {
      listener.compared(shown.keyspace(), missedMillis);
    }
  }

  private synchronized @Nullable Shown nextWaiting() {
    return waiting.poll();
  }

  /** Queues a retry. On overflow, drops every other sample, so the rest span the whole period. */
  private synchronized void queueRetry(Shown shown) {
    waiting.add(shown);
    if (waiting.size() > WAITING_MAX) {
      List<Shown> all = new ArrayList<>(waiting);
      waiting = new ArrayDeque<>();
      for (int i = 0; i < all.size(); i += 2) {
        waiting.add(all.get(i));
      }
    }
  }
}
