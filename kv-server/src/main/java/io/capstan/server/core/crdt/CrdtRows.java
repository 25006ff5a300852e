package io.capstan.server.core.crdt;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.log.v1.CrdtState;
import io.capstan.server.core.Row;
import io.capstan.util.Sha256;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import org.jspecify.annotations.Nullable;

/**
 * The encoding of a CRDT's state as a row. Every field of the row is derived from the state, so
 * replicas with the same state have the same row. Anti-entropy and garbage collection, which read
 * rows without payloads, find what they need in the other fields:
 *
 * <ul>
 *   <li>The stamp has the time of the latest update, a hash of the state as its writer, and {@link
 *       #foldableFromMillis} as its sequence number.
 *   <li>The expiry is that of the entry that expires first.
 *   <li>The row is a tombstone once the state has nothing left to remember.
 * </ul>
 */
public final class CrdtRows {
  /** The fold time of a state that needs no folding. It leaves room for a successor stamp. */
  static final long NEVER = Long.MAX_VALUE - 1;

  private CrdtRows() {}

  public static Row encode(CrdtState state) {
    ByteString payload = state.toByteString();
    MessageDigest sha256 = Sha256.begin();
    sha256.update(payload.asReadOnlyByteBuffer());
    ByteBuffer hash = ByteBuffer.wrap(sha256.digest());
    boolean counter = state.hasCounter();
    long foldable =
        counter ? Counters.foldableFromMillis(state) : Entries.foldableFromMillis(state);
    boolean empty = counter ? Counters.isEmpty(state) : state.getEntriesCount() == 0;
    boolean dead = empty && foldable == NEVER && !Counters.needsOffsets(state);
    int flags = Row.CRDT | (empty ? Row.EMPTY : 0) | (dead ? Row.DELETED : 0);
    long expiry =
        state.getEntriesList().stream()
            .mapToLong(CrdtEntry::getExpiresAtMillis)
            .filter(millis -> millis != 0)
            .min()
            .orElse(0);
    HybridTime time = HybridTime.ofMillis(state.getUpdatedMillis());
    return new Row(
        flags, expiry, new Stamp(time, hash.getLong(), hash.getLong(), foldable), payload);
  }

  /** Returns the state in a row, or the empty state if the row is null or holds no state. */
  public static CrdtState decode(@Nullable Row row) {
    try {
      return row == null || !row.isCrdt()
          ? CrdtState.getDefaultInstance()
          : CrdtState.parseFrom(row.payload());
    } catch (InvalidProtocolBufferException e) {
      throw CapstanException.of(Failure.CORRUPT_ROW, "the state of a CRDT is unreadable: " + e);
    }
  }

  /** Returns the merge of two state rows, which is one of the two if it includes the other. */
  public static Row merge(Row a, Row b) {
    if (a.version().equals(b.version())) {
      return a;
    }
    Row merged = encode(merge(decode(a), decode(b)));
    if (merged.version().equals(a.version())) {
      return a;
    }
    return merged.version().equals(b.version()) ? b : merged;
  }

  /** Returns the state that includes the updates of both states. */
  public static CrdtState merge(CrdtState a, CrdtState b) {
    CrdtState.Builder merged =
        Entries.merge(a, b).setUpdatedMillis(Math.max(a.getUpdatedMillis(), b.getUpdatedMillis()));
    if (a.hasCounter() || b.hasCounter()) {
      merged.setCounter(Counters.merge(a.getCounter(), b.getCounter()));
    }
    return merged.build();
  }

  /**
   * Returns the GC horizon above which folding would shrink the row's CRDT, or {@link
   * Long#MAX_VALUE} if there is nothing to fold. Does not need the row's payload.
   */
  public static long foldableFromMillis(Row row) {
    if (row.isCrdt()) {
      return stamp(row).sequence() == NEVER ? Long.MAX_VALUE : stamp(row).sequence();
    }
    return (row.flags() & Row.FOLDABLE) != 0 ? millis(row) : Long.MAX_VALUE;
  }

  /**
   * Returns a state row without the updates from before a GC horizon. The slice's replicas have
   * those updates, or have forgotten that they were removed.
   */
  public static Row since(Row row, long horizonMillis) {
    CrdtState state = decode(row);
    CrdtState recent =
        state.hasCounter()
            ? Counters.since(state, horizonMillis)
            : Entries.since(state, horizonMillis);
    return encode(recent.toBuilder().setUpdatedMillis(state.getUpdatedMillis()).build());
  }

  /** Returns a state row that has the time of the given one and no content. */
  public static Row withoutContent(Row row) {
    return encode(CrdtState.newBuilder().setUpdatedMillis(millis(row)).build());
  }

  static long millis(Row row) {
    return stamp(row).time().millis();
  }

  private static Stamp stamp(Row row) {
    return (Stamp) row.version();
  }
}
