package io.capstan.server.core.feed;

import io.capstan.log.v1.FeedBatch;
import io.capstan.log.v1.FeedBatchSummary;
import io.capstan.log.v1.FeedFloors;
import io.capstan.log.v1.FeedHead;
import io.capstan.ring.Token;
import io.capstan.server.core.history.Records;
import java.util.Collections;
import java.util.List;
import java.util.Objects;

/** A read-only view of a feed's records. They can include slices that the shard does not serve. */
public record FeedView(Records records, FeedHead head) {
  private static final int BATCHES_PER_STEP = 64;
  private static final int SUMMARIES_PER_STEP = 1024;

  /** Opens a feed, whose head is the default instance if the shard has never configured it. */
  public static FeedView of(Records records) {
    return new FeedView(
        records,
        Objects.requireNonNullElse(
            records.get(FeedKeys.HEAD, FeedHead.parser()), FeedHead.getDefaultInstance()));
  }

  public long id() {
    return head.getConfig().getSettings().getId();
  }

  /** Returns the batches that can have changes from a position on, in order. */
  public Iterable<Records.Keyed<FeedBatch>> batches(long from) {
    FeedKeys keys = FeedKeys.of(head);
    long first = Math.max(Positions.batchOf(from), head.getOldest()); // skips RocksDB's tombstones
    return head.getBytes() == 0
        ? List.of()
        : records.scan(
            keys.batch(first), keys.batch(head.getEnd()), BATCHES_PER_STEP, FeedBatch.parser());
  }

  /**
   * Returns the position of the batch after the oldest {@code bytes} or {@code batchesMax} batches,
   * whichever comes first. It is at most that of the last batch.
   */
  public long positionAfter(long bytes, int batchesMax) {
    FeedKeys keys = FeedKeys.of(head);
    long position = head.getOldest();
    long passedBytes = 0;
    int passedBatches = 0;
    for (var found :
        records.scan(
            keys.summary(position),
            keys.summary(head.getEnd()),
            SUMMARIES_PER_STEP,
            FeedBatchSummary.parser())) {
      position = FeedKeys.positionOf(found.key());
      if (passedBytes >= bytes || passedBatches++ == batchesMax) {
        break;
      }
      passedBytes += FeedWriter.OVERHEAD_BYTES + found.value().getBytes();
    }
    return position;
  }

  public FeedFloors floors() {
    FeedFloors stored =
        head.getFloor() == 0 ? null : records.get(FeedKeys.of(head).floors(), FeedFloors.parser());
    return stored != null
        ? stored
        : FeedFloors.newBuilder().addAllPositions(Collections.nCopies(Token.SLICES, 0L)).build();
  }
}
