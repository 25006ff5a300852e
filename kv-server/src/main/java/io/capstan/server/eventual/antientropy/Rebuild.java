package io.capstan.server.eventual.antientropy;

import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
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
 * The recovery of rows that this node has lost, after which it counts toward quorums again
 * (repair.md Q5). Each slice is merged with enough other replicas that one of them has every write
 * that this node acknowledged. A {@link BulkCopy} starts at once, but the merges start only after
 * all requests from before the loss have ended.
 *
 * <p>Merging adds missing rows on both sides, so the loss does not spread to other replicas.
 * Thread-safe.
 */
public final class Rebuild implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Rebuild.class);
  private static final long ROUND_MILLIS = 500;
  private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(30).toNanos();

  /**
   * The number of concurrent merges. Each mostly waits for peers, and may hold two pages of rows.
   */
  private static final int SLICES_AT_ONCE = 4;

  /** The number of threads that a rebuild can use, including one that waits for the others. */
  public static final int THREADS = 1 + SLICES_AT_ONCE;

  private final Completeness completeness;
  private final Replica local;
  private final Function<String, Optional<Replica>> replicas;
  private final Supplier<Optional<List<Held>>> held;
  private final BulkCopy bulk;
  private final LongOperations operations;
  private final PeerTimeout timeout;
  private final SliceComparison.Pace pace;
  private final Ticker ticker;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  // Each set is confined to the thread merging its slice, and the map to the coordinating thread.
  private final Map<KeyspaceSlice, Set<String>> merged = new HashMap<>();
  private final Map<Pair, String> obstacles = Collections.synchronizedMap(new LinkedHashMap<>());
  private final AtomicLong rows = new AtomicLong();
  // The loss being rebuilt. Written only while busy.
  private volatile Optional<Completeness.Loss> loss;
  private long mergeFromNanos;
  private long pauseNanos;
  private volatile long dueNanos;
  private volatile @Nullable String obstacle;

  /**
   * A slice of a keyspace that this node holds.
   *
   * @param sources the other nodes that hold it, and which of them it must be merged with;
   *     unattainable if the loss cannot be recovered
   */
  public record Held(KeyspaceSlice slice, QuorumRule sources) {
    public List<String> others() {
      return sources.replicas();
    }
  }

  private record Pair(KeyspaceSlice slice, String node) {}

  /**
   * Creates and starts the rebuild service.
   *
   * @param held supplies all slices that this node holds, or empty if not yet known
   * @param timeout the timeout of each request to a peer, which must also bound the duration of any
   *     write
   * @param background runs blocking work; needs at least two threads and uses at most {@link
   *     #THREADS}
   */
  public Rebuild(
      Completeness completeness,
      Replica local,
      Function<String, Optional<Replica>> replicas,
      Supplier<Optional<List<Held>>> held,
      BulkCopy bulk,
      LongOperations operations,
      PeerTimeout timeout,
      SliceComparison.Pace pace,
      Ticker ticker,
      Executor background,
      ScheduledExecutorService timers) {
    this.completeness = completeness;
    this.local = local;
    this.replicas = replicas;
    this.held = held;
    this.bulk = bulk;
    this.operations = operations;
    this.timeout = timeout;
    this.pace = pace;
    this.ticker = ticker;
    this.loss = completeness.loss();
    this.dueNanos = ticker.nanos();
    this.mergeFromNanos = dueNanos + timeout.limit().toNanos();
    this.background = background;
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND_MILLIS, ROUND_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void round() {
    bulk.mergeAbandoned();
    Optional<Completeness.Loss> current = completeness.loss();
    boolean due = current.isPresent() && (!current.equals(loss) || ticker.nanos() - dueNanos >= 0);
    if (due && busy.compareAndSet(false, true)) {
      background.execute(() -> {
        try {
          Optional<List<Held>> slices = held.get();
          if (!loss.equals(completeness.loss())) {
            restart();
          } else if (loss.isPresent() && slices.isPresent()) {
            copyAndMerge(slices.get());
          }
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        } catch (IOException | RuntimeException e) {
          LOG.warn("Failed to rebuild the lost rows; will retry", e);
        } finally {
          busy.set(false);
        }
      });
    }
  }

  /** Restarts the rebuild after a new loss, which invalidates all earlier progress. */
  private void restart() {
    loss = completeness.loss();
    merged.clear();
    rows.set(0);
    pauseNanos = 0;
    dueNanos = ticker.nanos();
    mergeFromNanos = dueNanos + timeout.limit().toNanos();
  }

  private void copyAndMerge(List<Held> slices) throws InterruptedException, IOException {
    Set<KeyspaceSlice> postponed =
        bulk.copy(
                slices.stream()
                    .map(each -> new BulkCopy.Wanted(each.slice(), each.others()))
                    .toList())
            .postponed();
    // The placement may have changed during a long copy.
    if (ticker.nanos() - mergeFromNanos >= 0) {
      List<Held> current = held.get().orElse(slices);
      try (Progress progress =
          operations.begin("rebuild", "comparison of EVENTUAL rows", Unit.SLICES, current.size())) {
        merge(current, postponed, progress);
      }
    }
  }

  private void merge(List<Held> slices, Set<KeyspaceSlice> postponed, Progress progress)
      throws InterruptedException, IOException {
    Set<String> skippedPeers = ConcurrentHashMap.newKeySet();
    long before = count();
    addEqualPeers(slices.stream().filter(each -> !postponed.contains(each.slice())).toList());
    List<CompletableFuture<Boolean>> merges = new ArrayList<>();
    for (Held slice : slices) {
      Set<String> mergedPeers = merged.computeIfAbsent(slice.slice(), unused -> new HashSet<>());
      merges.add(
          CompletableFuture.supplyAsync(
              () -> !postponed.contains(slice.slice()) && merge(slice, mergedPeers, skippedPeers),
              background));
    }
    boolean complete = true;
    for (CompletableFuture<Boolean> slice : merges) {
      boolean isMerged = result(slice);
      progress.advance(isMerged ? 1 : 0);
      complete &= isMerged;
    }
    if (complete && completeness.clearLoss(loss.orElseThrow())) {
      obstacles.clear();
      LOG.info(
          "Rebuild complete after merging {} rows; this node counts toward quorums again", rows);
    }
    synchronized (obstacles) {
      obstacle = obstacles.values().stream().findFirst().orElse(null);
    }
    // Back off without progress, so that a slice with a corrupt row is not rescanned constantly.
    pauseNanos = count() > before ? 0 : Math.min(PAUSE_NANOS_MAX, 2 * pauseNanos + 500_000_000);
    dueNanos = ticker.nanos() + pauseNanos;
  }

  /** Counts the peers with the same rows as merged, which saves a round trip for each slice. */
  private void addEqualPeers(List<Held> slices) throws InterruptedException {
    List<EqualSources.Query> queries = new ArrayList<>();
    for (Held each : slices) {
      Set<String> done = merged.getOrDefault(each.slice(), Set.of());
      List<String> left = each.others().stream().filter(node -> !done.contains(node)).toList();
      queries.add(new EqualSources.Query(each.slice(), local, left));
    }
    Map<KeyspaceSlice, Set<String>> equal = new EqualSources(replicas, timeout).find(queries);
    for (Held each : slices) {
      Set<String> peers = equal.getOrDefault(each.slice(), Set.of());
      if (!peers.isEmpty() && mergeDeferred(each.slice())) {
        merged.computeIfAbsent(each.slice(), unused -> new HashSet<>()).addAll(peers);
        peers.forEach(node -> obstacles.remove(new Pair(each.slice(), node)));
      }
    }
  }

  private boolean mergeDeferred(KeyspaceSlice slice) throws InterruptedException {
    try {
      bulk.mergeDeferred(slice);
      return true;
    } catch (ReplicaLostException e) {
      return false; // The slice's own merge retries, and reports the failure.
    }
  }

  private boolean result(CompletableFuture<Boolean> task) throws InterruptedException {
    try {
      return timeout.awaitEnd(task);
    } catch (ExecutionException e) {
      LOG.warn("Failed to merge a slice; will retry", e.getCause());
      return false;
    }
  }

  /**
   * Merges a slice with peers not yet in {@code mergedPeers}. Returns true once there are enough.
   */
  private boolean merge(Held slice, Set<String> mergedPeers, Set<String> skippedPeers) {
    try {
      mergedPeers.addAll(
          new NearestFirst(replicas, timeout)
              .merge(
                  slice.others(),
                  node ->
                      mergedPeers.contains(node)
                          || (!skippedPeers.contains(node)
                              && merge(slice.slice(), node, skippedPeers))));
      return slice.sources().isMetBy(mergedPeers::contains);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node is shutting down
      return false;
    }
  }

  private long count() {
    return merged.values().stream().mapToInt(Set::size).sum();
  }

  /**
   * Merges a slice with one peer, and returns true on success.
   *
   * @param skippedPeers receives the peer if it should be skipped for the other slices in this pass
   */
  private boolean merge(KeyspaceSlice slice, String node, Set<String> skippedPeers)
      throws InterruptedException {
    Optional<Replica> remote = replicas.apply(node).filter(Replica::isReachable);
    if (remote.isEmpty()) {
      skippedPeers.add(node);
      return false;
    }
    try {
      bulk.mergeDeferred(slice);
      rows.addAndGet(
          SliceComparison.forRebuild(local, remote.get(), timeout, pace)
              .compare(slice.keyspaceIncarnation(), slice.slice()));
      obstacles.remove(new Pair(slice, node));
      pace.afterPage();
      return true;
    } catch (ReplicaLostException e) {
      if (e.getCause() instanceof TimeoutException || hasLostRows(e)) {
        skippedPeers.add(node);
      }
      recordObstacle(new Pair(slice, node), e);
      return false;
    }
  }

  /** Returns true if the peer has also lost rows. */
  private static boolean hasLostRows(ReplicaLostException failure) {
    return failure
        .refusal()
        .filter(refusal -> refusal.failure() == Failure.NOT_CAUGHT_UP)
        .isPresent();
  }

  private void recordObstacle(Pair pair, ReplicaLostException failure) {
    String why =
        "slice %d of keyspace incarnation %s cannot be merged with %s: %s"
            .formatted(
                pair.slice.slice(),
                Integer.toUnsignedString(pair.slice.keyspaceIncarnation()),
                pair.node,
                failure.reason());
    if (obstacles.put(pair, why) == null) {
      LOG.warn(
          "This node does not count toward quorums yet: {}. It will retry; if this persists, check"
              + " the disk and the log of {}, or accept the loss as described at /ready",
          why,
          pair.node);
    }
  }

  /** Returns a peer failure that is blocking the rebuild, if any. */
  public Optional<String> obstacle() {
    return Optional.ofNullable(obstacle);
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
