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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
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
  private static final int DISTANT_SLICES_AT_ONCE = 8;

  /** The errors returned by a node that has a different placement for the slice. */
  private static final Set<Failure> MOVED = Set.of(Failure.EPOCH_STALE, Failure.NOT_A_REPLICA);

  private final Replica local;
  private final Function<String, Optional<Replica>> replicas;
  private final Function<String, List<KeyspaceSlice>> shared;
  private final Supplier<List<String>> others;
  private final DistantPeers distant;
  private final Duration interval;
  private final PeerTimeout timeout;
  private final SliceComparison.Pace pace;
  private final Ticker ticker;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  // The regions with a running pass. The empty name stands for the near peers.
  private final Set<String> busy = ConcurrentHashMap.newKeySet();
  private final AtomicLong repaired = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  // Keyed by node id.
  private final Map<String, AntiEntropySchedule> schedules = new ConcurrentHashMap<>();
  // Nodes for which a warning was logged and no comparison has succeeded since.
  private final Set<String> failing = ConcurrentHashMap.newKeySet();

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
      DistantPeers distant,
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
    this.distant = distant;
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

  /**
   * Ensures that all slices are compared with the selected distant peers, in a pass that starts no
   * earlier than {@code age} ago. Returns true if that has happened for all that are reachable.
   */
  public boolean repairWithin(Duration age, Predicate<String> selected) {
    boolean done = true;
    for (String node : others.get()) {
      if (!distant.region(node).isEmpty() && selected.test(node)) {
        done &=
            schedule(node).requirePassSince(ticker.nanos() - age.toNanos())
                || replicas.apply(node).filter(Replica::isReachable).isEmpty();
      }
    }
    return done;
  }

  private AntiEntropySchedule schedule(String node) {
    return schedules.computeIfAbsent(node, unused -> new AntiEntropySchedule(interval));
  }

  /** Uses one thread per region, so that a slow or silent region delays no other. */
  private void round() {
    List<String> regions =
        others.get().stream().filter(this::needsAttention).map(distant::region).distinct().toList();
    for (String region : regions) {
      if (busy.add(region)) {
        (region.isEmpty() ? background : timeout.distant()).execute(() -> compareWith(region));
      }
    }
  }

  private void compareWith(String region) {
    try {
      others.get().stream()
          .filter(node -> distant.region(node).equals(region))
          .forEach(this::compareIfDue);
    } finally {
      busy.remove(region);
    }
  }

  private boolean needsAttention(String node) {
    AntiEntropySchedule schedule = schedules.get(node);
    return schedule == null
        || schedule.isDue(ticker.nanos())
        || replicas.apply(node).filter(Replica::isReachable).isEmpty();
  }

  private void compareIfDue(String node) {
    AntiEntropySchedule schedule = schedule(node);
    Optional<Replica> replica = replicas.apply(node).filter(Replica::isReachable);
    if (replica.isEmpty()) {
      schedule.markUnreachable();
    } else if (schedule.isDue(ticker.nanos())) {
      compare(node, replica.get(), schedule);
    }
  }

  private void compare(String node, Replica remote, AntiEntropySchedule schedule) {
    List<KeyspaceSlice> due =
        schedule.due(shared.apply(node), each -> distant.rank(node, each.slice()), ticker.nanos());
    try {
      new Pass(node, remote, schedule).run(due);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The comparison of the due slices with one peer, until one of them fails. */
  private final class Pass {
    private final String node;
    private final Replica remote;
    private final AntiEntropySchedule schedule;
    private final AtomicLong rows = new AtomicLong();
    private volatile boolean hasFailed;

    Pass(String node, Replica remote, AntiEntropySchedule schedule) {
      this.node = node;
      this.remote = remote;
      this.schedule = schedule;
    }

    void run(List<KeyspaceSlice> due) throws InterruptedException {
      if (remote.isDistant()) {
        for (int from = 0; from < due.size() && mayContinue(); from += EqualSlices.AT_ONCE) {
          compareTogether(due.subList(from, Math.min(due.size(), from + EqualSlices.AT_ONCE)));
        }
      } else {
        for (KeyspaceSlice slice : due) {
          if (!compare(slice, local, remote)) {
            break;
          }
        }
      }
      if (rows.get() > 0) {
        LOG.info(
            "Anti-entropy repaired {} rows that differed between this node and {}", rows, node);
      }
    }

    private boolean mayContinue() {
      return !hasFailed && !distant.receivesHints(node);
    }

    private void compareTogether(List<KeyspaceSlice> slices) throws InterruptedException {
      Set<KeyspaceSlice> equal =
          EqualSlices.among(slices, slice -> List.of(remote, local), timeout);
      equal.forEach(this::compared);
      Replica here = distant.withNeighbors(local);
      Replica there = distant.withNeighbors(node, remote);
      var unused =
          timeout.inParallel(
              slices.stream().filter(slice -> !equal.contains(slice)).toList(),
              DISTANT_SLICES_AT_ONCE,
              slice -> mayContinue() && compare(slice, here, there));
    }

    private boolean compare(KeyspaceSlice slice, Replica here, Replica there)
        throws InterruptedException {
      try {
        int copied =
            SliceComparison.forRepair(here, there, timeout, pace)
                .compare(slice.keyspaceIncarnation(), slice.slice());
        rows.addAndGet(copied);
        repaired.addAndGet(copied);
        compared(slice);
        pace.afterPage();
        return true;
      } catch (ReplicaLostException | RuntimeException e) {
        hasFailed = true;
        failed.incrementAndGet();
        boolean first = schedule.failed(slice, ticker.nanos()) == 1;
        if (first && !hasMoved(e) && remote.isReachable() && failing.add(node)) {
          warn(slice, node, e);
        }
        return false;
      }
    }

    private void compared(KeyspaceSlice slice) {
      schedule.compared(slice, ticker.nanos());
      failing.remove(node);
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
