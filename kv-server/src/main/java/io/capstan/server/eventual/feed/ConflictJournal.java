package io.capstan.server.eventual.feed;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.LostWrite;
import io.capstan.ring.KeySlices;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.core.quorum.Loser;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowKey.Kind;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.VersionKey;
import io.capstan.server.strong.apply.StoredKeyspaces;
import io.capstan.version.Stamp;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal of writes that lost a last-write-wins merge on this node without having been seen by
 * the winning writer (conflicts.md Q11). It is stored with the rows and updated in the same batch.
 *
 * <p>Only the original write carries the version that its writer had seen. Recently seen versions
 * are remembered, because such a version may arrive after that write, or arrive again. Once one is
 * forgotten, the journal may record a false conflict, but it never misses a real one.
 *
 * <p>Thread safety: calls of {@link #record} may overlap each other, but no other modification. Any
 * thread may read the counters and check whether a keyspace has a journal.
 */
public final class ConflictJournal {
  private static final Logger LOG = LoggerFactory.getLogger(ConflictJournal.class);
  private static final long BYTES_MAX = 64L << 20;
  private static final int SEEN_MAX = 1 << 16;
  private static final PageLimit STEP = new PageLimit(1000, 1 << 20);
  private static final Comparator<VersionKey> AGE =
      Comparator.comparing(VersionKey::version)
          .thenComparing(VersionKey::key, ByteString.unsignedLexicographicalComparator());

  private final RowStore store;
  private final IntUnaryOperator writesMax;
  private final long bytesMax;
  private final AtomicLong journalled = new AtomicLong();
  private final AtomicLong evicted = new AtomicLong();
  // Keyed by keyspace incarnation.
  private final Map<Integer, Kept> journals = new HashMap<>();
  private final Set<Stamp> seen = Collections.newSetFromMap(new Latest());

  private static final class Latest extends LinkedHashMap<Stamp, Boolean> {
    private static final long serialVersionUID = 1;

    @Override
    protected boolean removeEldestEntry(Map.Entry<Stamp, Boolean> eldest) {
      return size() > SEEN_MAX;
    }
  }

  /** The in-memory index of one keyspace's journal. */
  private static final class Kept {
    // In the order in which the writes lost; after a restart, in stamp order.
    private final Map<VersionKey, Long> writes = new LinkedHashMap<>();
    private long bytes;

    void add(VersionKey write, long size) {
      writes.put(write, size);
      bytes += size;
    }

    boolean remove(VersionKey write) {
      Long size = writes.remove(write);
      bytes -= size == null ? 0 : size;
      return size != null;
    }

    boolean isMoreThan(int capacity, long capacityBytes) {
      return writes.size() > capacity || bytes > capacityBytes;
    }
  }

  /**
   * Loads the journal from the store.
   *
   * @param writesMax maps a keyspace incarnation to its journal's capacity: 0 if it has no journal,
   *     negative if currently unknown
   */
  public ConflictJournal(RowStore store, IntUnaryOperator writesMax) {
    this(store, writesMax, BYTES_MAX);
  }

  /** Loads the journal with a custom size limit per keyspace. */
  public ConflictJournal(RowStore store, IntUnaryOperator writesMax, long bytesMax) {
    this.store = store;
    this.writesMax = writesMax;
    this.bytesMax = bytesMax;
    readAgain();
  }

  /** Returns the number of writes added to the journal since this node started. */
  public long journalled() {
    return journalled.get();
  }

  /** Returns the number of writes evicted since startup, for space or because their slice moved. */
  public long evicted() {
    return evicted.get();
  }

  /** Returns true if the keyspace has a journal. */
  public boolean isOn(int keyspaceIncarnation) {
    return writesMax.applyAsInt(keyspaceIncarnation) > 0;
  }

  /** The merge of an arriving row with the stored one, which is null if there is none. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Merge(byte[] diskKey, @Nullable Row present, Row arriving) {}

  /**
   * Adds the journal changes of several merges to a batch, and runs its write. Batches take turns,
   * because one could otherwise evict an entry before another has written it.
   */
  public synchronized void record(List<Merge> merges, RowStore.Batch batch, Runnable write) {
    merges.forEach(merge -> merged(batch, merge.diskKey(), merge.present(), merge.arriving()));
    trim(batch);
    write.run();
  }

  /** Adds the journal changes that result from merging two rows to the batch. */
  public void merged(RowStore.Batch batch, byte[] diskKey, @Nullable Row present, Row arriving) {
    Stamp last = arriving.seen();
    if (present == null && last == null) {
      return;
    }
    RowKey row = RowKey.parse(diskKey);
    if (row.kind() != Kind.ROW || !isOn(row.keyspaceIncarnation())) {
      return;
    }
    if (last != null) {
      seen.add(last);
      withdraw(batch, version(row, last));
    }
    if (present != null) {
      Loser.of(present, arriving)
          .filter(lost -> !seen.contains(LastWriteWins.stamp(lost)))
          .ifPresent(lost -> add(batch, row, lost, LastWriteWins.merge(present, arriving).row()));
    }
  }

  private static VersionKey version(RowKey row, Stamp version) {
    return new VersionKey(row.keyspaceIncarnation(), row.rest(), version);
  }

  /** Removes a write from the journal: a later writer had seen it, so it is not a conflict. */
  private void withdraw(RowStore.Batch batch, VersionKey write) {
    Kept journal = journals.get(write.keyspaceIncarnation());
    if (journal != null && journal.remove(write)) {
      batch.delete(write.toRowKey().toBytes());
    }
  }

  private void add(RowStore.Batch batch, RowKey row, Row lost, Row winner) {
    VersionKey write = version(row, LastWriteWins.stamp(lost));
    Kept journal = journals.computeIfAbsent(row.keyspaceIncarnation(), unused -> new Kept());
    if (journal.writes.containsKey(write)) {
      return;
    }
    byte[] key = write.toRowKey().toBytes();
    LostWrite record =
        LostWrite.newBuilder()
            .setFlags(lost.flags())
            .setExpiresAtMillis(lost.expiryMillis())
            .setPayload(lost.payload())
            .setLostTo(ByteString.copyFrom(winner.version().toBytes()))
            .build();
    byte[] value = RecordCodec.encode(key, record);
    batch.put(key, value);
    journal.add(write, (long) key.length + value.length);
    journalled.incrementAndGet();
  }

  /** Adds evictions to the batch, oldest first, until every journal is within its limits. */
  public void trim(RowStore.Batch batch) {
    journals.forEach((incarnation, journal) -> {
      int capacity = writesMax.applyAsInt(incarnation);
      while (capacity >= 0 && journal.isMoreThan(capacity, bytesMax)) {
        evict(batch, journal, journal.writes.keySet().iterator().next());
      }
    });
  }

  private void evict(RowStore.Batch batch, Kept journal, VersionKey write) {
    journal.remove(write);
    batch.delete(write.toRowKey().toBytes());
    evicted.incrementAndGet();
  }

  /** Deletes the journals of dropped keyspaces and trims those whose limit was lowered. */
  public void removeDropped(IntPredicate isDropped) {
    RowStore.Batch batch = new RowStore.Batch();
    for (int incarnation : journals.keySet().stream().filter(isDropped::test).toList()) {
      RowKey all = VersionKey.prefix(incarnation, ByteString.EMPTY);
      batch.deleteRange(all.toBytes(), all.toPrefixEndBytes());
      journals.remove(incarnation);
    }
    trim(batch);
    write(batch);
  }

  /** Evicts the writes of a slice that is moving off this node. */
  public void removeSlice(int slice) {
    RowStore.Batch batch = new RowStore.Batch();
    for (Kept journal : journals.values()) {
      journal.writes.keySet().stream()
          .filter(write -> KeySlices.of(write.keyspaceIncarnation(), write.key()) == slice)
          .toList()
          .forEach(write -> evict(batch, journal, write));
    }
    write(batch);
  }

  private void write(RowStore.Batch batch) {
    if (!batch.changes().isEmpty()) {
      store.write(batch);
    }
  }

  /** Reloads the journal from the store, which may have lost recent batches in a failure. */
  public void readAgain() {
    journals.clear();
    seen.clear();
    try (RowStore.View view = store.uncachedSnapshot()) {
      for (int keyspace : StoredKeyspaces.of(view, Kind.VERSION)) {
        journals.put(keyspace, read(view, keyspace));
      }
    } catch (StoreException e) {
      LOG.warn("Part of the conflict journal is unreadable and remains on disk", e);
    }
  }

  private static Kept read(RowStore.View view, int keyspace) {
    Map<VersionKey, Long> byAge = new TreeMap<>(AGE);
    for (RowStore.Entry entry : view.entries(VersionKey.prefix(keyspace, ByteString.EMPTY), STEP)) {
      byAge.put(
          VersionKey.parse(RowKey.parse(entry.key())),
          (long) entry.key().length + entry.value().length);
    }
    Kept journal = new Kept();
    byAge.forEach(journal::add);
    return journal;
  }
}
