package io.capstan.server.eventual.ingest;

import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.ingest.SliceSource.Export;
import io.capstan.server.eventual.ingest.SliceSource.Purpose;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link BulkCopy} of a node's rebuilds or of its moves. Each slice is read from the nearest
 * replica and ingested, and then gets its deferred writes. Thread-safe.
 */
public final class SliceCopier implements BulkCopy {
  private static final Logger LOG = LoggerFactory.getLogger(SliceCopier.class);

  /** A pass starts no slice after this time, because a checkpoint pins files on its source. */
  private static final long PASS_NANOS_MAX = Duration.ofMinutes(5).toNanos();

  /** The number of failed passes in a row after which slices are left to the comparison. */
  private static final int FAILED_PASSES_MAX = 3;

  private final Receiver node;
  private final Purpose purpose;
  private final IoBudget throttle;
  private final Executor threads;
  private final AtomicBoolean isMergingAbandoned = new AtomicBoolean();
  private int failedPasses; // Confined to the running pass.

  /** The parts of a node that its rebuilds and moves share. */
  public record Receiver(
      SliceSource source,
      Predicate<String> isReachable,
      ToLongFunction<String> distanceNanos,
      SliceIngestion ingestion,
      DeferredWrites deferred,
      LongOperations operations,
      Ticker ticker) {}

  /**
   * Creates an instance.
   *
   * @param throttle is charged for the copied bytes, in addition to the source's own limit
   * @param threads copies slices in parallel, and may be blocked
   */
  public SliceCopier(Receiver node, Purpose purpose, IoBudget throttle, Executor threads) {
    this.node = node;
    this.purpose = purpose;
    this.throttle = throttle;
    this.threads = threads;
  }

  @Override
  public Result copy(List<Wanted> slices) throws InterruptedException {
    Map<KeyspaceSlice, Long> awaited = new ConcurrentHashMap<>();
    slices.forEach(each -> awaited.put(each.slice(), node.deferred().awaited(each.slice())));
    awaited.values().removeIf(arrival -> arrival == Arrivals.NONE);
    if (awaited.isEmpty()) {
      return NONE.copy(slices);
    }
    String kind = purpose.name().toLowerCase(Locale.ROOT);
    try (Progress progress = node.operations().begin(kind, "EVENTUAL rows", Unit.BYTES, 0)) {
      return new Pass(awaited, progress).run(slices);
    }
  }

  /** One attempt to copy each slice from each of its sources. */
  private final class Pass {
    /** The slices that are left, with their {@link Arrivals#id} from before any export. */
    private final Map<KeyspaceSlice, Long> awaited;

    private final Progress progress;
    private final long startNanos = node.ticker().nanos();
    private final Set<KeyspaceSlice> fresh = ConcurrentHashMap.newKeySet();
    private final Set<String> failedSources = ConcurrentHashMap.newKeySet();
    private final AtomicInteger ingested = new AtomicInteger();

    Pass(Map<KeyspaceSlice, Long> awaited, Progress progress) {
      this.awaited = awaited;
      this.progress = progress;
    }

    Result run(List<Wanted> slices) throws InterruptedException {
      for (String source : nearestFirst(slices)) {
        List<KeyspaceSlice> offered =
            slices.stream()
                .filter(each -> each.sources().contains(source))
                .map(Wanted::slice)
                .filter(awaited::containsKey)
                .toList();
        if (!offered.isEmpty() && mayUse(source)) {
          copyFrom(source, offered);
        }
      }
      if (ingested.get() > 0) {
        LOG.info("Ingested {} slices of EVENTUAL keyspaces; {} are left", ingested, awaited.size());
      }
      boolean failed = !failedSources.isEmpty() && ingested.get() == 0 && !awaited.isEmpty();
      failedPasses = failed ? (failedPasses + 1) % FAILED_PASSES_MAX : 0;
      return new Result(failed && failedPasses == 0 ? Set.of() : awaited.keySet(), fresh);
    }

    private List<String> nearestFirst(List<Wanted> slices) {
      return slices.stream()
          .flatMap(each -> each.sources().stream())
          .distinct()
          .map(source -> Map.entry(source, node.distanceNanos().applyAsLong(source)))
          .sorted(Map.Entry.comparingByValue())
          .map(Map.Entry::getKey)
          .toList();
    }

    private boolean mayUse(String source) {
      return node.isReachable().test(source)
          && !failedSources.contains(source)
          && node.ticker().nanos() - startNanos < PASS_NANOS_MAX;
    }

    private void copyFrom(String source, List<KeyspaceSlice> slices) throws InterruptedException {
      try (Export export = node.source().open(source, purpose).orElse(null)) {
        long bytes = export == null ? 0 : slices.stream().mapToLong(export::bytes).sum();
        progress.total(progress.report().getDone() + bytes / slices.size() * awaited.size());
        node.ingestion()
            .prepared(
                slices.stream().filter(slice -> export != null && export.bytes(slice) > 0).toList(),
                () -> copySlices(source, export, slices));
      } catch (IOException | StoreException | StoreClosedException e) {
        failed(source, e);
      }
      if (Thread.interrupted()) {
        throw new InterruptedException("the node is shutting down");
      }
    }

    private void copySlices(String source, @Nullable Export export, List<KeyspaceSlice> slices) {
      List<CompletableFuture<?>> copies = new ArrayList<>();
      for (KeyspaceSlice slice : slices) {
        copies.add(CompletableFuture.runAsync(() -> copySlice(source, export, slice), threads));
      }
      try {
        node.ingestion()
            .timeout()
            .awaitEnd(CompletableFuture.allOf(copies.toArray(CompletableFuture<?>[]::new)));
      } catch (ExecutionException e) {
        failed(source, e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }

    private void copySlice(String source, @Nullable Export export, KeyspaceSlice slice) {
      if (!mayUse(source)) {
        return;
      }
      long arrival = awaited.getOrDefault(slice, Arrivals.NONE);
      BooleanSupplier isWanted = () -> node.deferred().awaited(slice) == arrival;
      try {
        if (export != null && export.bytes(slice) > 0 && isWanted.getAsBoolean()) {
          ingest(export, slice, isWanted);
        }
        awaited.remove(slice);
        if (isWanted.getAsBoolean()) {
          tryMerge(slice);
        }
      } catch (RuntimeException e) {
        failed(source, e);
      }
    }

    private void ingest(Export export, KeyspaceSlice slice, BooleanSupplier isWanted) {
      KeyRange missing = node.ingestion().emptyEnd(slice);
      IncomingRows rows =
          new IncomingRows(export.rows(missing), throttle, progress, export.bytes(slice));
      if (rows.hasAtLeast(node.source().fileBytesMin())
          && node.ingestion().append(slice, rows, isWanted)) {
        ingested.incrementAndGet();
        if (SliceIngestion.isWholeSlice(missing)) {
          fresh.add(slice);
        }
      }
      rows.finish();
    }

    private void failed(String source, Exception cause) {
      if (failedSources.add(source) && !Thread.currentThread().isInterrupted()) {
        LOG.warn("Cannot copy slices from {}; will retry: {}", source, cause.toString());
      }
    }
  }

  @Override
  public boolean hasDeferred(KeyspaceSlice slice) {
    return node.deferred().hasDeferred(slice.keyspaceIncarnation(), slice.slice());
  }

  @Override
  public void mergeDeferred(KeyspaceSlice slice) throws ReplicaLostException, InterruptedException {
    node.deferred().merge(slice);
  }

  @Override
  public void mergeAbandoned() {
    boolean hasWork = !node.deferred().abandoned().isEmpty() || !node.deferred().knowsAllBacklogs();
    if (hasWork && isMergingAbandoned.compareAndSet(false, true)) {
      threads.execute(this::findAndMergeAbandoned);
    }
  }

  private void findAndMergeAbandoned() {
    try {
      node.deferred().findBacklogs();
      node.deferred().abandoned().forEach(this::tryMerge);
    } catch (StoreException | StoreClosedException e) {
      LOG.debug("Cannot list the deferred writes; will retry", e);
    } finally {
      isMergingAbandoned.set(false);
    }
  }

  private void tryMerge(KeyspaceSlice slice) {
    try {
      mergeDeferred(slice);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // The node is shutting down.
    } catch (ReplicaLostException e) {
      LOG.debug("Cannot merge the deferred writes of {}; will retry", slice, e);
    }
  }
}
