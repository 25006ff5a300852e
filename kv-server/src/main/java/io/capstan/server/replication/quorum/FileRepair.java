package io.capstan.server.replication.quorum;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.replication.quorum.Convergence.Shared;
import io.capstan.server.replication.quorum.Rebuild.Held;
import io.capstan.server.storage.RowStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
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
 * Gets rid of a file that the disk has damaged (protocols.md Q9): the store is replaced by a copy
 * of what can be read, and the rest is a loss that {@link Rebuild} brings back.
 *
 * <p>The node counts in no quorum meanwhile. So it begins only when all other replicas of all its
 * slices can read them. Of two nodes that begin together, at least one backs off: each refuses the
 * other's questions before it asks its own, as in Dekker's algorithm.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class FileRepair implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FileRepair.class);
  private static final Duration ROUND = Duration.ofSeconds(5);

  private static final Duration AFTER_OBSTACLE = Duration.ofSeconds(30);

  /** So that a disk which keeps failing does not keep the node out of its quorums. */
  private static final Duration BETWEEN_COPIES = Duration.ofHours(1);

  /** With fewer other replicas there is no majority without this one. */
  private static final int OTHERS_MIN = 2;

  private final RowStore store;
  private final ReplicaWriter writer;
  private final Completeness completeness;
  private final Function<String, Optional<Replica>> replicas;
  private final Supplier<Optional<List<Held>>> held;
  private final LongSupplier spareBytes;
  private final Patience patience;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Executor background;
  private final ScheduledFuture<?> rounds;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicLong repairs = new AtomicLong();

  private volatile boolean underWay;

  // Guarded by busy.
  private long dueNanos;
  private boolean noticed;
  private String told = "";

  /**
   * Begins to watch the store.
   *
   * @param held all slices that this node holds; empty: it does not know yet
   * @param spareBytes what the disk has free beyond its reserve
   * @param background may be blocked
   */
  public FileRepair(
      RowStore store,
      ReplicaWriter writer,
      Completeness completeness,
      Function<String, Optional<Replica>> replicas,
      Supplier<Optional<List<Held>>> held,
      LongSupplier spareBytes,
      Patience patience,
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
    this.patience = patience;
    this.ticker = ticker;
    this.random = random;
    this.background = background;
    this.dueNanos = ticker.nanos();
    this.rounds =
        timers.scheduleWithFixedDelay(
            this::round, ROUND.toMillis(), ROUND.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** The node's own replicas, which tell no sums while it is about to repair its files. */
  public Replica guard(Replica own) {
    return new ForwardingReplica(own) {
      @Override
      public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
        return underWay
            ? CompletableFuture.failedFuture(
                CapstanException.of(Failure.UNAVAILABLE, "this node repairs a damaged file"))
            : super.sum(keyspaceIncarnation, slice);
      }
    };
  }

  /** Whether a damaged file waits for its repair. */
  public boolean isDamaged() {
    return store.damage().isPresent();
  }

  /** How often the store was replaced by a copy, since this node started. */
  public long repairs() {
    return repairs.get();
  }

  private void round() {
    if (isDamaged() && busy.compareAndSet(false, true)) {
      background.execute(
          () -> {
            try {
              repairIfDue();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt(); // the node stops
            } catch (ExecutionException | RuntimeException e) {
              LOG.error("The damaged file could not be repaired; again within an hour", e);
            } finally {
              underWay = false;
              busy.set(false);
            }
          });
    }
  }

  private void repairIfDue() throws InterruptedException, ExecutionException {
    Optional<String> damage = store.damage();
    if (damage.isEmpty() || ticker.nanos() - dueNanos < 0) {
      return;
    }
    if (!noticed) {
      noticed = true;
      writer.trees().forget(slice -> true); // so that others find out which slices are damaged
    }
    underWay = true;
    dueNanos = ticker.nanos() + AFTER_OBSTACLE.toNanos();
    Optional<String> obstacle = obstacle();
    if (obstacle.isPresent()) {
      tell(obstacle.get());
    } else {
      repair(damage.get());
    }
  }

  private void repair(String damage) throws InterruptedException, ExecutionException {
    LOG.warn("A file is damaged ({}): the node copies the rows that it can read", damage);
    try {
      patience.awaitEnd(writer.salvage(() -> noteLoss(damage)));
      repairs.incrementAndGet();
      noticed = false;
      told = "";
    } finally {
      dueNanos = ticker.nanos() + BETWEEN_COPIES.toNanos();
    }
  }

  private void noteLoss(String damage) {
    try {
      completeness.lost("a file was damaged: " + damage, random);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void tell(String obstacle) {
    if (!obstacle.equals(told)) {
      told = obstacle;
      LOG.warn("A file of EVENTUAL rows is damaged, and is not repaired now: {}", obstacle);
    }
  }

  /** Why there should be no copy now; empty: it fits, and the others have what it leaves out. */
  private Optional<String> obstacle() throws InterruptedException {
    if (spareBytes.getAsLong() < store.fileBytes()) {
      return Optional.of("the disk has no room for a copy of the rows beside its reserve");
    }
    Optional<List<Held>> slices = held.get();
    if (slices.isEmpty()) {
      return Optional.of("the node does not know its cluster yet");
    }
    for (Held slice : slices.get()) {
      if (slice.others().size() < OTHERS_MIN) {
        return Optional.of("a slice has fewer than three replicas, so a majority needs this one");
      }
      for (String node : slice.others()) {
        if (!isWholeAt(node, slice.slice())) {
          return Optional.of(node + " does not answer, lacks rows, or has a damaged file too");
        }
      }
    }
    return Optional.empty();
  }

  private boolean isWholeAt(String node, Shared slice) throws InterruptedException {
    Optional<Replica> there = replicas.apply(node).filter(Replica::isReachable);
    if (there.isEmpty()) {
      return false;
    }
    try {
      var unused = patience.answer(there.get().sum(slice.keyspaceIncarnation(), slice.slice()));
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
