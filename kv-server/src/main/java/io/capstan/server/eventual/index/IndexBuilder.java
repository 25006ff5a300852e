package io.capstan.server.eventual.index;

import io.capstan.error.CapstanException;
import io.capstan.ring.Token;
import io.capstan.runtime.Futures;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.observability.progress.Progress;
import io.capstan.server.observability.progress.Unit;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.strong.apply.StoredKeyspaces;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background task that enables a store's indexes and runs their {@link IndexJob}s. All progress
 * is in the store, in the batches that make it, so a crash only repeats the unsynced steps.
 * Thread-safe; the steps run one at a time.
 */
public final class IndexBuilder {
  private static final Logger LOG = LoggerFactory.getLogger(IndexBuilder.class);

  /** Jobs that write fewer entries than this are not worth a table file. */
  private static final long FLUSHED_ENTRIES_MIN = 200_000;

  private final RowStore store;
  private final RowIndexes indexes;
  private final Exclusion writer;
  private final BooleanSupplier mayWrite;
  private final IntPredicate isLoading;
  private final IoBudget budget;
  private final Executor blocking;
  private final LongOperations operations;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final AtomicLong unindexed = new AtomicLong();
  private final AtomicLong built = new AtomicLong();
  private final AtomicLong unflushedEntries = new AtomicLong();
  private volatile boolean hasWarned;

  /** A way to run a task while no row of a slice is written, and the store is not reopened. */
  public interface Exclusion {
    CompletionStage<Void> exclusively(int slice, Runnable task);
  }

  /**
   * Creates an idle builder.
   *
   * @param mayWrite tests that the disk has room, and that no release without indexes can open the
   *     store
   * @param isLoading tests whether a keyspace is being restored. Its jobs wait, because each file
   *     restarts the build of its slice
   * @param blocking reads the store and waits for the budget; it is released between steps
   */
  public IndexBuilder(
      RowIndexes indexes,
      Exclusion writer,
      BooleanSupplier mayWrite,
      IntPredicate isLoading,
      IoBudget budget,
      Executor blocking,
      LongOperations operations) {
    this.store = indexes.store();
    this.indexes = indexes;
    this.writer = writer;
    this.mayWrite = mayWrite;
    this.isLoading = isLoading;
    this.budget = budget;
    this.blocking = blocking;
    this.operations = operations;
  }

  /** Returns the number of slices, summed over the keyspaces, that wait for their indexes. */
  public long unindexedSlices() {
    return unindexed.get();
  }

  /** Returns the number of slices whose build has finished since the node started. */
  public long builtSlices() {
    return built.get();
  }

  /** Runs the recorded jobs, unless a run is in progress. The next run retries those that fail. */
  public CompletionStage<Void> run() {
    if (!busy.compareAndSet(false, true)) {
      return CompletableFuture.completedFuture(null);
    }
    return CompletableFuture.completedFuture(store)
        .thenComposeAsync(unused -> begin(), blocking)
        .exceptionally(failure -> {
          report(failure);
          return null;
        })
        .thenRun(() -> busy.set(false));
  }

  private CompletionStage<Void> begin() {
    if (isEnabled()) {
      return runJobs();
    }
    return mayWrite.getAsBoolean()
        ? enable().thenComposeAsync(done -> runJobs(), blocking)
        : CompletableFuture.completedFuture(null);
  }

  private boolean isEnabled() {
    try (View view = store.snapshot()) {
      return IndexCoverage.isEnabled(view);
    }
  }

  /** Waits for the batches that began without index entries, and then records the builds. */
  private CompletionStage<Void> enable() {
    indexes.maintain();
    return CompletableFuture.allOf(
            IntStream.range(0, Token.SLICES)
                .mapToObj(slice -> writer.exclusively(slice, () -> {}).toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenCompose(
            done -> writer.exclusively(0, () -> indexes.unlessBypassed(this::recordBuilds)));
  }

  /** Clears the indexes before it lists the keyspaces, so an unlisted one has lost no entry. */
  private void recordBuilds() {
    try (View view = store.snapshot()) {
      if (!view.scan(RowIndexes.ALL.from(), RowIndexes.ALL.to(), PageLimit.FIRST).isEmpty()) {
        store.write(new Batch().deleteRange(RowIndexes.ALL.from(), RowIndexes.ALL.to()));
      }
    }
    try (View view = store.snapshot()) {
      for (int keyspace : StoredKeyspaces.of(view, Kind.ROW)) {
        Batch builds = new Batch();
        IndexCoverage.exclude(view, builds, keyspace, 0, Token.SLICES);
        store.write(builds);
      }
    }
    store.write(IndexCoverage.enable(new Batch()));
  }

  private CompletionStage<Void> runJobs() {
    List<IndexJob> jobs;
    try (View view = store.snapshot()) {
      jobs = new ArrayList<>(IndexJob.all(view));
    }
    unindexed.set(jobs.stream().filter(IndexJob::isBuild).count());
    jobs.removeIf(job -> isLoading.test(job.slice().keyspaceIncarnation()));
    if (jobs.isEmpty()) {
      hasWarned = false;
      flushLargeBuild();
      return CompletableFuture.completedFuture(null);
    }
    Run run = new Run(jobs);
    run.next();
    return run.ended;
  }

  /**
   * Flushes the last entries of a large build. An idle store would leave that flush, and the
   * compaction that it can trigger, to its next restart.
   */
  private void flushLargeBuild() {
    if (unflushedEntries.get() >= FLUSHED_ENTRIES_MIN && mayWrite.getAsBoolean()) {
      unflushedEntries.set(0);
      store.space().flushMemtables();
    }
  }

  private void report(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    // The writer reports its own failures, and the other exceptions mean that the node is stopping.
    boolean isExpected =
        cause instanceof CapstanException
            || cause instanceof StoreClosedException
            || cause instanceof RejectedExecutionException;
    if (isExpected || hasWarned) {
      LOG.debug("Cannot index EVENTUAL rows now; will retry", cause);
    } else {
      hasWarned = true;
      LOG.warn(
          "Cannot index some EVENTUAL rows; their slices are scanned until a retry succeeds",
          cause);
    }
  }

  /** One pass over the jobs. It ends early if the disk fills up or files are being ingested. */
  private final class Run {
    private final Queue<IndexJob> jobs;
    private final Progress progress;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private boolean isPaused;

    Run(List<IndexJob> jobs) {
      this.jobs = new ArrayDeque<>(jobs);
      this.progress = operations.begin("index", "EVENTUAL rows", Unit.SLICES, jobs.size());
    }

    void next() {
      IndexJob job = jobs.peek();
      if (job == null || isPaused || !mayWrite.getAsBoolean()) {
        progress.close();
        ended.complete(null);
        return;
      }
      Futures.ignoreFailure( // The executor rejects the next step only when the node stops.
          step(job)
              .whenCompleteAsync(
                  (done, failure) -> {
                    if (failure != null) {
                      report(failure);
                      jobs.remove(job); // A corrupt slice must not hold up the others.
                      isPaused = Futures.unwrap(failure) instanceof CapstanException;
                    }
                    next();
                  },
                  blocking));
    }

    /** Reads the page once beforehand, so that the writer's thread finds it in the page cache. */
    private CompletionStage<Void> step(IndexJob job) {
      isPaused = true;
      try {
        budget.acquire(JobStep.read(store, indexes, job).readBytes());
        return writer.exclusively(
            job.slice().slice(), () -> indexes.unlessBypassed(() -> write(job)));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return CompletableFuture.completedFuture(null);
      } catch (RuntimeException e) {
        return CompletableFuture.failedFuture(e);
      }
    }

    private void write(IndexJob job) {
      JobStep step = JobStep.read(store, indexes, job);
      store.write(step.batch());
      unflushedEntries.addAndGet(step.batch().changes().size());
      isPaused = false;
      if (step.isLast()) {
        jobs.remove();
        progress.advance(1);
        if (job.isBuild()) {
          unindexed.decrementAndGet();
          built.incrementAndGet();
        }
      }
    }
  }
}
