package io.capstan.server.node;

import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.server.eventual.index.IndexBuilder;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.files.Identity;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** The wiring of the background task that indexes EVENTUAL rows. */
final class EventualIndexing implements AutoCloseable {
  private static final long FIRST_MILLIS = 500;
  private static final long INTERVAL_MILLIS = 2000;

  private final IndexBuilder builder;
  private final ScheduledFuture<?> runs;

  EventualIndexing(EventualReplicas replicas, ScheduledExecutorService timers) {
    EventualStorage storage = replicas.storage;
    builder =
        new IndexBuilder(
            replicas.writer.indexes(),
            replicas.writer::exclusively,
            () ->
                replicas.view.get().supports(Feature.ROW_INDEXES)
                    // Release 3 would write rows without entries, so it must first be locked out.
                    && storage.diskFormat().getAsInt()
                        >= Identity.formatFor(Feature.ROW_INDEXES.format())
                    && storage.full().get().isEmpty(),
            keyspace -> replicas.view.get().isLoading(keyspace),
            storage.ioBudget(),
            replicas.threads.purging(),
            storage.operations());
    runs =
        timers.scheduleWithFixedDelay(
            () -> Futures.reportFailure(builder.run()),
            FIRST_MILLIS,
            INTERVAL_MILLIS,
            TimeUnit.MILLISECONDS);
  }

  void watch(Metrics metrics) {
    metrics.watch(Metric.EVENTUAL_UNINDEXED_SLICES, builder::unindexedSlices);
    metrics.count(Metric.EVENTUAL_INDEX_BUILDS, builder::builtSlices);
  }

  @Override
  public void close() {
    runs.cancel(false);
  }
}
