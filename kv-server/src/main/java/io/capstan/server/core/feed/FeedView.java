package io.capstan.server.core.feed;

import io.capstan.log.v1.FeedBatch;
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

  public FeedFloors floors() {
    FeedFloors stored =
        head.getFloor() == 0 ? null : records.get(FeedKeys.of(head).floors(), FeedFloors.parser());
    return stored != null
        ? stored
        : FeedFloors.newBuilder().addAllPositions(Collections.nCopies(Token.SLICES, 0L)).build();
  }
}
