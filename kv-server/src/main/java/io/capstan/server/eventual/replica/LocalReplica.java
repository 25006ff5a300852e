package io.capstan.server.eventual.replica;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleRequest;
import io.capstan.server.eventual.merkle.MerkleResponse;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.merkle.SliceSum;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.scheduling.KeyspaceScheduler;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.StoreException;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Replica} backed by this node's store. While the node has stepped aside because its
 * disk is stalled, requests fail at once, so that neither callers nor threads wait for the disk.
 * Thread-safe.
 */
public final class LocalReplica implements Replica {
  private static final Logger LOG = LoggerFactory.getLogger(LocalReplica.class);

  /** The sync delay for removals. A removal that is lost in a crash is repeated later. */
  private static final Duration REMOVED_WITHIN = Duration.ofMillis(100);

  private final ReplicaWriter writer;
  private final SliceRows rows;
  private final IntFunction<Duration> syncWithin;
  private final KeyspaceScheduler readers;
  private final Executor scanners;
  private final Supplier<Optional<String>> full;
  private final Ticker ticker;
  private final Source source;

  /**
   * Creates the local replica.
   *
   * @param full supplies the reason why the disk cannot take more rows, or empty if it can
   * @param syncWithin maps a keyspace incarnation to its maximum sync delay; zero means sync before
   *     responding
   * @param readers runs page reads
   * @param scanners runs full-slice scans, so that they do not delay page reads
   */
  public LocalReplica(
      ReplicaWriter writer,
      SliceRows rows,
      IntFunction<Duration> syncWithin,
      Executor readers,
      Executor scanners,
      Supplier<Optional<String>> full,
      Ticker ticker) {
    this(
        writer,
        rows,
        syncWithin,
        new KeyspaceScheduler(readers),
        scanners,
        full,
        ticker,
        Source.WRITE);
  }

  private LocalReplica(
      ReplicaWriter writer,
      SliceRows rows,
      IntFunction<Duration> syncWithin,
      KeyspaceScheduler readers,
      Executor scanners,
      Supplier<Optional<String>> full,
      Ticker ticker,
      Source source) {
    this.writer = writer;
    this.rows = rows;
    this.syncWithin = syncWithin;
    this.readers = readers;
    this.scanners = scanners;
    this.full = full;
    this.ticker = ticker;
    this.source = source;
  }

  /**
   * Returns a view that accepts rows older than the purge time, for copying rows that this node
   * lost or never had from a complete replica (tombstones.md Q4).
   */
  public LocalReplica takingOldRows() {
    return new LocalReplica(
        writer, rows, syncWithin, readers, scanners, full, ticker, Source.REPLICA);
  }

  @Override
  public boolean isReachable() {
    return writer.failure().isEmpty() && !writer.stalls().hasSteppedAside();
  }

  @Override
  public boolean isLocal() {
    return true;
  }

  /** Accepts removals even on a full disk, because they are small and free space later. */
  @Override
  public boolean hasRoomFor(Row row) {
    return row.isRemoval() || full.get().isEmpty();
  }

  @Override
  public CompletionStage<Stored> store(ReplicaKey key, Row row) {
    if (!hasRoomFor(row)) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.DISK_FULL, full.get().orElse("the disk was full")));
    }
    try {
      requireResponsiveDisk();
      return writer.store(key.toBytes(), row, source, syncWithin.apply(key.keyspaceIncarnation()));
    } catch (CapstanException refusal) { // or the keyspace was dropped concurrently
      return CompletableFuture.failedFuture(refusal);
    }
  }

  @Override
  public CompletionStage<List<Stored>> storeAll(List<ReplicaWrite> writes) {
    if (writes.size() < 2 || full.get().isPresent()) {
      return Replica.super.storeAll(writes);
    }
    try {
      requireResponsiveDisk();
      Duration within = syncWithin.apply(writes.get(0).key().keyspaceIncarnation());
      return Stored.ofEach(
          writes, write -> writer.store(write.key().toBytes(), write.row(), source, within));
    } catch (CapstanException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  /** Stores a row merged from the other replicas, overwriting an unreadable one. */
  CompletionStage<Stored> overwriteCorrupt(ReplicaKey key, Row row) {
    return writer.store(
        key.toBytes(), row, Source.ALL_REPLICAS, syncWithin.apply(key.keyspaceIncarnation()));
  }

  /**
   * Replaces a row with a smaller one if it still has the given version, even on a full disk or
   * below the purge time. The new row is synced like a write, because reads return its stamp.
   */
  public CompletionStage<Stored> replace(ReplicaKey key, Version version, Row row) {
    return writer.replace(key.toBytes(), version, row, syncWithin.apply(key.keyspaceIncarnation()));
  }

  /** Removes a row if it still has the given version. */
  public CompletionStage<Stored> remove(ReplicaKey key, Version version) {
    return writer.remove(key.toBytes(), version, REMOVED_WITHIN);
  }

  /** Removes a key's row if it was deleted or expired before a cutoff that GC has decided. */
  public CompletionStage<Stored> purge(ReplicaKey key, long cutoffMillis) {
    return writer.purge(key.toBytes(), cutoffMillis, REMOVED_WITHIN);
  }

  /** Returns the keys of the corrupt rows that slice scans have found since the last call. */
  List<ReplicaKey> takeDamaged() {
    return writer.trees().takeCorrupt().stream()
        .map(diskKey -> RowKey.parse(diskKey.toByteArray()))
        .map(key -> new ReplicaKey(key.keyspaceIncarnation(), key.shard(), key.rest()))
        .toList();
  }

  /** Reads on the calling thread. */
  @Override
  public CompletionStage<Optional<Row>> read(ReplicaKey key) {
    try {
      byte[] diskKey = key.toBytes();
      Optional<Row> row = translatingFailures(() -> Optional.ofNullable(rows.get(diskKey)));
      if (!writer.unsynced().contains(diskKey)) {
        return CompletableFuture.completedFuture(row);
      }
      long bytes = row.map(found -> found.payload().size()).orElse(0);
      return writer.unsynced().once(row, bytes, Stream.of(diskKey));
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public CompletionStage<Optional<Row>> readUnsynced(ReplicaKey key) {
    return CompletableFuture.completedFuture(key)
        .thenApply(wanted -> translatingFailures(() -> rows.get(wanted)));
  }

  /** Leaves unsynced and unreadable rows to {@link #read}. An event loop reads only cached rows. */
  @Override
  public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
    return writer.stalls().hasSteppedAside()
        ? CompletableFuture.failedFuture(stalled())
        : new KeyLookups(rows.store(), writer, keys).read();
  }

  /** Checks for a pending sync after reading the leaf, as {@link #read} does after the row. */
  @Override
  public @Nullable LeafRead leaf(ReplicaKey key, int bitsMax) {
    KeyspaceSlice slice = new KeyspaceSlice(key.keyspaceIncarnation(), key.slice());
    LeafRead leaf = writer.trees().leaf(slice, key.key(), bitsMax);
    return leaf == null || writer.unsynced().contains(key.toBytes()) || !isReachable()
        ? null
        : leaf;
  }

  /** Skips requests that time out while queued, so that no work is wasted under overload. */
  @Override
  public CompletionStage<RowPage> page(PageRequest request) {
    if (writer.stalls().hasSteppedAside()) {
      return CompletableFuture.failedFuture(stalled());
    }
    long enqueuedNanos = ticker.nanos();
    Executor reader = request.inline() ? Runnable::run : readers.of(request.keyspaceIncarnation());
    return CompletableFuture.supplyAsync(
            () -> {
              long waitedMillis = Duration.ofNanos(ticker.nanos() - enqueuedNanos).toMillis();
              if (waitedMillis >= request.timeoutMillis()) {
                throw CapstanException.of(
                    Failure.OVERLOADED,
                    "the page read was queued for longer than its timeout of %d ms"
                        .formatted(request.timeoutMillis()));
              }
              return translatingFailures(() -> rows.page(request));
            },
            reader)
        .thenCompose(page -> writer.unsynced().once(page, page.bytes(), keys(request, page)));
  }

  private static Stream<byte[]> keys(PageRequest request, RowPage page) {
    return page.rows().stream()
        .map(entry -> ReplicaKey.of(request.keyspaceIncarnation(), entry.key()).toBytes());
  }

  @Override
  public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
    KeyspaceSlice wanted = new KeyspaceSlice(keyspaceIncarnation, slice);
    return fromTree(
        wanted, tree -> true, MerkleTree::total, () -> writer.trees().of(wanted).total());
  }

  @Override
  public CompletionStage<MerkleResponse> tree(MerkleRequest question) {
    return fromTree(
        new KeyspaceSlice(question.keyspaceIncarnation(), question.slice()),
        MerkleTree::hasLeaves,
        tree -> tree.answer(question),
        () -> writer.trees().answer(question));
  }

  /**
   * Queries a tree that is ready on the calling thread, so that no other slice's scan delays it.
   */
  private <T> CompletionStage<T> fromTree(
      KeyspaceSlice slice,
      Predicate<MerkleTree> isReady,
      Function<MerkleTree, T> query,
      Supplier<T> fromDisk) {
    Optional<MerkleTree> ready = writer.trees().find(slice).filter(isReady);
    Supplier<T> answer = () -> ready.map(query).orElseGet(fromDisk);
    return CompletableFuture.supplyAsync(
            () -> translatingFailures(answer), ready.isPresent() ? Runnable::run : scanners)
        .thenCompose(writer.unsynced()::onceAll);
  }

  /** Runs a read, translating storage failures into errors for the caller. */
  private <T> T translatingFailures(Supplier<T> read) {
    requireResponsiveDisk();
    try {
      return read.get();
    } catch (CorruptRowException | StoreException e) {
      if (writer.failure().isPresent()) { // already reported, and the store may be closed
        throw CapstanException.of(
            Failure.REPLICA_FAILED, "the rows of this node cannot be read now: " + e.getMessage());
      }
      LOG.error("A row of an EVENTUAL keyspace cannot be read", e);
      throw CapstanException.of(
          Failure.CORRUPT_ROW, e.getMessage() + "; another replica may have an intact copy");
    }
  }

  private void requireResponsiveDisk() {
    if (writer.stalls().hasSteppedAside()) {
      throw stalled();
    }
  }

  private CapstanException stalled() {
    return CapstanException.of(Failure.REPLICA_FAILED, writer.stalls().refusal());
  }
}
