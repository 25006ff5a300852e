package io.capstan.server.eventual.replica;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.LostWrite;
import io.capstan.ring.KeySlices;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.VersionKey;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.version.Version;
import java.util.Arrays;

/** A paged reader for the {@code ConflictJournal}. Thread-safe; reads block on disk I/O. */
public final class ConflictPages {
  private static final PageLimit STEP = new PageLimit(64, 1 << 20);

  private final RowStore store;
  private final SliceRows rows;

  public ConflictPages(RowStore store, SliceRows rows) {
    this.store = store;
    this.rows = rows;
  }

  /**
   * Returns one page of a keyspace's journal.
   *
   * @throws CapstanException CORRUPT_ROW or REPLICA_FAILED
   */
  public ListConflictsResponse page(int keyspaceIncarnation, ListConflictsRequest request) {
    try {
      return read(keyspaceIncarnation, request);
    } catch (CorruptRowException e) {
      throw CapstanException.of(
          Failure.CORRUPT_ROW,
          e.getMessage() + "; another node may have an intact copy of the conflict");
    } catch (StoreException e) {
      throw CapstanException.of(
          Failure.REPLICA_FAILED, "the journal of this node cannot be read: " + e.getMessage());
    }
  }

  private ListConflictsResponse read(int incarnation, ListConflictsRequest request) {
    RowKey wanted =
        request.getKey().isEmpty()
            ? VersionKey.prefix(incarnation, request.getPrefix())
            : VersionKey.allOf(incarnation, request.getKey());
    byte[] start = new RowKey(Kind.VERSION, incarnation, 0, request.getStart()).toBytes();
    byte[] first = wanted.toBytes();
    byte[] from = Arrays.compareUnsigned(start, first) > 0 ? start : first;
    int requestedLimit = request.getLimit();
    int limit =
        requestedLimit <= 0 || requestedLimit > Limits.SCAN_ROWS_MAX
            ? Limits.SCAN_ROWS_MAX
            : requestedLimit;
    var page = ListConflictsResponse.newBuilder();
    long bytes = 0;
    try (RowStore.View view = store.uncachedSnapshot()) {
      for (RowStore.Entry entry : view.entries(from, wanted.toPrefixEndBytes(), STEP)) {
        RowKey key = RowKey.parse(entry.key());
        if (page.getConflictsCount() == limit || bytes >= Limits.SCAN_BYTES_MAX) {
          return page.setNext(key.rest()).build();
        }
        Conflict conflict = conflict(key, entry, request.getValueBytesMax());
        bytes += conflict.getSerializedSize();
        page.addConflicts(conflict);
      }
    }
    return page.build();
  }

  private Conflict conflict(RowKey key, RowStore.Entry entry, int valueBytesMax) {
    VersionKey write = VersionKey.parse(key);
    LostWrite lost = RecordCodec.decode(entry.key(), entry.value(), LostWrite.parser());
    Row row =
        new Row(lost.getFlags(), lost.getExpiresAtMillis(), write.version(), lost.getPayload());
    var conflict =
        Conflict.newBuilder()
            .setPosition(key.rest())
            .setKey(write.key())
            .setLost(toConflictingWrite(row, valueBytesMax))
            .setLostTo(lost.getLostTo());
    int slice = KeySlices.of(write.keyspaceIncarnation(), write.key());
    rows.get(new ReplicaKey(write.keyspaceIncarnation(), slice, write.key()))
        .ifPresent(present -> conflict.setPresent(toConflictingWrite(present, valueBytesMax)));
    return conflict.build();
  }

  private static ConflictingWrite toConflictingWrite(Row row, int valueBytesMax) {
    ByteString value = row.payload();
    boolean fits = valueBytesMax <= 0 || value.size() <= valueBytesMax;
    return ConflictingWrite.newBuilder()
        .setVersion(bytes(row.version()))
        .setDeleted(row.isDeleted())
        // A substring would keep the whole value on the heap.
        .setValue(fits ? value : ByteString.copyFrom(value.asReadOnlyByteBuffer(), valueBytesMax))
        .setValueBytes(value.size())
        .setExpiresAtMillis(row.expiryMillis())
        .build();
  }

  private static ByteString bytes(Version version) {
    return ByteString.copyFrom(version.toBytes());
  }
}
