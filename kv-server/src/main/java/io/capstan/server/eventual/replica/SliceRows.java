package io.capstan.server.eventual.replica;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.index.PageKeys;
import io.capstan.server.eventual.index.RowIndexes;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.RangeCursor;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.StoredKeyspaces;
import io.capstan.util.Sha256;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The reader of this node's rows in EVENTUAL keyspaces, including tombstones and expired rows.
 * Thread-safe, even while {@link ReplicaWriter} writes. Every method may read from disk.
 */
public final class SliceRows {
  private static final int STEP_ROWS = 256;
  private static final long STEP_BYTES = 256 << 10;

  /** A page that is restricted to some parts of a slice ends after skipping this many rows. */
  private static final int SKIPPED_MAX = 1 << 16;

  /** A page without payloads ends after reading this much, so that other pages can run. */
  private static final long READ_BYTES_MAX = 64L << 20;

  private final RowStore store;

  public SliceRows(RowStore store) {
    this.store = store;
  }

  public long diskBytes() {
    return store.diskBytes();
  }

  public Optional<Row> get(ReplicaKey key) {
    return Optional.ofNullable(get(key.toBytes()));
  }

  @Nullable Row get(byte[] diskKey) {
    byte[] value = store.get(diskKey);
    return value == null ? null : RowCodec.decode(diskKey, value);
  }

  RowStore store() {
    return store;
  }

  /** Returns a page from one snapshot, merged in scan order across the requested slices. */
  RowPage page(PageRequest request) {
    if (PageKeys.applyTo(request)) {
      try (RowStore.View view = store.snapshot()) {
        Optional<List<RowKey>> keys = PageKeys.find(view, request);
        if (keys.isPresent()) {
          return lookUp(view, keys.get(), request);
        }
      }
    }
    return scan(request);
  }

  private RowPage scan(PageRequest request) {
    // Versions-only pages come from anti-entropy, which scans all rows, so bypass the cache.
    try (RowStore.View view =
        request.versionsOnly() ? store.uncachedSnapshot() : store.snapshot()) {
      PriorityQueue<Cursor> cursors =
          new PriorityQueue<>(Comparator.comparing(Cursor::key, request.order().comparator()));
      List<KeyRange> ranges =
          request.slices().stream().map(slice -> range(request, slice)).toList();
      // One more row supplies the next page's key, so that a single slice needs a single seek.
      int stepRows =
          ranges.size() == 1
              ? Math.min(request.rows(), STEP_ROWS) + 1
              : Math.min(STEP_ROWS, request.rows() / Math.max(1, ranges.size()) + 2);
      for (RangeCursor rows : RangeCursor.open(view, ranges, request.order(), limit(stepRows))) {
        Cursor cursor = new Cursor(rows);
        if (cursor.advance()) {
          cursors.add(cursor);
        }
      }
      return merge(cursors, request);
    }
  }

  private static KeyRange range(PageRequest request, int slice) {
    return PageKeys.range(request, RowKey.Kind.ROW, slice);
  }

  /** Returns the page of the keys that an index has found, which may end with the next page's. */
  private static RowPage lookUp(RowStore.View view, List<RowKey> keys, PageRequest request) {
    PageRows page = new PageRows(request);
    for (int i = 0; i < keys.size(); i++) {
      if (i == request.rows() || page.isFull()) {
        return page.endingAt(keys.get(i).rest());
      }
      byte[] diskKey = keys.get(i).toBytes();
      byte[] value = view.get(diskKey);
      if (value != null) {
        page.add(keys.get(i).rest(), RowCodec.decode(diskKey, value));
      }
    }
    return page.endingAt(null);
  }

  private static RowPage merge(PriorityQueue<Cursor> cursors, PageRequest request) {
    PageRows page = new PageRows(request);
    int skipped = 0;
    for (Cursor first = cursors.poll(); first != null; first = cursors.poll()) {
      if (page.isFull() || skipped == SKIPPED_MAX) {
        return page.endingAt(first.key());
      }
      if (request.subranges().include(first.key())) {
        page.add(first.key(), first.row());
      } else {
        skipped++;
      }
      if (first.advance()) {
        cursors.add(first);
      }
    }
    return page.endingAt(null);
  }

  /**
   * Computes the digest of one slice of a keyspace by scanning it.
   *
   * @param purgedMillis rows deleted or expired before this time are excluded, because each replica
   *     removes them at its own pace
   */
  public SliceSum sum(int keyspaceIncarnation, int slice, long purgedMillis) {
    return sum(keyspaceIncarnation, slice, purgedMillis, bytes -> {});
  }

  /** Returns the same sum, and passes the size of each row to {@code onRead}, which may block. */
  public SliceSum sum(int keyspaceIncarnation, int slice, long purgedMillis, LongConsumer onRead) {
    MessageDigest sha256 = Sha256.begin();
    SliceSum sum = SliceSum.EMPTY;
    RowKey prefix = new ShardKeys(slice).row(keyspaceIncarnation, ByteString.EMPTY);
    try (RowStore.View view = store.uncachedSnapshot()) {
      for (Entry entry : view.entries(prefix, limit(STEP_ROWS))) {
        onRead.accept(entry.bytes());
        if (purgedMillis == 0 || !isPurgeable(entry, purgedMillis)) {
          sum = sum.plus(entry.key(), entry.value(), sha256);
        }
      }
    }
    return sum;
  }

  private static boolean isPurgeable(Entry entry, long purgedMillis) {
    Row row = RowCodec.decode(entry.key(), entry.value());
    return LastWriteWins.removableFromMillis(row) < purgedMillis;
  }

  public boolean hasRows(int keyspaceIncarnation, int slice) {
    RowKey prefix = new ShardKeys(slice).row(keyspaceIncarnation, ByteString.EMPTY);
    try (RowStore.View view = store.snapshot()) {
      return !view.scan(prefix.toBytes(), prefix.toPrefixEndBytes(), PageLimit.FIRST).isEmpty();
    }
  }

  /** Deletes all rows of a slice. Called only by {@link ReplicaWriter}. */
  static void remove(RowStore store, RowIndexes indexes, int slice) {
    RowStore.Batch batch = new RowStore.Batch();
    try (RowStore.View view = store.snapshot()) {
      for (int keyspace : StoredKeyspaces.of(view, RowKey.Kind.ROW)) {
        RowKey prefix = new ShardKeys(slice).row(keyspace, ByteString.EMPTY);
        batch.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
        indexes.sliceRemoved(batch, new KeyspaceSlice(keyspace, slice));
      }
    }
    store.write(batch);
  }

  private static PageLimit limit(int rows) {
    return new PageLimit(rows, STEP_BYTES);
  }

  private static Row withoutPayload(Row row) {
    return new Row(row.flags(), row.expiryMillis(), row.version(), ByteString.EMPTY);
  }

  /** The rows of a page that is being filled. */
  private static final class PageRows {
    private final PageRequest request;
    private final List<RowPage.Entry> rows = new ArrayList<>();
    private long bytes;
    private long readBytes;

    PageRows(PageRequest request) {
      this.request = request;
    }

    boolean isFull() {
      return rows.size() == request.rows()
          || bytes >= request.bytes()
          || readBytes >= READ_BYTES_MAX;
    }

    void add(ByteString key, Row stored) {
      RowPage.Entry row =
          new RowPage.Entry(key, request.versionsOnly() ? withoutPayload(stored) : stored);
      rows.add(row);
      bytes += row.bytes();
      readBytes += stored.payload().size();
    }

    RowPage endingAt(@Nullable ByteString next) {
      return new RowPage(rows, next);
    }
  }

  /** A cursor over the rows of one slice. */
  private static final class Cursor {
    private final RangeCursor rows;
    private ByteString key = ByteString.EMPTY;

    Cursor(RangeCursor rows) {
      this.rows = rows;
    }

    /** Moves to the next row, and returns false if there is none. */
    boolean advance() {
      boolean found = rows.advance();
      key =
          found
              ? ByteString.copyFrom(
                  rows.key(), RowKey.PREFIX_BYTES, rows.key().length - RowKey.PREFIX_BYTES)
              : ByteString.EMPTY;
      return found;
    }

    ByteString key() {
      return key;
    }

    Row row() {
      return RowCodec.decode(rows.key(), rows.value());
    }
  }
}
