package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.client.Row;
import io.capstan.client.shell.bulk.load.RowLoad;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.AppliedRecords;
import io.capstan.server.strong.apply.StoredRecords;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A merging iterator over the live rows of one keyspace in a backup. If replicas differ, the last
 * write wins, and in a STRONG keyspace the first source. Deleted and expired rows are skipped. A
 * row with a lease counts as expired, because no client renews that lease in another cluster. Not
 * thread-safe.
 */
final class KeyspaceRows implements RowLoad.Rows {
  static final Comparator<ByteString> KEY_ORDER = ByteString.unsignedLexicographicalComparator();

  private static final PageLimit STEP = new PageLimit(1000, 1 << 20);

  private final int incarnation;
  private final boolean hasLeases;
  private final boolean strong;
  private final InstantSource clock;
  private final PriorityQueue<Cursor> cursors = new PriorityQueue<>();
  private final @Nullable CrdtParts crdts;
  private long expired;

  /**
   * A store and the shards or slices to read from it, in ascending order.
   *
   * @param counts whether the row with an on-disk key is part of the backup
   * @param start the first user key to read in each shard or slice
   */
  record Source(
      RowStore.View view,
      List<Integer> shardsOrSlices,
      Predicate<byte[]> counts,
      ByteString start) {
    Source(RowStore.View view, List<Integer> shardsOrSlices) {
      this(view, shardsOrSlices, key -> true, ByteString.EMPTY);
    }
  }

  KeyspaceRows(
      Keyspace keyspace, List<Source> sources, InstantSource clock, boolean hasCrdtStates) {
    this.incarnation = keyspace.getIncarnation();
    this.hasLeases = keyspace.hasHistory();
    this.strong = keyspace.getMode() == Mode.MODE_STRONG;
    this.clock = clock;
    this.crdts = keyspace.getSiblings() ? new CrdtParts(hasCrdtStates) : null;
    for (int rank = 0; rank < sources.size(); rank++) {
      advance(new Cursor(sources.get(rank), rank));
    }
  }

  private void advance(Cursor cursor) {
    while (cursor.advance()) {
      if (cursor.counts.test(cursor.entry().key())) {
        cursors.add(cursor);
        return;
      }
    }
  }

  /** Returns the number of expired rows skipped so far. */
  long expired() {
    return expired;
  }

  /** A row to restore, whose expiry is in wall-clock time. */
  record Live(ByteString key, io.capstan.server.core.Row row) {}

  @Override
  public @Nullable Row next() {
    Live live = nextLive();
    return live == null ? null : toClientRow(live.key(), live.row());
  }

  @Nullable Live nextLive() {
    if (crdts != null) {
      return nextPart(crdts);
    }
    for (Merged next = merged(); next != null; next = merged()) {
      io.capstan.server.core.Row row = next.time().withWallExpiry(next.row());
      if (next.row().isLiveAt(next.time().millis())
          && row.isLiveAt(clock.millis())
          && !next.cursor().isLeased(next.diskKey())) {
        return new Live(next.key(), row);
      }
      expired += row.isDeleted() ? 0 : 1;
    }
    return null;
  }

  /** Returns the next row of a STRONG keyspace, even if it has expired. */
  @Nullable Row nextStored() {
    for (Merged next = merged(); next != null; next = merged()) {
      if (!next.row().isDeleted()) {
        return toClientRow(next.key(), next.time().withWallExpiry(next.row()));
      }
    }
    return null;
  }

  private @Nullable Live nextPart(CrdtParts parts) {
    while (true) {
      Part part = parts.poll();
      if (part == null) {
        Merged next = merged();
        if (next == null) {
          return null;
        }
        parts.add(next.key(), next.row());
        if (cursors.isEmpty()) {
          parts.flush();
        }
      } else if (part.row().isLiveAt(clock.millis())) {
        return new Live(part.key().row(), part.row());
      } else {
        expired += part.row().isDeleted() ? 0 : 1;
      }
    }
  }

  /** The merge of all replicas' rows of one key. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  private record Merged(
      byte[] diskKey, io.capstan.server.core.Row row, ShardTime time, Cursor cursor) {
    ByteString key() {
      return RowKey.parse(diskKey).rest();
    }
  }

  private @Nullable Merged merged() {
    Cursor first = cursors.poll();
    if (first == null) {
      return null;
    }
    byte[] key = first.entry().key();
    byte[] value = first.entry().value();
    io.capstan.server.core.Row row = first.row();
    ShardTime time = first.time;
    advance(first);
    Cursor same = cursors.peek();
    while (same != null && compareKeys(same.entry().key(), key) == 0) {
      if (!strong && !Arrays.equals(value, same.entry().value())) {
        row = LastWriteWins.merge(row, same.row()).row();
      }
      advance(cursors.remove());
      same = cursors.peek();
    }
    return new Merged(key, row, time, first);
  }

  private int compareKeys(byte[] a, byte[] b) {
    // Shards are merged by user key, because the target may divide the keys differently.
    int from = strong ? RowKey.PREFIX_BYTES : 0;
    return Arrays.compareUnsigned(a, from, a.length, b, from, b.length);
  }

  private static Row toClientRow(ByteString key, io.capstan.server.core.Row row) {
    Optional<Instant> expiry =
        row.expiryMillis() == 0
            ? Optional.empty()
            : Optional.of(Instant.ofEpochMilli(row.expiryMillis()));
    return new Row(key.toByteArray(), row.payload().toByteArray(), row.version().toBytes(), expiry);
  }

  /** A cursor over the rows of one store, in on-disk key order. */
  private final class Cursor implements Comparable<Cursor> {
    private final int rank;
    private final RowStore.View view;
    private final Iterator<Integer> shardsOrSlices;
    private final Predicate<byte[]> counts;
    private final ByteString start;
    private Iterator<Entry> rows = Collections.emptyIterator();
    private @Nullable Entry at;

    /**
     * The clock of the STRONG shard being read, against which its rows expire. Stays zero for
     * EVENTUAL keyspaces, whose rows expire by the wall clock.
     */
    private ShardTime time = ShardTime.ZERO;

    Cursor(Source source, int rank) {
      this.rank = rank;
      this.view = source.view();
      this.counts = source.counts();
      this.start = source.start();
      this.shardsOrSlices = source.shardsOrSlices().iterator();
    }

    /** Moves to the next row. Returns false if there is none. */
    boolean advance() {
      while (!rows.hasNext() && shardsOrSlices.hasNext()) {
        ShardKeys keys = new ShardKeys(shardsOrSlices.next());
        if (strong) {
          time = AppliedRecords.read(view, keys).map(ShardTime::of).orElse(ShardTime.ZERO);
        }
        byte[] end = keys.row(incarnation, ByteString.EMPTY).toPrefixEndBytes();
        rows = view.entries(keys.row(incarnation, start).toBytes(), end, STEP).iterator();
      }
      at = rows.hasNext() ? rows.next() : null;
      return at != null;
    }

    boolean isLeased(byte[] diskKey) {
      if (!hasLeases) {
        return false;
      }
      RowKey key = RowKey.parse(diskKey);
      var history = new StoredRecords(view, new ShardKeys(key.shard()), incarnation);
      return HistoryView.isLeased(history, key.rest());
    }

    Entry entry() {
      if (at == null) {
        throw new IllegalStateException("the cursor is not positioned on a row");
      }
      return at;
    }

    io.capstan.server.core.Row row() {
      return RowCodec.decode(entry().key(), entry().value());
    }

    @Override
    public int compareTo(Cursor other) {
      int order = compareKeys(entry().key(), other.entry().key());
      return order != 0 ? order : Integer.compare(rank, other.rank);
    }
  }
}
