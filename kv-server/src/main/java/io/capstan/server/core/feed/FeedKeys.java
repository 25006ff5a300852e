package io.capstan.server.core.feed;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.log.v1.FeedHeadOrBuilder;
import java.nio.ByteBuffer;

/**
 * The keys of a feed's records. Numbers have 8 bytes and are big-endian. The layout must never
 * change:
 *
 * <pre>
 *   0                   FeedHead
 *   1  id  0  0         FeedFloors
 *   1  id  1  position  FeedBatchSummary
 *   1  id  2  position  FeedBatch
 * </pre>
 */
record FeedKeys(long id) {
  static final ByteString HEAD = ByteString.copyFrom(new byte[1]);

  private static final int PREFIX_BYTES = 1 + Long.BYTES;

  static FeedKeys of(FeedHeadOrBuilder head) {
    return new FeedKeys(head.getConfig().getSettings().getId());
  }

  /** Returns the prefix of all records but the head. */
  ByteString prefix() {
    return floors().substring(0, PREFIX_BYTES);
  }

  ByteString floors() {
    return key(0, 0);
  }

  ByteString summary(long position) {
    return key(1, position);
  }

  ByteString batch(long position) {
    return key(2, position);
  }

  static long positionOf(ByteString key) {
    return key.substring(PREFIX_BYTES + 1).asReadOnlyByteBuffer().getLong();
  }

  private ByteString key(int section, long position) {
    ByteBuffer key = ByteBuffer.allocate(2 * PREFIX_BYTES).put((byte) 1).putLong(id);
    return UnsafeByteOperations.unsafeWrap(key.put((byte) section).putLong(position).array());
  }
}
