package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.StoreUnreadableException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cursor over the rows that one section of a slice's due index lists for a span of time. Each
 * page has its own snapshot. Not thread-safe.
 */
public final class DueRows {
  private static final Logger LOG = LoggerFactory.getLogger(DueRows.class);
  private static final PageLimit PAGE = new PageLimit(256, 256 << 10);

  private final RowStore store;
  private final KeyspaceSlice slice;
  private final Due due;
  private final Function<byte[], @Nullable Row> known;
  private final byte[] to;
  private byte[] from;
  private boolean hasNext = true;
  private long laterMillis = Due.NEVER;

  DueRows(
      RowStore store,
      KeyspaceSlice slice,
      Due due,
      long fromMillis,
      long toMillis,
      Function<byte[], @Nullable Row> known) {
    this.store = store;
    this.slice = slice;
    this.due = due;
    this.known = known;
    this.from = keyAt(fromMillis);
    this.to = keyAt(Math.max(fromMillis, toMillis));
  }

  public boolean hasNext() {
    return hasNext;
  }

  /** Returns the next rows without their payloads, or empty if the caller must scan the slice. */
  public Optional<List<RowPage.Entry>> next() {
    // The writer is about to read the same blocks, so they are cached.
    try (View view = store.snapshot()) {
      return nextEntries(view).map(entries -> rows(view, entries));
    }
  }

  /** Returns the first time listed after the span, or {@link Long#MAX_VALUE}. Call it last. */
  public long laterMillis() {
    return laterMillis;
  }

  private Optional<List<Entry>> nextEntries(View view) {
    try {
      if (!IndexCoverage.includes(view, slice.keyspaceIncarnation(), List.of(slice.slice()))) {
        return Optional.empty();
      }
      List<Entry> page = Arrays.equals(from, to) ? List.of() : view.scan(from, to, PAGE);
      hasNext = PAGE.isReachedBy(page);
      if (hasNext) {
        from = RowKey.successor(page.get(page.size() - 1).key());
      } else if (IndexKeys.millisOfDue(to) != Due.NEVER) {
        List<Entry> later = view.scan(to, keyAt(Due.NEVER), PageLimit.FIRST);
        laterMillis = later.isEmpty() ? Due.NEVER : IndexKeys.millisOfDue(later.get(0).key());
      }
      return Optional.of(page);
    } catch (StoreUnreadableException e) {
      LOG.debug("Scanning {} because its due index is unreadable", slice, e);
      return Optional.empty();
    }
  }

  private List<RowPage.Entry> rows(View view, List<Entry> entries) {
    List<RowPage.Entry> rows = new ArrayList<>();
    for (Entry entry : entries) {
      RowKey key = IndexKeys.rowOf(entry);
      byte[] diskKey = key.toBytes();
      Row row = known.apply(diskKey);
      row = row == null ? readHeader(view, diskKey) : row;
      if (row != null) {
        rows.add(new RowPage.Entry(key.rest(), row));
      }
    }
    return rows;
  }

  private static @Nullable Row readHeader(View view, byte[] diskKey) {
    byte[] value = view.get(diskKey);
    if (value == null) {
      return null;
    }
    Row row = RowCodec.decode(diskKey, value);
    return new Row(row.flags(), row.expiryMillis(), row.version(), ByteString.EMPTY);
  }

  private byte[] keyAt(long millis) {
    return IndexKeys.due(IndexKeys.prefix(Kind.ROW, slice), due, millis);
  }
}
