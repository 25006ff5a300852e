package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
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
 * Compares this node's replicas with every other node's: after that node came into reach, and again
 * at every interval. Of two nodes the one with the lower id does it for both. A slice that cannot
 * be compared ends the turn of that node; the next turn goes on behind it, and it is tried again
 * later.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Convergence implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Convergence.class);
  private static final long ROUND_MILLIS = 500;

  /** Refusals by a node that knows another placement of the slice. */
  private static final Set<Failure> MOVED = Set.of(Failure.EPOCH_STALE, Failure.NOT_A_REPLICA);

  private final Replica here;
  private final Function<String, Optional<Replica>> replicas;
  private final Function<String, List<Shared>> shared;
  private final Supplier<List<String>> others;
  private final Duration interval;
  private final Patience patience;
  private final SliceComparison.Pace pace;
  private final Ticker ticker;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicLong repaired = new AtomicLong();
  private final AtomicLong failed = new AtomicLong();
  // By node.
  private final Map<String, ComparisonPlan> plans = new ConcurrentHashMap<>();
  // Nodes that were warned of, and with which no comparison has succeeded since.
  private final Set<String> failing = new HashSet<>();

  /** A slice of a keyspace that this node and another one hold. */
  public record Shared(int keyspaceIncarnation, int slice) {}

  /**
   * Begins to look for nodes in reach.
   *
   * @param shared what another node holds too
   * @param others the nodes that this one compares itself with
   * @param patience for each question to another node
   * @param background may be blocked
   */
  public Convergence(
      Replica here,
      Function<String, Optional<Replica>> replicas,
      Function<String, List<Shared>> shared,
      Supplier<List<String>> others,
      Duration interval,
      Patience patience,
      SliceComparison.Pace pace,
      Ticker ticker,
      Executor background,
      ScheduledExecutorService timers) {
    this.here = here;
    this.replicas = replicas;
    this.shared = shared;
    this.others = others;
    this.interval = interval;
    this.patience = patience;
    this.pace = pace;
    this.ticker = ticker;
    this.background = background;
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND_MILLIS, ROUND_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Rows that comparisons have stored, here or there, since this node started. */
  public long repaired() {
    return repaired.get();
  }

  /** Comparisons of a slice that failed since this node started. */
  public long failed() {
    return failed.get();
  }

  /** How many slices are due to be compared, or have failed to, by node. */
  public Map<String, Long> slicesLeft() {
    return byNode(plan -> plan.left(ticker.nanos()));
  }

  /** Within how many seconds every shared slice was compared and repaired, by node. */
  public Map<String, Long> agreementAgeSeconds() {
    return byNode(plan -> TimeUnit.NANOSECONDS.toSeconds(plan.ageNanos(ticker.nanos())));
  }

  private Map<String, Long> byNode(ToLongFunction<ComparisonPlan> figure) {
    Map<String, Long> figures = new HashMap<>();
    for (String node : others.get()) {
      ComparisonPlan plan = plans.get(node);
      if (plan != null && !plan.isEmpty()) {
        figures.put(node, figure.applyAsLong(plan));
      }
    }
    return figures;
  }

  private void round() {
    if (busy.compareAndSet(false, true)) {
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

  private void compareIfDue(String node) {
    ComparisonPlan plan = plans.computeIfAbsent(node, unused -> new ComparisonPlan(interval));
    Optional<Replica> replica = replicas.apply(node).filter(Replica::isReachable);
    if (replica.isEmpty()) {
      plan.away();
    } else if (plan.isDue(ticker.nanos())) {
      long before = repaired.get();
      compare(node, replica.get(), plan);
      long rows = repaired.get() - before;
      if (rows > 0) {
        LOG.info(
            "{} rows differed between this node and {}; both have the later ones now", rows, node);
      }
    }
  }

  private void compare(String node, Replica there, ComparisonPlan plan) {
    SliceComparison comparison = SliceComparison.forRepair(here, there, patience, pace);
    for (Shared each : plan.due(shared.apply(node), ticker.nanos())) {
      try {
        repaired.addAndGet(comparison.compare(each.keyspaceIncarnation(), each.slice()));
        plan.compared(each, ticker.nanos());
        failing.remove(node);
        pace.afterPage();
      } catch (ReplicaLostException | RuntimeException e) {
        failed.incrementAndGet();
        boolean first = plan.failed(each, ticker.nanos()) == 1;
        if (first && !hasMoved(e) && there.isReachable() && failing.add(node)) {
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
   * Whether one of the two nodes has given the slice away, or has yet to hear that the slice has
   * taken a step of its move.
   */
  private static boolean hasMoved(Exception failure) {
    return failure instanceof ReplicaLostException lost
        && lost.refusal().map(CapstanException::failure).filter(MOVED::contains).isPresent();
  }

  private static void warn(Shared slice, String node, Exception failure) {
    if (failure instanceof ReplicaLostException lost && lost.refusal().isPresent()) {
      String refusal = lost.refusal().get().getMessage();
      LOG.warn("{} cannot be compared with that of {} now: {}", slice, node, refusal);
    } else {
      LOG.warn("{} could not be compared with that of {}; again later", slice, node, failure);
    }
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
