package io.capstan.server.cluster.usage;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CrdtEntry;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.KeySlices;
import io.capstan.ring.PartKey;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.crdt.PartView;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.v1.Keyspace;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A reader that finds the logical size of stored rows: their keys and values as a user wrote them.
 * The siblings, set, map or counter under a key count as one row. Not thread-safe.
 */
final class LiveRows {
  /** The work of reading an entry, apart from its size, expressed in bytes. */
  static final int ENTRY_COST = 128;

  /** The work of positioning an iterator, expressed in bytes. */
  static final int SEEK_COST = 8 << 10;

  private static final int PAGE_ROWS = 1000;
  private static final long PAGE_BYTES = 1 << 20;
  private static final PageLimit EARLIER_PARTS = new PageLimit(16, PAGE_BYTES);
  private static final Sink DISCARD = (key, rows, bytes, expiryMillis) -> {};

  private final RowStore.View view;
  private final Keyspace keyspace;
  private final Holding holding;
  private final long nowMillis;
  private long cost;

  // The CRDT that the last entry belonged to.
  private @Nullable CrdtKey crdt;
  private @Nullable PartView state;
  private boolean isCounted;

  /** A receiver of live rows. A further value of the same CRDT has 0 rows. */
  interface Sink {
    void add(ByteString key, int rows, long bytes, long expiryMillis);
  }

  LiveRows(RowStore.View view, Keyspace keyspace, Holding holding, long nowMillis) {
    this.view = view;
    this.keyspace = keyspace;
    this.holding = holding;
    this.nowMillis = nowMillis;
  }

  /** Returns the work so far, in bytes. */
  long cost() {
    return cost;
  }

  /**
   * Reads a range until it ends or the work has reached {@code costMax}, but at least one entry.
   *
   * @return the stored key at which to continue, or null if the range has ended
   */
  byte @Nullable [] read(KeyRange range, long costMax, Sink sink) {
    long start = cost;
    byte[] from = range.from();
    crdt = null;
    do {
      long left = Math.max(1, costMax - (cost - start));
      var limit =
          new PageLimit(
              (int) Math.min(PAGE_ROWS, 1 + left / ENTRY_COST), Math.min(PAGE_BYTES, left));
      List<Entry> page = view.scan(from, range.to(), limit);
      if (keyspace.getSiblings() && cost == start && !page.isEmpty()) {
        readEarlierParts(RowKey.parse(page.get(0).key()));
      }
      cost += SEEK_COST;
      page.forEach(entry -> weigh(entry, sink));
      if (!limit.isReachedBy(page)) {
        return null;
      }
      from = RowKey.successor(page.get(page.size() - 1).key());
    } while (cost - start < costMax);
    return from;
  }

  /** Finds the state of a CRDT that began before the range, so that it is not counted again. */
  private void readEarlierParts(RowKey first) {
    CrdtKey.containing(first.rest())
        .map(owner -> Holding.key(keyspace, first.shard(), owner.prefix()).toBytes())
        .map(start -> view.scan(start, first.toBytes(), EARLIER_PARTS))
        .ifPresent(earlier -> earlier.forEach(entry -> weigh(entry, DISCARD)));
  }

  private void weigh(Entry entry, Sink sink) {
    cost += ENTRY_COST + entry.bytes();
    ByteString key = RowKey.parse(entry.key()).rest();
    if (holding.isMixed() && !SliceRanges.contains(holding.slices(), KeySlices.of(keyspace, key))) {
      return;
    }
    Row row = RowCodec.decode(entry.key(), entry.value());
    if (keyspace.getSiblings()) {
      CrdtKey.containing(key).ifPresent(owner -> weighCrdt(owner, key, row, sink));
    } else if (row.isLiveAt(nowMillis)) {
      sink.add(key, 1, (long) key.size() + row.payload().size(), row.expiryMillis());
    }
  }

  private void weighCrdt(CrdtKey owner, ByteString key, Row row, Sink sink) {
    PartView parts = state;
    if (parts == null || !owner.equals(crdt)) {
      parts = new PartView(owner, row.isCrdt() ? row : null);
      crdt = owner;
      state = parts;
      isCounted = false;
    }
    if (!row.isCrdt()) {
      PartKey part = PartKey.parse(key).orElse(null);
      if (part != null && parts.shown(new Part(part, row)).isPresent()) {
        addValue(owner, part.name().size() + row.payload().size(), row.expiryMillis(), sink);
      }
    } else if (owner.isCounter() && !row.isRemoval()) {
      addValue(owner, Long.BYTES, 0, sink);
    } else {
      for (CrdtEntry each : parts.state().getEntriesList()) {
        addValue(
            owner, each.getName().size() + each.getValue().size(), each.getExpiresAtMillis(), sink);
      }
    }
  }

  private void addValue(CrdtKey owner, long bytes, long expiryMillis, Sink sink) {
    if (expiryMillis == 0 || nowMillis < expiryMillis) {
      sink.add(
          owner.key(),
          isCounted ? 0 : 1,
          bytes + (isCounted ? 0 : owner.key().size()),
          expiryMillis);
      isCounted = true;
    }
  }
}
