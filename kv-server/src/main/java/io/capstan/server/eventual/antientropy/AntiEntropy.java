package io.capstan.server.eventual.antientropy;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The anti-entropy service. It compares this node's replicas with each peer's when the peer becomes
 * reachable and at a fixed interval. In each pair of nodes, the one with the lower id repairs both.
 *
 * <p>A failed slice ends the current pass for that peer. The next pass continues with the remaining
 * slices, and the failed one is retried later. Thread-safe.
 */
public final class AntiEntropy implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AntiEntropy.class);
  private static final long ROUND_MILLIS = 500;

  /** The errors returned by a node that has a different placement for the slice. */
  private static final Set<Failure> MOVED = Set.of(Failure.EPOCH_STALE, Failure.NOT_A_REPLICA);

  private final Replica local;
  private final Function<String, Optional<Replica>> replicas;
  private final Function<String, List<KeyspaceSlice>> shared;
  private final Supplier<List<String>> others;
  private final Duration interval;
  private final PeerTimeout timeout;
  private final SliceComparison.Pace pace;
  private final Ticker ticker;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicLong repaired = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  // Keyed by node id.
  private final Map<String, AntiEntropySchedule> schedules = new ConcurrentHashMap<>();
  // Nodes for which a warning was logged and no comparison has succeeded since.
  private final Set<String> failing = new HashSet<>();

  /**
   * Creates and starts the service.
   *
   * @param shared returns the slices shared with a node
   * @param others supplies the nodes with which this node initiates anti-entropy
   * @param timeout the timeout of each request to a peer
   * @param background runs blocking work
   */
  public AntiEntropy(
      Replica local,
      Function<String, Optional<Replica>> replicas,
      Function<String, List<KeyspaceSlice>> shared,
      Supplier<List<String>> others,
      Duration interval,
      PeerTimeout timeout,
      SliceComparison.Pace pace,
      Ticker ticker,
      Executor background,
      ScheduledExecutorService timers) {
    this.local = local;
    this.replicas = replicas;
    this.shared = shared;
    this.others = others;
    this.interval = interval;
    this.timeout = timeout;
    this.pace = pace;
    this.ticker = ticker;
    this.background = background;
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND_MILLIS, ROUND_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the number of rows repaired on either side since this node started. */
  public long repaired() {
    return repaired.get();
  }

  /** Returns the number of failed slice comparisons since this node started. */
  public long failed() {
    return failed.get();
  }

  /** Returns, for each peer, the number of slices that are due or have failed. */
  public Map<String, Long> slicesLeft() {
    return byNode(schedule -> schedule.left(ticker.nanos()));
  }

  /** Returns, for each peer, the longest that a shared slice has gone without a successful pass. */
  public Map<String, Long> agreementAgeSeconds() {
    return byNode(schedule -> TimeUnit.NANOSECONDS.toSeconds(schedule.ageNanos(ticker.nanos())));
  }

  private Map<String, Long> byNode(ToLongFunction<AntiEntropySchedule> metric) {
    Map<String, Long> values = new HashMap<>();
    for (String node : others.get()) {
      AntiEntropySchedule schedule = schedules.get(node);
      if (schedule != null && !schedule.isEmpty()) {
        values.put(node, metric.applyAsLong(schedule));
      }
    }
    return values;
  }

  private void round() {
    if (others.get().stream().anyMatch(this::needsAttention) && busy.compareAndSet(false, true)) {
      background.execute(
          () -> {
            try {
              others.get().forEach(this::compareIfDue);
            } finally {
              busy.set(false);
            }
          });
    }
  }

  private boolean needsAttention(String node) {
    AntiEntropySchedule schedule = schedules.get(node);
    return schedule == null
        || schedule.isDue(ticker.nanos())
        || replicas.apply(node).filter(Replica::isReachable).isEmpty();
  }

  private void compareIfDue(String node) {
    AntiEntropySchedule schedule =
        schedules.computeIfAbsent(node, unused -> new AntiEntropySchedule(interval));
    Optional<Replica> replica = replicas.apply(node).filter(Replica::isReachable);
    if (replica.isEmpty()) {
      schedule.markUnreachable();
    } else if (schedule.isDue(ticker.nanos())) {
      long before = repaired.get();
      compare(node, replica.get(), schedule);
      long rows = repaired.get() - before;
      if (rows > 0) {
        LOG.info(
            "Anti-entropy repaired {} rows that differed between this node and {}", rows, node);
      }
    }
  }

  private void compare(String node, Replica remote, AntiEntropySchedule schedule) {
    SliceComparison comparison = SliceComparison.forRepair(local, remote, timeout, pace);
    for (KeyspaceSlice each : schedule.due(shared.apply(node), ticker.nanos())) {
      try {
        repaired.addAndGet(comparison.compare(each.keyspaceIncarnation(), each.slice()));
        schedule.compared(each, ticker.nanos());
        failing.remove(node);
        pace.afterPage();
      } catch (ReplicaLostException | RuntimeException e) {
        failed.incrementAndGet();
        boolean first = schedule.failed(each, ticker.nanos()) == 1;
        if (first && !hasMoved(e) && remote.isReachable() && failing.add(node)) {
          warn(each, node, e);
        }
        return;
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }

  /**
   * Returns true if a node no longer holds the slice, or has yet to learn of a step in its move.
   */
  private static boolean hasMoved(Exception failure) {
    return failure instanceof ReplicaLostException lost
        && lost.refusal().map(CapstanException::failure).filter(MOVED::contains).isPresent();
  }

  private static void warn(KeyspaceSlice slice, String node, Exception failure) {
    if (failure instanceof ReplicaLostException lost && lost.refusal().isPresent()) {
      String refusal = lost.refusal().get().getMessage();
      LOG.warn("Cannot compare {} with node {} now: {}", slice, node, refusal);
    } else {
      LOG.warn("Failed to compare {} with node {}; will retry", slice, node, failure);
    }
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
