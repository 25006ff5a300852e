package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.IndexEntry;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.IndexState;
import io.capstan.log.v1.ReverseRecord;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.index.IndexHeads;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.RowReader.IndexPage;
import io.capstan.server.strong.apply.RowReader.IndexScan;
import io.capstan.server.strong.apply.RowReader.IndexedRow;
import io.capstan.server.strong.apply.RowReader.ScanLimit;
import io.capstan.v1.IndexDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The reader of one page of a query from one view of a shard (protocols/indexes.md R36). Its work
 * has the limits of a scan's page. Not thread-safe.
 */
final class IndexPages {
  private final RowStore.View view;
  private final ShardKeys keys;
  private final IndexScan scan;
  private final ShardTime time;
  private final StoredRecords records;
  private final IndexState state;
  private long readBytes;

  /** Throws unless the index is ready in the view. */
  IndexPages(RowStore.View view, ShardKeys keys, IndexScan scan, ShardTime time) {
    this.view = view;
    this.keys = keys;
    this.scan = scan;
    this.time = time;
    this.records = new StoredRecords(view, keys.indexes(scan.keyspaceIncarnation()));
    this.state = requireReady(scan.range().index());
  }

  private IndexState requireReady(IndexDefinition index) {
    IndexHead head = IndexHeads.read(records);
    IndexState found = IndexHeads.state(head, index);
    if (found == null && IndexHeads.version(head) >= index.getId()) {
      throw CapstanException.of(
          Failure.INDEX_UNKNOWN, "the index %s has been dropped".formatted(index.getName()));
    }
    if (found == null || found.hasCursor()) {
      throw CapstanException.of(
          Failure.INDEX_BUILDING,
          "the index %s is still being built, and shard %d has done %d rows; kv index list shows the progress of all shards"
              .formatted(
                  index.getName(),
                  keys.shard(),
                  found == null
                      ? 0
                      : found.getIndexedRows()
                          + found.getSkippedRows()
                          + found.getOversizedRows()));
    }
    return found;
  }

  IndexPage read(ScanLimit limit) {
    ByteString prefix = IndexKeys.entries(state.getId(), scan.tag());
    int offset = RowKey.PREFIX_BYTES + prefix.size();
    List<IndexedRow> rows = new ArrayList<>();
    long bytes = 0;
    int skipped = 0;
    ByteString last = null;
    for (Entry entry : entries(prefix, limit)) {
      if (ShardRows.isFull(limit, rows.size(), bytes, readBytes, skipped)) {
        return new IndexPage(rows, last);
      }
      last = UnsafeByteOperations.unsafeWrap(entry.key(), offset, entry.key().length - offset);
      Optional<IndexedRow> row = row(last, entry, limit.keysOnly());
      if (row.isPresent()) {
        rows.add(row.get());
        bytes += last.size() + row.get().key().size() + row.get().row().payload().size();
      } else {
        skipped++;
      }
    }
    return new IndexPage(rows, null);
  }

  private Iterable<Entry> entries(ByteString prefix, ScanLimit limit) {
    return view.entries(
        records.diskKey(prefix.concat(scan.range().remaining().getStart())),
        records.diskKey(prefix.concat(scan.range().remaining().getEnd())),
        scan.range().reverse() ? ScanOrder.REVERSE : ScanOrder.FORWARD,
        ShardRows.stepLimit(limit));
  }

  /** Returns an entry's row, unless the query omits it or returns it at another entry. */
  private Optional<IndexedRow> row(ByteString sortKey, Entry entry, boolean keyOnly) {
    readBytes += entry.bytes();
    IndexEntry value = RecordCodec.decode(entry.key(), entry.value(), IndexEntry.parser());
    int valuesBytes = sortKey.size() - value.getKeyBytes();
    ByteString key = sortKey.substring(valuesBytes);
    if (!scan.filter().test(key)
        || (value.getSeveral() && !isFirstMatch(key, sortKey.substring(0, valuesBytes)))) {
      return Optional.empty();
    }
    Row row = stored(key);
    if (!row.isLiveAt(time.millis())) {
      return Optional.empty();
    }
    Row wanted = keyOnly ? ShardRows.withoutPayload(row) : row;
    return Optional.of(new IndexedRow(sortKey, key, time.withWallExpiry(wanted)));
  }

  private boolean isFirstMatch(ByteString key, ByteString encoding) {
    ReverseRecord record = records.get(IndexKeys.reverseRecord(key), ReverseRecord.parser());
    ReverseRecord.Part part = record == null ? null : IndexHeads.part(record, state);
    if (record == null || part == null) {
      throw inconsistent("reverse record");
    }
    readBytes += record.getSerializedSize();
    return scan.range().firstMatch(part.getEncodingsList()).equals(Optional.of(encoding));
  }

  private Row stored(ByteString key) {
    byte[] diskKey = keys.row(scan.keyspaceIncarnation(), key).toBytes();
    byte[] value = view.get(diskKey);
    if (value == null) {
      throw inconsistent("row");
    }
    readBytes += value.length;
    return RowCodec.decode(diskKey, value);
  }

  private IllegalStateException inconsistent(String missing) {
    return new IllegalStateException(
        "an entry of the index %s in shard %d has no %s; drop the index and create it again"
            .formatted(scan.range().index().getName(), keys.shard(), missing));
  }
}
