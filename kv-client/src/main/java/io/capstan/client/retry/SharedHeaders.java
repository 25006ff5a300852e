package io.capstan.client.retry;

import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A direct-mapped cache of the header fields that many attempts share. A hit saves building a
 * message, and makes comparing it with a pack's header trivial. Thread-safe.
 */
final class SharedHeaders {
  private static final int SLOT_BITS = 8;

  /** The multiplier of Fibonacci hashing. */
  private static final int GOLDEN_RATIO = 0x9e3779b9;

  private final AtomicReferenceArray<Entry> entries = new AtomicReferenceArray<>(1 << SLOT_BITS);

  /** A request's header, and the fields that an attempt sets in it. */
  record Fields(
      OperationHeader requested,
      int incarnation,
      int deadlineMillis,
      String region,
      boolean raisedToStrong,
      boolean followerRead,
      boolean singleShard) {
    private OperationHeader toProto() {
      return requested.toBuilder()
          .setKeyspaceIncarnation(incarnation)
          .setDeadlineMillis(deadlineMillis)
          .setRegion(region)
          .setLevel(raisedToStrong ? Level.LEVEL_STRONG : requested.getLevel())
          .setFollowerRead(followerRead)
          .setSingleShard(singleShard)
          .build();
    }
  }

  private record Entry(Fields fields, OperationHeader header) {}

  OperationHeader of(Fields fields) {
    int slot = (fields.hashCode() * GOLDEN_RATIO) >>> (Integer.SIZE - SLOT_BITS);
    Entry entry = entries.get(slot);
    if (entry == null || !entry.fields().equals(fields)) {
      entry = new Entry(fields, fields.toProto());
      entries.set(slot, entry);
    }
    return entry.header();
  }
}
