package io.capstan.server.eventual.slice;

import io.capstan.error.CapstanException;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The periodic task that runs this node's part of tombstone GC ({@link TombstoneGc}). It removes
 * deleted and expired rows of EVENTUAL keyspaces. Thread-safe.
 */
public final class TombstoneGcTask implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TombstoneGcTask.class);

  /** One thread sweeps, and another runs rounds, so that a long round delays no expiry. */
  public static final int THREADS = 2;

  private static final Duration INTERVAL_MAX = Duration.ofSeconds(20);
  private static final double WARNING_SECONDS = Duration.ofHours(1).toSeconds();

  private final ClosedStamps closed;
  private final Purge purge;
  private final TombstoneGc rounds;
  private final LongSupplier youngestMillis;
  private final Supplier<Optional<List<Held>>> held;
  private final Executor blocking;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicBoolean isInRound = new AtomicBoolean();
  private final ScheduledFuture<?> runs;
  private final boolean enabled;
  private volatile double delaySeconds;
  // Confined to the thread that runs a round.
  private double warnAtSeconds = WARNING_SECONDS;

  /**
   * Schedules the task.
   *
   * @param youngestMillis supplies the time up to which rows are eligible for GC; throws if this
   *     node's clock is skewed
   * @param after minimum retention of tombstones; zero retains them indefinitely, unless another
   *     node leads the metadata group and initiates GC
   * @param held supplies the slices that this node holds, or empty if they are not known yet
   * @param blocking an executor with {@link #THREADS} dedicated threads
   */
  public TombstoneGcTask(
      ClosedStamps closed,
      Purge purge,
      TombstoneGc rounds,
      LongSupplier youngestMillis,
      Duration after,
      Supplier<Optional<List<Held>>> held,
      Executor blocking,
      ScheduledExecutorService timers) {
    this.closed = closed;
    this.purge = purge;
    this.rounds = rounds;
    this.youngestMillis = youngestMillis;
    this.held = held;
    this.blocking = blocking;
    enabled = !after.isZero();
    long interval =
        enabled ? Math.min(after.toMillis(), INTERVAL_MAX.toMillis()) : INTERVAL_MAX.toMillis();
    runs =
        timers.scheduleWithFixedDelay(
            () -> {
              if (busy.compareAndSet(false, true)) {
                blocking.execute(this::run);
              }
            },
            interval,
            interval,
            TimeUnit.MILLISECONDS);
  }

  private void run() {
    try {
      rounds.abandonOverdue();
      // Apply GC decisions regardless of the local configuration, or this replica would diverge.
      purge.run(held.get().orElse(List.of()).stream().map(Held::slice).toList());
      double delay = readDelaySeconds(); // Also reads the clock, which SteadyClock relies on.
      if (enabled) {
        delaySeconds = delay;
        if (isInRound.compareAndSet(false, true)) {
          blocking.execute(this::runRound);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } finally {
      busy.set(false);
    }
  }

  private void runRound() {
    try {
      rounds.run();
      warnOfDelay(delaySeconds);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } finally {
      isInRound.set(false);
    }
  }

  /** Warns of delayed GC at most once an hour, on the node that initiates the rounds. */
  private void warnOfDelay(double seconds) {
    if (seconds < WARNING_SECONDS) {
      warnAtSeconds = WARNING_SECONDS;
    } else if (seconds >= warnAtSeconds && !rounds.obstacle().isEmpty()) {
      LOG.warn(
          "Tombstone GC in EVENTUAL keyspaces is {} h overdue: {}. It resumes once all nodes are up"
              + " and have the same rows",
          Math.round(seconds / WARNING_SECONDS),
          rounds.obstacle());
      warnAtSeconds = seconds + WARNING_SECONDS;
    }
  }

  /** Records the cluster's GC decisions. Writes a small file if they have changed. */
  public void follow(ClusterState state) {
    try {
      recordDecisions(state);
      for (int keyspace : closed.known()) {
        if (state.isDropped(keyspace)) {
          closed.forget(keyspace);
        }
      }
    } catch (IOException e) {
      LOG.warn("Cannot record a GC decision; tombstone GC is delayed", e);
    }
  }

  private void recordDecisions(ClusterState state) throws IOException {
    for (Keyspace keyspace : state.metadata().getKeyspacesList()) {
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        int incarnation = keyspace.getIncarnation();
        closed.decided(
            incarnation, state.purgeHorizon(incarnation), state.abandonedMillis(incarnation));
      }
    }
  }

  /**
   * Records the cluster's GC decisions after this node has received slices. Before it counts as
   * their replica, the node must reject rows that the source replicas have already purged.
   */
  public void recordBeforeServing(ClusterState state) {
    try {
      recordDecisions(state);
    } catch (IOException e) {
      throw new UncheckedIOException("eventual.purges cannot be written", e);
    }
  }

  public void watch(Metrics metrics) {
    metrics.watch(Metric.EVENTUAL_DELETED_ROWS, purge::deletedRows);
    metrics.count(Metric.EVENTUAL_PURGED_ROWS, purge::removedRows);
    metrics.watch(Metric.EVENTUAL_PURGE_DELAY, () -> delaySeconds);
    metrics.count(Metric.EVENTUAL_OLD_ROWS_REFUSED, closed::refused);
    metrics.count(Metric.EVENTUAL_FOLD_FAILURES, purge::failedFolds);
  }

  /** Returns how long the oldest removable row has been eligible for GC, in seconds. */
  private double readDelaySeconds() {
    long from =
        purge.removableFromMillis().values().stream().min(Long::compare).orElse(Long.MAX_VALUE);
    try {
      return Math.max(0, youngestMillis.getAsLong() - from) / 1000.0;
    } catch (CapstanException e) {
      // The clock is skewed, which a separate metric reports, or was recently adjusted.
      return delaySeconds;
    }
  }

  @Override
  public void close() {
    runs.cancel(false);
  }
}
