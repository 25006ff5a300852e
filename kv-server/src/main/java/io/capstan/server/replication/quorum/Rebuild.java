package io.capstan.server.replication.quorum;

import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.Convergence.Shared;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings back the rows that this node has lost, and then lets it count again: every slice is merged
 * with so many other replicas that one of them has each write that this one answered for
 * (protocols.md Q5). It begins once nothing is under way any more that the node may have answered
 * for before the loss.
 *
 * <p>Merging adds what one side lacks, on both sides, so that a loss takes no row from anybody.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Rebuild implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Rebuild.class);
  private static final long ROUND_MILLIS = 500;
  private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(30).toNanos();

  /** Each waits for other nodes most of the time, and may hold two pages of rows. */
  private static final int SLICES_AT_ONCE = 4;

  /** How many threads it can use: one waits for the others. */
  public static final int THREADS = 1 + SLICES_AT_ONCE;

  private final Completeness completeness;
  private final Replica here;
  private final Function<String, Optional<Replica>> replicas;
  private final Supplier<Optional<List<Held>>> held;
  private final Patience patience;
  private final SliceComparison.Pace pace;
  private final Ticker ticker;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  // Each set is confined to whoever merges that slice, the map to the thread that waits for all.
  private final Map<Shared, Set<String>> merged = new HashMap<>();
  private final Map<Pair, String> obstacles = Collections.synchronizedMap(new LinkedHashMap<>());
  private final AtomicLong rows = new AtomicLong();
  // The loss that all this is about. Guarded by busy.
  private Optional<Completeness.Loss> loss;
  private long pauseNanos;
  private volatile long dueNanos;
  private volatile @Nullable String obstacle;

  /**
   * A slice of a keyspace that this node holds.
   *
   * @param others the other nodes that hold it
   * @param needed how many of them it must be merged with; more than there are when none can tell
   *     what was lost
   */
  public record Held(Shared slice, List<String> others, int needed) {}

  /** What is merged at a time. */
  private record Pair(Shared slice, String node) {}

  /**
   * Begins to look for nodes in reach.
   *
   * @param held all slices that this node holds; empty: it does not know yet
   * @param patience for each question to another node, and no write takes longer
   * @param background may be blocked; {@link #THREADS} is all that it needs, and two the least
   */
  public Rebuild(
      Completeness completeness,
      Replica here,
      Function<String, Optional<Replica>> replicas,
      Supplier<Optional<List<Held>>> held,
      Patience patience,
      SliceComparison.Pace pace,
      Ticker ticker,
      Executor background,
      ScheduledExecutorService timers) {
    this.completeness = completeness;
    this.here = here;
    this.replicas = replicas;
    this.held = held;
    this.patience = patience;
    this.pace = pace;
    this.ticker = ticker;
    this.loss = completeness.loss();
    this.dueNanos = ticker.nanos() + patience.limit().toNanos();
    this.background = background;
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND_MILLIS, ROUND_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void round() {
    boolean due = completeness.loss().isPresent() && ticker.nanos() - dueNanos >= 0;
    if (due && busy.compareAndSet(false, true)) {
      background.execute(
          () -> {
            try {
              Optional<List<Held>> slices = held.get();
              if (!loss.equals(completeness.loss())) {
                beginAnew();
              } else if (loss.isPresent() && slices.isPresent()) {
                merge(slices.get());
              }
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            } catch (IOException | RuntimeException e) {
              LOG.warn("the rows that this node has lost are looked for again soon", e);
            } finally {
              busy.set(false);
            }
          });
    }
  }

  /** For a loss while the node runs: what was merged before it counts for nothing. */
  private void beginAnew() {
    loss = completeness.loss();
    merged.clear();
    rows.set(0);
    dueNanos = ticker.nanos() + patience.limit().toNanos();
  }

  private void merge(List<Held> slices) throws InterruptedException, IOException {
    Set<String> silent = ConcurrentHashMap.newKeySet();
    long before = count();
    List<CompletableFuture<Boolean>> each = new ArrayList<>();
    for (Held slice : slices) {
      Set<String> with = merged.computeIfAbsent(slice.slice(), unused -> new HashSet<>());
      each.add(CompletableFuture.supplyAsync(() -> merge(slice, with, silent), background));
    }
    boolean whole = true;
    for (CompletableFuture<Boolean> slice : each) {
      whole &= result(slice);
    }
    if (whole && completeness.regained(loss.orElseThrow())) {
      obstacles.clear();
      LOG.info("This node has merged {} rows with the others, and counts again", rows);
    }
    synchronized (obstacles) {
      obstacle = obstacles.values().stream().findFirst().orElse(null);
    }
    // A slice that cannot be merged, for a damaged row, is not to be read over and over.
    pauseNanos = count() > before ? 0 : Math.min(PAUSE_NANOS_MAX, 2 * pauseNanos + 500_000_000);
    dueNanos = ticker.nanos() + pauseNanos;
  }

  private boolean result(CompletableFuture<Boolean> task) throws InterruptedException {
    try {
      return patience.awaitEnd(task);
    } catch (ExecutionException e) {
      LOG.warn("A slice could not be merged; again soon", e.getCause());
      return false;
    }
  }

  /** Whether the slice has been merged with as many others as it must be, {@code with} these. */
  private boolean merge(Held slice, Set<String> with, Set<String> silent) {
    try {
      for (String node : slice.others()) {
        if (!with.contains(node) && !silent.contains(node) && merge(slice.slice(), node, silent)) {
          with.add(node);
        }
      }
      return with.size() >= slice.needed();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node stops
      return false;
    }
  }

  private long count() {
    return merged.values().stream().mapToInt(Set::size).sum();
  }

  /**
   * Merges a slice with a node, if it answers.
   *
   * @param silent takes the node when it is not worth asking for other slices now
   */
  private boolean merge(Shared slice, String node, Set<String> silent) throws InterruptedException {
    Optional<Replica> there = replicas.apply(node).filter(Replica::isReachable);
    if (there.isEmpty()) {
      silent.add(node);
      return false;
    }
    try {
      rows.addAndGet(
          SliceComparison.forHere(here, there.get(), patience, pace)
              .compare(slice.keyspaceIncarnation(), slice.slice()));
      obstacles.remove(new Pair(slice, node));
      pace.afterPage();
      return true;
    } catch (ReplicaLostException e) {
      if (e.getCause() instanceof TimeoutException || refusesAll(e)) {
        silent.add(node);
      }
      note(new Pair(slice, node), e);
      return false;
    }
  }

  /** Whether the other node has lost rows too. */
  private static boolean refusesAll(ReplicaLostException failure) {
    return failure
        .refusal()
        .filter(refusal -> refusal.failure() == Failure.NOT_CAUGHT_UP)
        .isPresent();
  }

  private void note(Pair pair, ReplicaLostException failure) {
    String why =
        "slice %d of keyspace incarnation %s cannot be merged with %s: %s"
            .formatted(
                pair.slice.slice(),
                Integer.toUnsignedString(pair.slice.keyspaceIncarnation()),
                pair.node,
                failure.reason());
    if (obstacles.put(pair, why) == null) {
      LOG.warn(
          "This node counts in no quorum yet: {}. It tries again; if that does not end, see to the"
              + " disk and the log of {}, or accept the loss as /ready says",
          why,
          pair.node);
    }
  }

  /** What keeps the node from counting again, as far as another one has said; empty: nothing. */
  public Optional<String> obstacle() {
    return Optional.ofNullable(obstacle);
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
