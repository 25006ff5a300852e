package io.capstan.consumer;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.ring.SliceRanges;
import io.capstan.util.Sha256;
import io.capstan.v1.Change;
import io.capstan.v1.ConsumerFailure;
import io.capstan.v1.ConsumerRecord;
import io.capstan.v1.FeedBookmark;
import io.capstan.v1.FeedCursor;
import io.capstan.v1.FeedEvent;
import io.capstan.watch.FeedBookmarks;
import io.capstan.watch.PreviousValues;
import java.util.HexFormat;
import java.util.Optional;

/** A change for which a consumer's handler has failed, and which was then the next of its slice. */
public record FailedChange(ConsumerFailure stored) {
  private static final int HASH_DIGITS = 8;

  public static FailedChange of(ConsumerRecord record, Change change, String error) {
    return new FailedChange(
        ConsumerFailure.newBuilder()
            .setChange(PreviousValues.without(change).toBuilder().clearAfter())
            .setClusterIncarnation(record.getClusterIncarnation())
            .setKeyspaceIncarnation(record.getKeyspaceIncarnation())
            .setFeedId(record.getUnassigned().getId())
            .setStartedMillis(record.getStartedMillis())
            .setError(error)
            .build());
  }

  /** Returns empty for an overwritten row, which the slice's next failure replaces. */
  public static Optional<FailedChange> decode(byte[] value) {
    try {
      return Optional.of(new FailedChange(ConsumerFailure.parseFrom(value)));
    } catch (InvalidProtocolBufferException overwritten) {
      return Optional.empty();
    }
  }

  /**
   * Returns the name of the change, which sorts in the feed's order. A scanned row has no position
   * of its own. The hash also tells apart the changes of different feeds.
   */
  public String id() {
    Change change = stored.getChange();
    String hash =
        Sha256.hex(
            change.toBuilder().setEvent(event().toBuilder().clearPosition()).build().toByteArray());
    return isScanned()
        ? "row-" + hash.substring(0, 2 * HASH_DIGITS)
        : HexFormat.of().toHexDigits(event().getPosition()) + "-" + hash.substring(0, HASH_DIGITS);
  }

  public ByteString key() {
    return stored.getChange().getKey();
  }

  public String error() {
    return stored.getError();
  }

  /** Returns the number of failed attempts that count toward a dead letter. */
  public int attempts() {
    return stored.getAttempts();
  }

  public FailedChange withAttempts(int attempts) {
    return new FailedChange(stored.toBuilder().setAttempts(attempts).build());
  }

  public int slice() {
    return event().getSlice();
  }

  /** Returns true unless the consumer was reset, or bound to another feed, since the failure. */
  public boolean belongsTo(ConsumerRecord record) {
    return stored.getClusterIncarnation() == record.getClusterIncarnation()
        && stored.getKeyspaceIncarnation() == record.getKeyspaceIncarnation()
        && stored.getFeedId() == record.getUnassigned().getId()
        && stored.getStartedMillis() == record.getStartedMillis();
  }

  /**
   * Returns true if the bookmark has the change's slice, and the change is still its next one. A
   * scan that has moved on to a later snapshot may have found new rows before this one.
   */
  public boolean isNext(ConsumerRecord record, FeedBookmark bookmark) {
    FeedCursor cursor = FeedBookmarks.cursorOf(bookmark, slice());
    if (cursor == null || !belongsTo(record)) {
      return false;
    }
    return isScanned()
        ? FeedBookmarks.awaitsScan(cursor, key())
            && cursor.getPosition() <= event().getPosition() + 1
        : cursor.getPosition() <= event().getPosition();
  }

  /** Moves the cursor of the change's slice past it. Requires {@link #isNext}. */
  public FeedBookmark skippedIn(FeedBookmark bookmark) {
    FeedBookmark own = FeedBookmarks.within(bookmark, SliceRanges.between(slice(), slice() + 1));
    return FeedBookmarks.update(bookmark, FeedBookmarks.after(own, stored.getChange()));
  }

  private boolean isScanned() {
    return event().getCause() == FeedEvent.Cause.CAUSE_EXISTING;
  }

  private FeedEvent event() {
    return stored.getChange().getEvent();
  }
}
