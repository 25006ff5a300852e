package io.capstan.server.node;

import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.server.bulk.Exports;
import io.capstan.server.bulk.Imports;
import io.capstan.server.bulk.Pace;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.scheduling.ThreadCounts;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The wiring of bulk transfers and of progress reports.
 *
 * @param serving runs other nodes' requests for exports
 */
record BulkPath(
    Exports exports, Imports imports, LongOperations operations, ExecutorService serving)
    implements AutoCloseable {
  /** More threads than a small machine has CPUs, because each also waits for the disk. */
  private static final int THREADS_MIN = 4;

  /** The number of chunks in flight that fills gRPC's largest flow-control window. */
  private static final int CHUNKS_MAX = 8;

  private static final long ROUND_TRIP_NANOS_PER_CHUNK = TimeUnit.MILLISECONDS.toNanos(8);

  static BulkPath open(Seams seams, NodeStorage storage, Membership cluster, NodeThreads threads)
      throws IOException {
    int parallelism = Math.max(THREADS_MIN, ThreadCounts.ofThisMachine().background());
    Pace pace = Pace.of(storage.ioBudget(), threads.workerLag()::isHigh);
    return new BulkPath(
        new Exports(
            cluster.id(),
            seams.files(),
            storage.directory().copies(),
            pace,
            seams.ticker(),
            seams.random()),
        new Imports(
            cluster.id(),
            cluster.greeting().clusterId(),
            cluster.peers()::transfer,
            pace,
            storage.disk()::hasPlenty,
            source ->
                Math.max(parallelism, chunksInFlight(cluster.view().roundTrips().nanos(source))),
            seams.ticker()),
        new LongOperations(seams.ticker()),
        NodeThreads.fixed("capstan-export", parallelism));
  }

  /**
   * Returns the parallelism that hides a round trip, given that each file has one chunk in flight.
   */
  private static int chunksInFlight(long roundTripNanos) {
    return (int) Math.min(CHUNKS_MAX, roundTripNanos / ROUND_TRIP_NANOS_PER_CHUNK);
  }

  CompletionStage<TransferResponse> answer(TransferRequest request) {
    return CompletableFuture.supplyAsync(() -> exports.answer(request), serving);
  }

  @Override
  public void close() {
    imports.close();
    serving.shutdownNow();
    exports.close();
  }
}
