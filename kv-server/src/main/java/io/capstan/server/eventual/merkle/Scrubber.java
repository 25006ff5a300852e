package io.capstan.server.eventual.merkle;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreUnreadableException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background scans of a node's slices, within the I/O budget (repair.md Q9). Missing and
 * outgrown Merkle trees are built at once. In addition, the least recently scanned slice is
 * scrubbed at a pace that covers all slices in a day. Thread-safe.
 */
public final class Scrubber {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final long CYCLE_NANOS = Duration.ofDays(1).toNanos();
  private static final long AGE_MIN_NANOS = Duration.ofHours(1).toNanos();
  private static final long PLAN_NANOS = Duration.ofSeconds(30).toNanos();
  private static final long RETRY_NANOS = Duration.ofMinutes(5).toNanos();

  private final MerkleTrees trees;
  private final Supplier<List<KeyspaceSlice>> held;
  private final Consumer<KeyspaceSlice> repair;
  private final IoBudget budget;
  private final Ticker ticker;
  private final Executor background;
  private final AtomicBoolean busy = new AtomicBoolean();
  private volatile long plannedNanos;

  // Guarded by busy.
  private final Map<KeyspaceSlice, Long> failedNanos = new HashMap<>();
  private long scrubbedUntilNanos;

  /**
   * Creates an idle scrubber.
   *
   * @param held supplies the slices to scan, or none while the store is unusable
   * @param repair starts the repair of a slice that is unreadable
   * @param background runs the scans, one slice per task
   */
  public Scrubber(
      MerkleTrees trees,
      Supplier<List<KeyspaceSlice>> held,
      Consumer<KeyspaceSlice> repair,
      IoBudget budget,
      Ticker ticker,
      Executor background) {
    this.trees = trees;
    this.held = held;
    this.repair = repair;
    this.budget = budget;
    this.ticker = ticker;
    this.background = background;
    this.plannedNanos = ticker.nanos();
    this.scrubbedUntilNanos = ticker.nanos();
  }

  /** Starts the scans that are due. Call this about once per second. Never blocks. */
  public void tick() {
    if (!busy.get()
        && (trees.takeScanWanted() || ticker.nanos() - plannedNanos >= PLAN_NANOS)
        && busy.compareAndSet(false, true)) {
      plannedNanos = ticker.nanos();
      Futures.ignoreFailure( // scans log their errors, so only a shutdown remains
          CompletableFuture.supplyAsync(held, background)
              .thenCompose(this::scanAll)
              .whenComplete((done, failure) -> busy.set(false)));
    }
  }

  private CompletionStage<Void> scanAll(List<KeyspaceSlice> slices) {
    failedNanos.values().removeIf(nanos -> ticker.nanos() - nanos >= RETRY_NANOS);
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    // Anti-entropy builds missing trees in ascending order, so the two meet only once.
    for (int i = slices.size() - 1; i >= 0; i--) {
      KeyspaceSlice slice = slices.get(i);
      if (needsTree(slice) && !failedNanos.containsKey(slice)) {
        done = done.thenRunAsync(() -> buildIfNeeded(slice), background);
      }
    }
    for (KeyspaceSlice slice : takeDueScrubs(slices)) {
      done = done.thenRunAsync(() -> scan(slice), background);
    }
    return done;
  }

  private List<KeyspaceSlice> takeDueScrubs(List<KeyspaceSlice> slices) {
    long now = ticker.nanos();
    long spacing = CYCLE_NANOS / Math.max(1, slices.size());
    // A delay is made up for only within an hour, so that scrubs stay spread.
    long behind = Math.min(now - scrubbedUntilNanos, spacing + AGE_MIN_NANOS);
    scrubbedUntilNanos = now - behind % spacing;
    if (behind < spacing) {
      return List.of();
    }
    return slices.stream()
        .map(slice -> Map.entry(slice, ageNanos(slice, now)))
        .filter(aged -> aged.getValue() >= AGE_MIN_NANOS)
        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
        .limit(behind / spacing)
        .map(Map.Entry::getKey)
        .toList();
  }

  private long ageNanos(KeyspaceSlice slice, long nowNanos) {
    LiveTree live = trees.table().get(slice);
    return live == null ? 0 : nowNanos - live.scannedNanos;
  }

  private boolean needsTree(KeyspaceSlice slice) {
    return trees.table().needsScan(trees.table().get(slice));
  }

  private void buildIfNeeded(KeyspaceSlice slice) {
    if (needsTree(slice)) {
      scan(slice);
    }
  }

  private void scan(KeyspaceSlice slice) {
    try {
      trees.scrub(slice, budget);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node is stopping
    } catch (CorruptRowException | StoreUnreadableException e) {
      LOG.warn("The scan of {} found unreadable rows: {}", slice, e.getMessage());
      failedNanos.put(slice, ticker.nanos());
      repair.accept(slice);
    } catch (StoreException | StoreClosedException e) {
      LOG.debug("Cannot scan {} now; will retry", slice, e);
    } catch (RuntimeException e) {
      LOG.error("Failed to scan {}; will retry", slice, e);
      failedNanos.put(slice, ticker.nanos());
    }
  }
}
