package io.capstan.server.strong.apply;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.DeleteRange;
import io.capstan.server.core.Effect;
import io.capstan.server.core.MutableRows;
import io.capstan.server.core.Row;
import io.capstan.server.core.history.Records;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.RowReader.ScanRange;
import io.capstan.v1.KeyRange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A shard's rows while an entry is being applied: the stored rows overlaid with the entry's changes
 * so far. The changes reach the store only through {@link #addTo}.
 *
 * <p>The {@link ExpiryIndex} and the {@link PendingIndexes} are updated together with the rows.
 * Confined to the apply thread.
 */
final class PendingRows implements MutableRows {
  /**
   * The per-row byte budget of a range deletion. Rows are read before they are deleted, so fewer
   * large rows are deleted at a time.
   */
  private static final int REMOVED_ROW_BYTES = 4096;

  private static final PageLimit SCAN_PAGE = new PageLimit(128, 256 << 10);

  private final RowStore store;
  private final ShardKeys keys;
  private final ExpiryIndex index;
  private final PendingIndexes indexes;
  private final PendingExpiries expiries;
  // Never contains Effect.None.
  private final Map<RowKey, Effect> effects = new LinkedHashMap<>();
  // The effects by disk key, or null until a scan needs them.
  private @Nullable NavigableMap<byte[], Effect> sorted;
  // The rows read so far, and the expired rows that needed no read.
  private final Map<RowKey, StoredRow> storedRows = new HashMap<>();
  private final List<RowKey> droppedPrefixes = new ArrayList<>();
  // Histories, idempotency keys, feeds and secondary indexes, by key prefix.
  private final Map<RowKey, PendingRecords> records = new HashMap<>();
  private int expiredRows;

  PendingRows(
      RowStore store,
      ShardKeys keys,
      ExpiryIndex index,
      ShardIndexes indexes,
      boolean repeatsExpiry) {
    this.store = store;
    this.keys = keys;
    this.index = index;
    this.indexes =
        new PendingIndexes(indexes, keyspace -> records(keys.indexes(keyspace)), this::scanInBulk);
    this.expiries = new PendingExpiries(keys, index, repeatsExpiry);
  }

  @Override
  public @Nullable Row get(int keyspaceIncarnation, ByteString key) {
    RowKey rowKey = keys.row(keyspaceIncarnation, key);
    Effect effect = effects.get(rowKey);
    return effect == null ? read(rowKey) : rowOf(effect);
  }

  @Override
  public long expiryMillis(int keyspaceIncarnation, ByteString key) {
    RowKey rowKey = keys.row(keyspaceIncarnation, key);
    Effect effect = effects.get(rowKey);
    if (effect == null) {
      return indexed(rowKey).expiryMillis();
    }
    return effect instanceof Effect.Store stored ? stored.row().expiryMillis() : 0;
  }

  private @Nullable Row read(RowKey rowKey) {
    byte[] diskKey = rowKey.toBytes();
    byte[] value = store.get(diskKey);
    if (value == null) {
      storedRows.put(rowKey, StoredRow.ABSENT);
      return null;
    }
    Row row = RowCodec.decode(diskKey, value);
    storedRows.put(rowKey, new StoredRow(row.expiryMillis(), value.length));
    return row;
  }

  @Override
  public void change(int keyspaceIncarnation, ByteString key, Effect effect) {
    if (!(effect instanceof Effect.None)) {
      RowKey rowKey = keys.row(keyspaceIncarnation, key);
      effects.put(rowKey, effect);
      if (sorted != null) {
        sorted.put(rowKey.toBytes(), effect);
      }
      indexes.change(keyspaceIncarnation, key, rowOf(effect));
    }
  }

  @Override
  public void scan(int keyspaceIncarnation, KeyRange range, Visitor visitor) {
    var bounds =
        new ScanRange(keyspaceIncarnation, ByteString.EMPTY, range.getStart(), range.getEnd());
    byte[] from = ShardRows.firstKey(keys, bounds);
    byte[] to = ShardRows.endKey(keys, bounds);
    if (Arrays.compareUnsigned(from, to) < 0) {
      try (RowStore.View view = store.snapshot()) {
        merge(view.entries(from, to, SCAN_PAGE), sorted().subMap(from, true, to, false), visitor);
      }
    }
  }

  private void scanInBulk(int keyspace, ByteString start, int rows, Visitor visitor) {
    byte[] from = keys.row(keyspace, start).toBytes();
    byte[] to = keys.row(keyspace, ByteString.EMPTY).toPrefixEndBytes();
    try (RowStore.View view = store.uncachedSnapshot()) {
      merge(
          view.entries(from, to, new PageLimit(rows, SCAN_PAGE.bytes())),
          sorted().subMap(from, true, to, false),
          visitor);
    }
  }

  private NavigableMap<byte[], Effect> sorted() {
    if (sorted == null) {
      NavigableMap<byte[], Effect> all = new TreeMap<>(Arrays::compareUnsigned);
      effects.forEach((rowKey, effect) -> all.put(rowKey.toBytes(), effect));
      sorted = all;
    }
    return sorted;
  }

  private static void merge(
      Iterable<Entry> stored, NavigableMap<byte[], Effect> changes, Visitor visitor) {
    NavigableMap<byte[], Effect> rest = changes;
    for (Entry entry : stored) {
      Effect change = rest.get(entry.key());
      Row row = change == null ? RowCodec.decode(entry.key(), entry.value()) : rowOf(change);
      if (!visitAll(rest.headMap(entry.key()), visitor)
          || !visitor.visit(RowKey.parse(entry.key()).rest(), row, entry.value().length)) {
        return;
      }
      rest = changes.tailMap(entry.key(), false);
    }
    var unused = visitAll(rest, visitor);
  }

  private static boolean visitAll(SortedMap<byte[], Effect> changes, Visitor visitor) {
    for (var change : changes.entrySet()) {
      if (!visitor.visit(RowKey.parse(change.getKey()).rest(), rowOf(change.getValue()), 0)) {
        return false;
      }
    }
    return true;
  }

  private static @Nullable Row rowOf(Effect effect) {
    return effect instanceof Effect.Store stored ? stored.row() : null;
  }

  @Override
  public void expire(long shardTimeMillis, int rowsMax, Expiries observer) {
    Predicate<RowKey> postponed =
        due -> observer.postpones(due.keyspaceIncarnation(), ShardKeys.userKeyOf(due));
    for (RowKey indexKey : index.takeDue(store, shardTimeMillis, rowsMax, postponed)) {
      RowKey rowKey = keys.row(indexKey.keyspaceIncarnation(), ShardKeys.userKeyOf(indexKey));
      long expiryMillis = ShardKeys.expiryMillisOf(indexKey);
      if (indexes.postpones(rowKey.keyspaceIncarnation())) {
        index.add(rowKey.keyspaceIncarnation(), expiryMillis); // It stays due.
        continue;
      }
      index
          .checksums()
          .verify(store, indexKey)
          .ifPresent(row -> storedRows.putIfAbsent(rowKey, row));
      if (stored(rowKey).expiryMillis() != expiryMillis) {
        throw new IllegalStateException(
            "the expiry index says that "
                + rowKey
                + " expires at "
                + expiryMillis
                + ", but the row does not match");
      }
      effects.put(rowKey, Effect.REMOVE);
      indexes.change(rowKey.keyspaceIncarnation(), rowKey.rest(), null);
      observer.removed(rowKey.keyspaceIncarnation(), rowKey.rest(), expiryMillis);
      expiredRows++;
    }
  }

  /** Returns the number of rows that {@link #expire} has removed. */
  int expiredRows() {
    return expiredRows;
  }

  @Override
  public Removed removeRange(
      int keyspaceIncarnation,
      DeleteRange range,
      Predicate<ByteString> filter,
      long shardTimeMillis,
      int rowsMax,
      BiConsumer<ByteString, Row> removed) {
    ScanRange keysWanted =
        new ScanRange(keyspaceIncarnation, range.getPrefix(), range.getStart(), range.getEnd());
    byte[] from = ShardRows.firstKey(keys, keysWanted);
    byte[] end = ShardRows.endKey(keys, keysWanted);
    byte[] to = readRange(from, end, filter, rowsMax);
    sorted = null;
    long live = 0;
    for (Map.Entry<RowKey, Effect> effect : effects.entrySet()) {
      if (isWithin(effect.getKey().toBytes(), from, to) && filter.test(effect.getKey().rest())) {
        if (effect.getValue() instanceof Effect.Store stored) {
          live += stored.row().isLiveAt(shardTimeMillis) ? 1 : 0;
          removed.accept(effect.getKey().rest(), stored.row());
          indexes.change(keyspaceIncarnation, effect.getKey().rest(), null);
        }
        effect.setValue(Effect.REMOVE);
      }
    }
    return new Removed(live, Arrays.equals(to, end) ? ByteString.EMPTY : RowKey.parse(to).rest());
  }

  /**
   * Loads the first stored rows of a range into the overlay, except those that the entry has
   * already changed. Removes their index entries at once, because that work also limits the range.
   *
   * @return the first key that was not loaded
   */
  private byte[] readRange(byte[] from, byte[] to, Predicate<ByteString> filter, int rowsMax) {
    long bytesMax = (long) rowsMax * REMOVED_ROW_BYTES;
    try (RowStore.View view = store.snapshot()) {
      int rows = 0;
      long bytes = 0;
      for (Entry entry : view.entries(from, to, new PageLimit(rowsMax + 1, bytesMax))) {
        RowKey rowKey = RowKey.parse(entry.key());
        int keyspace = rowKey.keyspaceIncarnation();
        if (rows == rowsMax || bytes >= bytesMax || (rows > 0 && indexes.postpones(keyspace))) {
          return entry.key();
        }
        if (filter.test(rowKey.rest())) {
          Row row = RowCodec.decode(entry.key(), entry.value());
          storedRows.put(rowKey, new StoredRow(row.expiryMillis(), entry.value().length));
          effects.putIfAbsent(rowKey, new Effect.Store(row));
          indexes.change(keyspace, rowKey.rest(), null);
        }
        rows++;
        bytes += entry.value().length;
      }
    }
    return to;
  }

  private static boolean isWithin(byte[] key, byte[] from, byte[] to) {
    return Arrays.compareUnsigned(key, from) >= 0 && Arrays.compareUnsigned(key, to) < 0;
  }

  @Override
  public Records.Writable history(int keyspaceIncarnation) {
    return records(keys.history(keyspaceIncarnation, ByteString.EMPTY));
  }

  @Override
  public Records.Writable idempotency(int keyspaceIncarnation) {
    return records(keys.idempotency(keyspaceIncarnation));
  }

  @Override
  public Records.Writable feed(int keyspaceIncarnation) {
    return records(keys.feed(keyspaceIncarnation));
  }

  @Override
  public PendingIndexes indexes() {
    return indexes;
  }

  private PendingRecords records(RowKey prefix) {
    return records.computeIfAbsent(
        prefix, unused -> new PendingRecords(new StoredRecords(new LiveView(store), prefix)));
  }

  /** Drops a keyspace. It must not be accessed afterward, because the store still has its rows. */
  @Override
  public void drop(int keyspaceIncarnation) {
    effects.keySet().removeIf(rowKey -> rowKey.keyspaceIncarnation() == keyspaceIncarnation);
    droppedPrefixes.add(keys.row(keyspaceIncarnation, ByteString.EMPTY));
    dropRecords(keys.history(keyspaceIncarnation, ByteString.EMPTY));
    dropRecords(keys.feed(keyspaceIncarnation));
    dropRecords(keys.indexes(keyspaceIncarnation));
    indexes.drop(keyspaceIncarnation);
    if (index.has(keyspaceIncarnation)) {
      droppedPrefixes.add(keys.expiries(keyspaceIncarnation));
      index.drop(keyspaceIncarnation);
    }
  }

  @Override
  public void dropIdempotency(int keyspaceIncarnation) {
    dropRecords(keys.idempotency(keyspaceIncarnation));
  }

  private void dropRecords(RowKey prefix) {
    records.remove(prefix);
    if (new LiveView(store).entries(prefix, PageLimit.FIRST).iterator().hasNext()) {
      droppedPrefixes.add(prefix);
    }
  }

  /** Returns true if the entry removes a row, or stores one that will expire. */
  boolean removesRows() {
    for (Effect effect : effects.values()) {
      if (!(effect instanceof Effect.Store stored) || stored.row().expiryMillis() != 0) {
        return true;
      }
    }
    return false;
  }

  /** Passes the keys of the changed rows and idempotency records to the action. */
  void forEachChanged(Consumer<RowKey> action) {
    effects.keySet().forEach(action);
    records.forEach((prefix, pending) -> {
      if (prefix.kind() == RowKey.Kind.IDEMPOTENCY) {
        pending.forEachChanged(action);
      }
    });
  }

  void addTo(RowStore.Batch batch) {
    indexes.finish();
    for (RowKey prefix : droppedPrefixes) {
      batch.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
    }
    effects.forEach((rowKey, effect) -> add(rowKey, effect, batch));
    expiries.addTo(batch);
    records.forEach((prefix, pending) -> {
      pending.addTo(batch);
      pending.addDeferredTo(batch, key -> keys.row(prefix.keyspaceIncarnation(), key).toBytes());
    });
  }

  private void add(RowKey rowKey, Effect effect, RowStore.Batch batch) {
    byte[] diskKey = rowKey.toBytes();
    if (effect instanceof Effect.Store stored) {
      byte[] value = RowCodec.encode(diskKey, stored.row());
      expiries.replace(
          rowKey, indexed(rowKey), new StoredRow(stored.row().expiryMillis(), value.length));
      batch.put(diskKey, value);
    } else if (effect instanceof Effect.Remove) {
      expiries.replace(rowKey, indexed(rowKey), StoredRow.ABSENT);
      StoredRow old = storedRows.get(rowKey);
      batch.delete(diskKey, old == null ? -1 : old.bytes());
    } else {
      throw new AssertionError(effect);
    }
  }

  /** Returns the stored row, which need not be read if no row of its keyspace expires. */
  private StoredRow indexed(RowKey rowKey) {
    return index.has(rowKey.keyspaceIncarnation()) ? stored(rowKey) : StoredRow.ABSENT;
  }

  private StoredRow stored(RowKey rowKey) {
    StoredRow known = storedRows.get(rowKey);
    if (known != null) {
      return known;
    }
    return read(rowKey) == null ? StoredRow.ABSENT : Objects.requireNonNull(storedRows.get(rowKey));
  }
}
