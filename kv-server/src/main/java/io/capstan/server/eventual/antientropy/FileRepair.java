package io.capstan.server.eventual.antientropy;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.storage.Damage;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.KeyRange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Automatic repair of a corrupt store file (repair.md Q9). The key ranges of its corrupt blocks are
 * removed, and {@link Rebuild} restores their rows from other replicas.
 *
 * <p>The node does not count toward quorums in the meantime, so the repair starts only if all other
 * replicas of all its slices are readable. If two nodes start at the same time, at least one backs
 * off, because each rejects the other's checks before making its own, as in Dekker's algorithm.
 * Thread-safe.
 */
public final class FileRepair implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FileRepair.class);
  private static final Duration ROUND = Duration.ofSeconds(5);

  private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  /** Limits how often a repeatedly failing disk takes the node out of its quorums. */
  private static final Duration REPAIR_INTERVAL_MIN = Duration.ofHours(1);

  /** With fewer other replicas, there is no majority without this one. */
  private static final int OTHERS_MIN = 2;

  private final RowStore store;
  private final ReplicaWriter writer;
  private final Completeness completeness;
  private final Function<String, Optional<Replica>> replicas;
  private final Supplier<Optional<List<Held>>> held;
  private final LongSupplier spareBytes;
  private final PeerTimeout timeout;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicLong repairs = new AtomicLong();

  private volatile boolean inFlight;

  // Guarded by busy.
  private long dueNanos;
  private long restUntilNanos;
  private boolean treesInvalidated;
  private String lastLoggedObstacle = "";

  /**
   * Starts monitoring the store.
   *
   * @param held supplies all slices that this node holds, or empty if not yet known
   * @param spareBytes supplies the free disk space beyond the reserve
   * @param background runs blocking work
   */
  public FileRepair(
      RowStore store,
      ReplicaWriter writer,
      Completeness completeness,
      Function<String, Optional<Replica>> replicas,
      Supplier<Optional<List<Held>>> held,
      LongSupplier spareBytes,
      PeerTimeout timeout,
      Ticker ticker,
      RandomGenerator random,
      Executor background,
      ScheduledExecutorService timers) {
    this.store = store;
    this.writer = writer;
    this.completeness = completeness;
    this.replicas = replicas;
    this.held = held;
    this.spareBytes = spareBytes;
    this.timeout = timeout;
    this.ticker = ticker;
    this.random = random;
    this.background = background;
    this.dueNanos = ticker.nanos();
    this.restUntilNanos = dueNanos;
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND.toMillis(), ROUND.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Wraps the local replica to reject digest requests while a repair is starting or running. */
  public Replica guard(Replica local) {
    return new ForwardingReplica(local) {
      @Override
      public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> rows) {
        return local.storeAll(rows);
      }

      @Override
      public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
        return inFlight
            ? CompletableFuture.failedFuture(
                CapstanException.of(Failure.UNAVAILABLE, "this node is repairing a corrupt file"))
            : super.sum(keyspaceIncarnation, slice);
      }
    };
  }

  /** Returns true if a corrupt file is awaiting repair. */
  public boolean isCorrupt() {
    return store.damage().isPresent();
  }

  /** Returns the number of completed repairs since this node started. */
  public long repairs() {
    return repairs.get();
  }

  private void round() {
    if (isCorrupt() && busy.compareAndSet(false, true)) {
      background.execute(() -> {
        try {
          repairIfDue();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt(); // the node is shutting down
        } catch (ExecutionException | RuntimeException e) {
          LOG.error("Failed to repair the corrupt file; will retry within an hour", e);
        } finally {
          inFlight = false;
          busy.set(false);
        }
      });
    }
  }

  private void repairIfDue() throws InterruptedException, ExecutionException {
    Optional<String> corruption = store.damage();
    long now = ticker.nanos();
    boolean isResting = now - restUntilNanos < 0 && completeness.loss().isEmpty();
    if (corruption.isEmpty() || now - dueNanos < 0 || isResting) {
      return;
    }
    dueNanos = now + RETRY_DELAY.toNanos();
    Damage damage = store.assessDamage();
    if (!treesInvalidated) {
      treesInvalidated = true;
      writer.forgetTrees(damage.ranges()); // A rescan shows peers which slices are corrupt.
    }
    inFlight = true;
    Optional<String> obstacle = obstacle(damage);
    if (obstacle.isPresent()) {
      logObstacle(obstacle.get());
    } else {
      repair(corruption.get(), damage);
    }
  }

  private void repair(String corruption, Damage damage)
      throws InterruptedException, ExecutionException {
    LOG.warn("A file is corrupt ({}); removing its unreadable blocks", corruption);
    dueNanos = ticker.nanos() + REPAIR_INTERVAL_MIN.toNanos(); // unless the repair succeeds
    timeout.awaitEnd(writer.salvage(lost -> recordLoss(corruption, damage, lost)));
    dueNanos = ticker.nanos() + RETRY_DELAY.toNanos();
    repairs.incrementAndGet();
    treesInvalidated = false;
    lastLoggedObstacle = "";
  }

  /** Returns false if the ranges hold only hints, index entries or the conflict journal. */
  private static boolean haveRows(List<KeyRange> ranges) {
    return KeyRange.of(RowKey.Kind.ROW).overlapsAny(ranges)
        || KeyRange.of(RowKey.Kind.DEFERRED).overlapsAny(ranges);
  }

  private void recordLoss(String corruption, Damage expected, List<KeyRange> lost) {
    if (!haveRows(lost)) {
      return;
    }
    if (!haveRows(expected.ranges())) {
      throw new IllegalStateException("rows are corrupt too, and their replicas were not checked");
    }
    try {
      completeness.lost("a file was corrupt: " + corruption, random);
      restUntilNanos = ticker.nanos() + REPAIR_INTERVAL_MIN.toNanos();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void logObstacle(String obstacle) {
    if (!obstacle.equals(lastLoggedObstacle)) {
      lastLoggedObstacle = obstacle;
      LOG.warn("A file of EVENTUAL rows is corrupt, but its repair is postponed: {}", obstacle);
    }
  }

  /**
   * Returns why the repair must wait, or empty if the copy fits and the other replicas are intact.
   */
  private Optional<String> obstacle(Damage damage) throws InterruptedException {
    if (spareBytes.getAsLong() < damage.salvageBytes()) {
      return Optional.of(
          "the disk has no room: it needs %d MiB in addition to its reserve"
              .formatted(1 + (damage.salvageBytes() >> 20)));
    }
    if (!haveRows(damage.ranges())) {
      return Optional.empty();
    }
    Optional<List<Held>> slices = held.get();
    if (slices.isEmpty()) {
      return Optional.of("the node does not know its cluster yet");
    }
    Map<String, List<KeyspaceSlice>> shared = new LinkedHashMap<>();
    for (Held slice : slices.get()) {
      if (slice.others().size() < OTHERS_MIN) {
        return Optional.of("a slice has fewer than three replicas, so a majority needs this one");
      }
      slice
          .others()
          .forEach(
              node -> shared.computeIfAbsent(node, unused -> new ArrayList<>()).add(slice.slice()));
    }
    for (Map.Entry<String, List<KeyspaceSlice>> each : shared.entrySet()) {
      if (!areIntactOn(each.getKey(), each.getValue())) {
        return Optional.of(
            each.getKey() + " is not responding, has lost rows, or also has a corrupt file");
      }
    }
    return Optional.empty();
  }

  private boolean areIntactOn(String node, List<KeyspaceSlice> slices) throws InterruptedException {
    Optional<Replica> remote = replicas.apply(node).filter(Replica::isReachable);
    if (remote.isEmpty()) {
      return false;
    }
    try {
      int width = remote.get().isDistant() ? EqualSlices.AT_ONCE : 1;
      for (int from = 0; from < slices.size(); from += width) {
        for (CompletionStage<SliceSum> sum :
            slices.subList(from, Math.min(slices.size(), from + width)).stream()
                .map(slice -> remote.get().sum(slice.keyspaceIncarnation(), slice.slice()))
                .toList()) {
          var unused = timeout.answer(sum);
        }
      }
      return true;
    } catch (ReplicaLostException e) {
      return false;
    }
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
