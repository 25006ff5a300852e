package io.capstan.server.strong.shard;

import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.CopyShardRequest;
import io.capstan.peer.v1.CopyShardResponse;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.server.bulk.Imports;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.rocksdb.StagedRows;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;

/** The row-by-row transfer of a snapshot from a node of release 2 or 3, which cannot be resumed. */
public record LegacySnapshots(
    String self,
    String clusterId,
    BiFunction<String, CopyShardRequest, CompletionStage<CopyShardResponse>> peers,
    Imports imports,
    Ticker ticker) {
  private static final int ATTEMPTS = 20;
  private static final Duration RETRY_PAUSE = Duration.ofMillis(500);

  /**
   * The source reads on its workers, so the receiver pauses for three times as long if it is busy.
   */
  private static final int BUSY_PAUSE_RATIO = 3;

  /**
   * Writes all of a shard's entries to a directory, except the applied record, which it returns.
   */
  AppliedRecord fetch(SnapshotTransfer transfer, Path directory, LongConsumer received)
      throws IOException {
    var request =
        CopyShardRequest.newBuilder()
            .setClusterId(clusterId)
            .setShard(transfer.shard)
            .setReceiver(transfer.following ? "" : self);
    AppliedRecord applied = null;
    try (StagedRows rows = new StagedRows(directory)) {
      do {
        CopyShardResponse chunk = next(transfer.from(), request.build());
        for (CopyShardResponse.Entry entry : chunk.getEntriesList()) {
          byte[] key = entry.getKey().toByteArray();
          if (RowKey.Kind.APPLIED.isKindOf(key)) {
            applied =
                RecordCodec.decode(key, entry.getValue().toByteArray(), AppliedRecord.parser());
            rows.finish(); // No other file may overlap that of the applied record.
          } else {
            rows.add(key, entry.getValue().toByteArray());
          }
        }
        received.accept(chunk.getSerializedSize());
        request.setSnapshot(chunk.getSnapshot()).setFrom(chunk.getNext());
      } while (!request.getFrom().isEmpty());
      rows.finish();
    }
    if (applied == null) {
      throw new IOException("the source node has no data for the shard");
    }
    return applied;
  }

  private CopyShardResponse next(String from, CopyShardRequest request) throws IOException {
    long start = ticker.nanos();
    CopyShardResponse chunk = call(from, request);
    long workedNanos = Math.min(ticker.nanos() - start, RETRY_PAUSE.toNanos() / BUSY_PAUSE_RATIO);
    if (chunk.getSnapshot() == 0) {
      throw new IOException("the snapshot is no longer available on the source node");
    }
    if (chunk.getBusy()
        && !new Poll(ticker, Duration.ofNanos(BUSY_PAUSE_RATIO * workedNanos)).pause()) {
      throw new InterruptedIOException("the node is shutting down");
    }
    imports.admit(chunk.getSerializedSize(), workedNanos);
    return chunk;
  }

  /** Requests a chunk, retrying on failure. The source keeps an idle snapshot for a while. */
  private CopyShardResponse call(String from, CopyShardRequest request) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return peers.apply(from, request).toCompletableFuture().join();
      } catch (CompletionException e) {
        if (attempt == ATTEMPTS || !new Poll(ticker, RETRY_PAUSE).pause()) {
          throw new IOException("node " + from + " is not responding", e.getCause());
        }
      }
    }
  }
}
