package io.capstan.server.eventual.ingest;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.hints.HintStore;
import io.capstan.server.eventual.hints.HintedVersion;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.server.storage.VersionKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The stored form of {@link DeferredWrites}. The suffix of a key is the row's own key or, in a
 * keyspace with a conflict journal, a {@link HintedVersion}. Thread-safe.
 *
 * @param target the replica into which the rows are merged, which must verify old rows
 */
public record DeferredRows(
    RowStore store,
    ReplicaWriter writer,
    Replica target,
    Arrivals arrivals,
    IoBudget budget,
    PeerTimeout timeout) {
  private static final Logger LOG = LoggerFactory.getLogger(DeferredRows.class);
  private static final PageLimit PAGE = new PageLimit(512, 512 << 10);

  /**
   * Lists the slices that have deferred writes, with one seek for each.
   *
   * @return false if an unreadable block may hide further slices
   */
  public static boolean list(RowStore store, Consumer<KeyspaceSlice> slices) {
    KeyRange all = KeyRange.of(RowKey.Kind.DEFERRED);
    try (RowStore.View view = store.uncachedSnapshot()) {
      List<Entry> next = view.scan(all.from(), all.to(), PageLimit.FIRST);
      while (!next.isEmpty()) {
        RowKey key = RowKey.parse(next.get(0).key());
        KeyspaceSlice slice = new KeyspaceSlice(key.keyspaceIncarnation(), key.shard());
        slices.accept(slice);
        next = view.scan(range(slice).to(), all.to(), PageLimit.FIRST);
      }
      return true;
    } catch (StoreUnreadableException e) {
      LOG.debug("Cannot list all deferred writes until the file is repaired", e);
      return false;
    }
  }

  CompletionStage<Stored> add(KeyspaceSlice slice, ReplicaKey key, Row row) {
    int keyspace = slice.keyspaceIncarnation();
    try {
      byte[] suffix =
          writer.conflicts().isOn(keyspace) ? HintedVersion.of(key, row).toBytes() : key.toBytes();
      return writer.store(
          key(slice, ByteString.copyFrom(suffix)).toBytes(), row, arrivals.syncWithin(keyspace));
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  /**
   * Returns the latest of a key's row and deferred writes, or null if none exists or one is
   * unreadable.
   */
  @Nullable Row latest(ReplicaKey key) {
    KeyspaceSlice slice = new KeyspaceSlice(key.keyspaceIncarnation(), key.slice());
    byte[] rowKey = key.toBytes();
    try { // The row is read last, so that a concurrent merge hides nothing.
      Row deferred =
          LastWriteWins.later(
              latestVersion(slice, key), get(key(slice, ByteString.copyFrom(rowKey)).toBytes()));
      return LastWriteWins.later(deferred, get(rowKey));
    } catch (CorruptRowException | StoreException | StoreClosedException e) {
      LOG.debug("Cannot compare a write with the earlier ones of {}", slice, e);
      return null;
    }
  }

  private @Nullable Row latestVersion(KeyspaceSlice slice, ReplicaKey key) {
    if (!writer.conflicts().isOn(key.keyspaceIncarnation())) {
      return null;
    }
    byte[] prefix = VersionKey.allOf(key.keyspaceIncarnation(), key.key()).toBytes();
    KeyRange all = KeyRange.of(key(slice, ByteString.copyFrom(prefix)));
    try (RowStore.View view = store.snapshot()) {
      List<Entry> last = view.scan(all.from(), all.to(), ScanOrder.REVERSE, PageLimit.FIRST);
      return last.isEmpty() ? null : decode(last.get(0)).row();
    }
  }

  private @Nullable Row get(byte[] key) {
    byte[] value = store.get(key);
    return value == null ? null : RowCodec.decode(key, value);
  }

  /** Merges a slice's rows into the target, and deletes them. None may be added meanwhile. */
  void merge(KeyspaceSlice slice) throws ReplicaLostException, InterruptedException {
    long reopenings = writer.reopenings();
    KeyRange all = range(slice);
    byte[] from = arrivals.isDropped(slice.keyspaceIncarnation()) ? null : all.from();
    while (from != null) {
      from = mergePage(slice, new KeyRange(from, all.to()));
    }
    sync(reopenings);
    Runnable deletion = () -> store.write(new RowStore.Batch().deleteRange(all.from(), all.to()));
    try { // Without a timeout, because a late deletion could remove later writes.
      timeout.awaitEnd(writer.exclusively(slice.slice(), deletion));
    } catch (ExecutionException e) {
      throw new ReplicaLostException(e);
    }
    sync(reopenings);
  }

  /** Syncs, and fails if a reopening may have lost changes that were not synced yet. */
  private void sync(long reopenings) throws ReplicaLostException, InterruptedException {
    timeout.answer(writer.flush());
    if (writer.reopenings() != reopenings) {
      throw new ReplicaLostException(
          new StoreException("the store was reopened during the merge of deferred writes", null));
    }
  }

  /** Returns the start of the next page, or null after the last one. */
  private byte @Nullable [] mergePage(KeyspaceSlice slice, KeyRange range)
      throws ReplicaLostException, InterruptedException {
    List<Entry> page;
    try (RowStore.View view = store.uncachedSnapshot()) {
      page = view.scan(range.from(), range.to(), PAGE);
    }
    budget.acquire(page.stream().mapToLong(Entry::bytes).sum());
    long horizonMillis = arrivals.purgedMillis(slice);
    List<CompletionStage<?>> merges = new ArrayList<>();
    for (Entry entry : page) {
      try {
        merges.add(mergeRow(decode(entry), horizonMillis));
      } catch (CorruptRowException e) {
        LOG.warn("Skipping a corrupt deferred write, which other replicas will supply", e);
      }
    }
    for (CompletionStage<?> merge : merges) {
      var unused = timeout.answer(merge);
    }
    return PAGE.isReachedBy(page) ? RowKey.successor(page.get(page.size() - 1).key()) : null;
  }

  /** Trims a CRDT like {@code StaleStates}, as GC rounds may have passed since an earlier move. */
  private CompletionStage<?> mergeRow(HintStore.Hint write, long horizonMillis) {
    Row row = write.row();
    return storeEvenIfFull(
            write.key(),
            row.isCrdt() && horizonMillis > 0 ? CrdtRows.since(row, horizonMillis) : row)
        .thenApply(stored -> true)
        .exceptionallyCompose(refusal ->
            isObsolete(write, horizonMillis, CapstanException.from(refusal).failure())
                ? CompletableFuture.completedFuture(false)
                : CompletableFuture.failedFuture(refusal));
  }

  /** May use the disk's reserve: neither these writes nor their slice can be deleted before. */
  private CompletionStage<Stored> storeEvenIfFull(ReplicaKey key, Row row) {
    return target.hasRoomFor(row)
        ? target.store(key, row)
        : writer.store(key.toBytes(), row, Duration.ZERO);
  }

  /** Returns true if a refused row was purged or dropped, or is old and in a departed slice. */
  private boolean isObsolete(HintStore.Hint write, long horizonMillis, Failure refusal) {
    return refusal == Failure.STAMP_TOO_OLD
        || refusal == Failure.KEYSPACE_GONE
        || (refusal == Failure.EPOCH_STALE
            && arrivals.id(write.key().slice()) < 0
            && LastWriteWins.stamp(write.row()).time().millis() < horizonMillis);
  }

  private static HintStore.Hint decode(Entry entry) {
    Row row = RowCodec.decode(entry.key(), entry.value());
    RowKey key = RowKey.parse(RowKey.parse(entry.key()).rest().toByteArray());
    return key.kind() == RowKey.Kind.VERSION
        ? HintedVersion.parse(key).hint(entry.key(), row)
        : new HintStore.Hint(
            entry.key(), new ReplicaKey(key.keyspaceIncarnation(), key.shard(), key.rest()), row);
  }

  private static KeyRange range(KeyspaceSlice slice) {
    return KeyRange.of(key(slice, ByteString.EMPTY));
  }

  private static RowKey key(KeyspaceSlice slice, ByteString suffix) {
    return new RowKey(RowKey.Kind.DEFERRED, slice.keyspaceIncarnation(), slice.slice(), suffix);
  }
}
