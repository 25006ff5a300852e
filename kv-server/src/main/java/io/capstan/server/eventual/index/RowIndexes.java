package io.capstan.server.eventual.index;

import com.google.protobuf.ByteString;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.View;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreUnreadableException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The indexes of a node's EVENTUAL rows.
 *
 * <p>The invariant is that in every snapshot, each row of a slice that {@link IndexCoverage}
 * includes has all its entries. Entries hold no row data and readers look up the row, so a surplus
 * entry is harmless, and overwriting a permanent value changes no entry.
 *
 * <p>Thread-safe. The monitor orders changes of the coverage; row writes do not take it.
 */
public final class RowIndexes {
  /** The kinds of keys that belong to the indexes, in key order. */
  public static final List<Kind> KINDS =
      List.of(Kind.INDEX_COVERAGE, Kind.INDEX_JOB, Kind.DUE_INDEX, Kind.LEAF_INDEX, Kind.KEY_INDEX);

  static final KeyRange ALL = IndexKeys.all(Kind.INDEX_COVERAGE, Kind.KEY_INDEX);

  private final RowStore store;
  private final FormerStampIndex formerStamps;
  private volatile boolean maintained;
  // The number of running changes that bypass the indexes. Guarded by this.
  private int bypasses;

  // The slices that were durably marked as unindexed since the jobs were paused.
  private final Set<KeyspaceSlice> marked = ConcurrentHashMap.newKeySet();

  public RowIndexes(RowStore store) {
    this.store = store;
    this.formerStamps = new FormerStampIndex(store);
    this.maintained = mayBeEnabled(store);
  }

  private static boolean mayBeEnabled(RowStore store) {
    try (View view = store.snapshot()) {
      return IndexCoverage.isEnabled(view);
    } catch (StoreException unreadable) {
      return true;
    }
  }

  RowStore store() {
    return store;
  }

  /** Returns false for a keyspace with hash tags, whose short scans read a single slice. */
  static boolean hasKeyIndex(int keyspace) {
    return !KeyspaceIncarnations.hasEventualTags(keyspace);
  }

  /**
   * Returns a cursor over the rows that a section of the due index lists for [from, to).
   *
   * @param known maps a storage key to a row that can stand for the stored one, or else to null
   */
  public DueRows due(
      KeyspaceSlice slice,
      Due due,
      long fromMillis,
      long toMillis,
      Function<byte[], @Nullable Row> known) {
    return new DueRows(store, slice, due, fromMillis, toMillis, known);
  }

  /** Makes later row changes update the indexes. */
  void maintain() {
    maintained = true;
  }

  /** Adds the index changes for a row change to its batch. An absent or unreadable row is null. */
  public void changed(Batch batch, RowKey key, @Nullable Row before, @Nullable Row after) {
    if (!maintained) {
      return;
    }
    if (after == null) {
      removeKey(batch, key);
    } else if (before == null) {
      addKey(batch, key);
    }
    move(batch, key, Due.COLLECTABLE, before, after);
    move(batch, key, Due.EXPIRING, before, after);
  }

  public FormerStampIndex formerStamps() {
    return formerStamps;
  }

  static void addKey(Batch batch, RowKey key) {
    batch.put(IndexKeys.leaf(key), IndexKeys.NO_VALUE);
    if (hasKeyIndex(key.keyspaceIncarnation())) {
      batch.put(IndexKeys.ordered(key), IndexKeys.orderedValue(key));
    }
  }

  static void removeKey(Batch batch, RowKey key) {
    batch.delete(IndexKeys.leaf(key), 0);
    if (hasKeyIndex(key.keyspaceIncarnation())) {
      batch.delete(IndexKeys.ordered(key), Byte.BYTES);
    }
  }

  private static void move(
      Batch batch, RowKey key, Due due, @Nullable Row before, @Nullable Row after) {
    long from = due.millis(before);
    long to = due.millis(after);
    if (from != to && from != Due.NEVER) {
      batch.delete(IndexKeys.due(key, due, from), 0);
    }
    if (from != to && to != Due.NEVER) {
      batch.put(IndexKeys.due(key, due, to), IndexKeys.NO_VALUE);
    }
  }

  /**
   * Adds the index changes to a batch that deletes all rows of a slice. The slice's entries in the
   * key index form no range, so a background job finds them through the leaf index.
   */
  public void sliceRemoved(Batch batch, KeyspaceSlice slice) {
    formerStamps.delete();
    if (!maintained) {
      return;
    }
    delete(batch, IndexKeys.prefix(Kind.DUE_INDEX, slice));
    if (hasKeyIndex(slice.keyspaceIncarnation())) {
      IndexJob.cleanup(slice).restart(batch);
    } else {
      delete(batch, IndexKeys.prefix(Kind.LEAF_INDEX, slice));
    }
  }

  private static void delete(Batch batch, RowKey prefix) {
    batch.deleteRange(prefix.toBytes(), prefix.toPrefixEndBytes());
  }

  /** Adds the index changes to a batch that deletes all rows of a keyspace. */
  public void keyspaceRemoved(Batch batch, int keyspace) {
    formerStamps.delete();
    for (Kind kind : maintained ? KINDS : List.<Kind>of()) {
      batch.deleteRange(
          new RowKey(kind, keyspace, 0, ByteString.EMPTY).toBytes(),
          new RowKey(kind, keyspace, RowKey.SHARD_MAX, ByteString.EMPTY).toPrefixEndBytes());
    }
  }

  /**
   * Runs a task that adds rows without index entries, such as the ingestion of files. The slices
   * are first durably marked as unindexed, and are indexed in the background afterward.
   */
  public void ingesting(Collection<KeyspaceSlice> slices, Runnable task) {
    try {
      if (beginBypass() && !marked.containsAll(slices)) {
        durably(() ->
            slices.forEach(
                each -> exclude(each.keyspaceIncarnation(), each.slice(), each.slice() + 1)));
      }
      requireBuilds(slices);
      marked.addAll(slices);
      task.run();
    } finally {
      endBypass();
    }
  }

  /** Detects a store that was reopened between the marks and their sync, and has lost them. */
  private void requireBuilds(Collection<KeyspaceSlice> slices) {
    try (View view = store.snapshot()) {
      if (IndexCoverage.isEnabled(view)
          && !slices.stream().allMatch(slice -> IndexJob.build(slice).isAtStart(view))) {
        throw new StoreException(
            "no rows were ingested, because the store was reopened or their keyspace dropped",
            null);
      }
    }
  }

  /**
   * Runs a task that discards ranges of the store, such as those of corrupt blocks. Index entries
   * in them are rebuilt in the background afterward.
   */
  public void discarding(Collection<KeyRange> ranges, Runnable task) {
    new FormerStampIndex(store).delete(); // The ranges may have held its deletion.
    bypass(() -> ranges.stream().filter(RowIndexes::overlapsIndexes).forEach(this::exclude), task);
  }

  /** Makes a store that may lack any of its entries rebuild all indexes. Does not sync. */
  public static void invalidate(RowStore store) {
    store.write(IndexCoverage.disable(FormerStampIndex.clear(new Batch())));
  }

  private static boolean overlapsIndexes(KeyRange range) {
    return Arrays.compareUnsigned(range.from(), ALL.to()) < 0
        && Arrays.compareUnsigned(range.to(), ALL.from()) > 0;
  }

  private void exclude(KeyRange range) {
    ByteBuffer from = ByteBuffer.wrap(Arrays.copyOf(range.from(), RowKey.PREFIX_BYTES));
    ByteBuffer to = ByteBuffer.wrap(Arrays.copyOf(range.to(), RowKey.PREFIX_BYTES));
    boolean isOneIndex = from.get() == to.get() && Kind.INDEX_JOB.sortsBefore(range.from());
    int keyspace = from.getInt();
    if (!isOneIndex || keyspace != to.getInt()) {
      invalidate(store);
    } else if (Kind.KEY_INDEX.isKindOf(range.from())) {
      exclude(keyspace, 0, Token.SLICES);
    } else {
      int end = Math.min(Token.SLICES, Short.toUnsignedInt(to.getShort()) + 1);
      exclude(keyspace, Short.toUnsignedInt(from.getShort()), end);
    }
  }

  private void exclude(int keyspace, int fromSlice, int toSlice) {
    Batch batch = new Batch();
    try (View view = store.snapshot()) {
      IndexCoverage.exclude(view, batch, keyspace, fromSlice, toSlice);
    } catch (StoreUnreadableException unreadable) {
      IndexCoverage.disable(batch);
    }
    store.write(batch);
  }

  private void bypass(Runnable exclusion, Runnable task) {
    try {
      if (beginBypass()) {
        durably(exclusion);
      }
      task.run();
    } finally {
      endBypass();
    }
  }

  private void durably(Runnable exclusion) {
    store.flush(); // The new coverage must not repeat a claim whose entries can still be lost.
    synchronized (this) {
      exclusion.run();
    }
    store.flush();
  }

  /** Pauses the jobs, and returns true if the store may have indexes. */
  private synchronized boolean beginBypass() {
    bypasses++;
    return maintained;
  }

  private synchronized void endBypass() {
    if (--bypasses == 0) {
      marked.clear();
    }
  }

  /** Runs a step of a job, or skips it while a task bypasses the indexes. */
  synchronized void unlessBypassed(Runnable step) {
    if (bypasses == 0) {
      step.run();
    }
  }
}
