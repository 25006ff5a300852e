package io.capstan.server.eventual.purge;

import io.capstan.ring.CrdtKey;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Entries;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.eventual.crdt.CrdtFolder;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTree;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.quorum.Stored;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The local side of tombstone GC (tombstones.md Q4). It removes tombstones and expired rows once a
 * round has established that no replica needs them. Until then, it replaces expired values with
 * {@link ExpiryMark}s, which needs no round. The same pass folds CRDTs. Thread-safe.
 */
public final class Purge {
  private static final Logger LOG = LoggerFactory.getLogger(Purge.class);

  /** A run starts no further slice after this much work. */
  private static final long RUN_NANOS = Duration.ofSeconds(2).toNanos();

  /**
   * The ratio of rest time to the time spent scanning whole slices. Work that is proportional to
   * the writes must keep up with them, so a run may do this many times as much of it, and it earns
   * no rest unless it has changed nothing.
   */
  private static final int REST = 9;

  /** A run waits for its changes once this many are in flight. */
  private static final int CHANGES_AT_ONCE = 1_000;

  private static final long REST_NANOS_MAX = Duration.ofMinutes(1).toNanos();

  private static final int FOLDS_AT_ONCE = 32;
  private static final int DISTANT_FOLDS_AT_ONCE = 128;

  /** The size of states at which no further fold starts. A fold holds every replica's copy. */
  private static final long FOLD_BYTES_MAX = 1 << 20;

  /** A smaller slice has too few expiring rows for their marks to be costly. */
  private static final int DEFERRING_ROWS_MIN = 1_000;

  /**
   * A larger slice gets its marks up to a multiple of this time. Replicas sweep several times per
   * step, so their trees are equal for most of it, although their sweeps are out of phase.
   */
  private static final long MARK_STEP_MILLIS = Duration.ofMinutes(1).toMillis();

  private final ClosedStamps closed;
  private final ReplicaWriter writer;
  private final LocalReplica local;
  private final CrdtFolder folder;
  private final LongSupplier expiredMillis;
  private final IntToLongFunction deferralMillis;
  private final PeerTimeout timeout;
  private final AtomicLong removed = new AtomicLong();
  private final AtomicLong reclaimed = new AtomicLong();
  private final Ticker ticker;
  // Confined to the thread that calls run().
  private final Lane indexed;
  private final Lane scanned;
  private final List<CompletionStage<?>> folds = new ArrayList<>();
  private long foldBytes;

  /**
   * Creates an instance.
   *
   * @param expiredMillis supplies the time before which expired values may be discarded, or 0 if
   *     none may be
   * @param deferralMillis maps a keyspace incarnation to the time for which its expired values may
   *     wait for a round, which saves writing their marks
   */
  public Purge(
      ClosedStamps closed,
      ReplicaWriter writer,
      LocalReplica local,
      CrdtFolder folder,
      LongSupplier expiredMillis,
      IntToLongFunction deferralMillis,
      PeerTimeout timeout,
      Ticker ticker) {
    this.closed = closed;
    this.writer = writer;
    this.local = local;
    this.folder = folder;
    this.expiredMillis = expiredMillis;
    this.deferralMillis = deferralMillis;
    this.timeout = timeout;
    this.ticker = ticker;
    this.indexed = new Lane(ticker.nanos());
    this.scanned = new Lane(ticker.nanos());
  }

  /** Returns a lower bound on when a row becomes removable, for each scanned slice that has one. */
  public Map<KeyspaceSlice, Long> removableFromMillis() {
    return writer.trees().removableFromMillis();
  }

  /** Returns the number of tombstones in the slices scanned so far. */
  public long deletedRows() {
    return writer.trees().present().values().stream().mapToLong(MerkleTree::deleted).sum();
  }

  /** Returns the number of rows removed since this node started. */
  public long removedRows() {
    return removed.get();
  }

  /** Returns the number of CRDT folds that have failed since this node started. */
  public long failedFolds() {
    return folder.failedFolds();
  }

  /**
   * Removes purgeable rows and discards expired values, in the slices that have a Merkle tree.
   * Blocks while it works. Slices without an index have their own queue and rest period, so that
   * their scans do not starve the other slices.
   *
   * @param held the slices that this node holds
   */
  public void run(List<KeyspaceSlice> held) throws InterruptedException {
    indexed.queue.addAll(held);
    run(indexed, held);
    run(scanned, held);
  }

  private void run(Lane lane, List<KeyspaceSlice> held) throws InterruptedException {
    if (ticker.nanos() - lane.restsUntilNanos < 0) {
      return;
    }
    lane.queue.retainAll(Set.copyOf(held));
    long expired = expiredMillis.getAsLong();
    // Changes of many slices share a sync. Waiting for each slice's would use up the run's time.
    List<CompletionStage<?>> changes = new ArrayList<>();
    List<MerkleTree> swept = new ArrayList<>();
    long reclaimedBefore = reclaimed.get();
    long scanNanos = 0;
    long proportionalNanos = 0;
    while (!lane.queue.isEmpty() && scanNanos + proportionalNanos / REST < RUN_NANOS) {
      long sliceStartNanos = ticker.nanos();
      boolean wasProportional = false;
      KeyspaceSlice slice = lane.take();
      try {
        wasProportional = collect(slice, lane.equals(scanned), expired, changes, swept);
      } catch (ReplicaLostException | RuntimeException e) {
        LOG.debug("Cannot remove the tombstones of {} now; will retry", slice, e);
      }
      if (wasProportional) {
        proportionalNanos += ticker.nanos() - sliceStartNanos;
      } else {
        scanNanos += ticker.nanos() - sliceStartNanos;
      }
    }
    try {
      awaitAll(changes);
      swept.forEach(MerkleTree::endSweep); // A change that failed has kept its row by now.
      awaitFolds();
    } catch (ReplicaLostException e) {
      LOG.debug("Tombstone GC is still waiting for the disk", e);
    }
    long futileNanos = reclaimed.get() == reclaimedBefore ? proportionalNanos : 0;
    lane.restsUntilNanos = ticker.nanos() + restNanos(scanNanos + futileNanos);
  }

  /**
   * Returns how long to rest after GC work, which reads many rows under a steady write load. Long
   * work is often just a wait for a node that has since returned, so the rest is capped at one
   * minute or the duration of the work, whichever is longer.
   */
  public static long restNanos(long workNanos) {
    return Math.min(REST * workNanos, Math.max(REST_NANOS_MAX, workNanos));
  }

  /**
   * Reclaims the rows of a slice that are due.
   *
   * @param mayScan if false, a slice without an index is only queued for a scan
   * @param changes the run's changes that may still be in flight, to which this method adds
   * @param swept receives the tree if its bounds were recomputed
   * @return whether the work was proportional to the rows that were due
   */
  private boolean collect(
      KeyspaceSlice slice,
      boolean mayScan,
      long expiredMillis,
      List<CompletionStage<?>> changes,
      List<MerkleTree> swept)
      throws ReplicaLostException, InterruptedException {
    MerkleTree tree = writer.trees().find(slice).orElse(null);
    if (tree == null) {
      return false; // The scrubber builds it within the I/O budget.
    }
    long purgedMillis = closed.removableMillis(slice.keyspaceIncarnation(), slice.slice());
    long markedMillis = expiredMillis;
    if (tree.total().rows() >= DEFERRING_ROWS_MIN && expiredMillis > purgedMillis) {
      long dueMillis = expiredMillis - deferralMillis.applyAsLong(slice.keyspaceIncarnation());
      markedMillis = Math.max(purgedMillis, dueMillis - dueMillis % MARK_STEP_MILLIS);
    }
    SliceSweep sweep = new SliceSweep(slice, tree, purgedMillis, markedMillis);
    if (!sweep.isDue()) {
      return false;
    }
    tree.beginSweep();
    Set<CrdtKey> foldable = new LinkedHashSet<>();
    SliceSweep.Pages pages = rows -> reclaim(sweep, rows, changes, foldable);
    boolean isIndexed = sweep.followIndex(writer.indexes(), writer.trees(), pages);
    if (!isIndexed && !mayScan) {
      scanned.queue.add(slice);
      return true;
    }
    boolean wasProportional = isIndexed || sweep.scan(local, timeout, pages);
    if (folder.folds(slice.slice())) {
      fold(slice, foldable, purgedMillis);
    }
    swept.add(tree);
    return wasProportional;
  }

  private void reclaim(
      SliceSweep sweep,
      List<RowPage.Entry> rows,
      List<CompletionStage<?>> changes,
      Set<CrdtKey> foldable)
      throws ReplicaLostException, InterruptedException {
    KeyspaceSlice slice = sweep.slice();
    for (RowPage.Entry entry : rows) {
      ReplicaKey key = new ReplicaKey(slice.keyspaceIncarnation(), slice.slice(), entry.key());
      Row row = entry.row();
      if (sweep.isRemovable(row)) {
        changes.add(
            retriedLater(
                local.purge(key, sweep.purgedMillis()).thenAccept(this::countRemoval), row, sweep));
      } else if (sweep.hasExpired(row)) {
        changes.add(retriedLater(expire(key, row, sweep.expiredMillis()), row, sweep));
        if (row.isCrdt()) {
          sweep.keep(row); // The replica may ignore the update, which leaves the row as it is.
        }
      } else {
        sweep.keep(row);
      }
      if (CrdtRows.foldableFromMillis(row) < sweep.purgedMillis()) {
        CrdtKey.containing(key.key()).ifPresent(foldable::add);
      }
    }
    if (changes.size() >= CHANGES_AT_ONCE || !foldable.isEmpty()) {
      awaitAll(changes);
    }
  }

  private CompletionStage<?> retriedLater(CompletionStage<?> change, Row row, SliceSweep sweep) {
    return change
        .thenRun(reclaimed::incrementAndGet)
        .exceptionally(failure -> {
          LOG.debug("Cannot reclaim a row now; will retry", failure);
          sweep.keep(row);
          return null;
        });
  }

  private CompletionStage<?> expire(ReplicaKey key, Row row, long expiredMillis) {
    return row.isCrdt()
        ? local
            .read(key)
            .thenApply(
                state -> Entries.expiration(CrdtRows.decode(state.orElse(null)), expiredMillis))
            .thenCompose(removal -> local.takingOldRows().store(key, CrdtRows.encode(removal)))
        : local.replace(key, row.version(), ExpiryMark.of(row));
  }

  /** Folds CRDTs a few at a time. One that fails is folded by a later pass. */
  private void fold(KeyspaceSlice slice, Set<CrdtKey> crdts, long purgedMillis)
      throws ReplicaLostException, InterruptedException {
    boolean isDistant = folder.isDistant(slice.slice());
    for (CrdtKey crdt : crdts) {
      ReplicaKey key = new ReplicaKey(slice.keyspaceIncarnation(), slice.slice(), crdt.row());
      foldBytes +=
          timeout.answer(local.readUnsynced(key)).map(row -> row.payload().size()).orElse(0);
      folds.add(
          folder
              .fold(slice.keyspaceIncarnation(), crdt, purgedMillis)
              .thenRun(reclaimed::incrementAndGet)
              .exceptionally(failure -> {
                LOG.debug("Cannot fold a CRDT now; will retry", failure);
                return null;
              }));
      if (folds.size() >= (isDistant ? DISTANT_FOLDS_AT_ONCE : FOLDS_AT_ONCE)
          || foldBytes >= FOLD_BYTES_MAX) {
        awaitFolds();
      }
    }
    if (!isDistant) { // Otherwise the next slices share the round trips.
      awaitFolds();
    }
  }

  private void awaitFolds() throws ReplicaLostException, InterruptedException {
    List<CompletionStage<?>> started = new ArrayList<>(folds);
    folds.clear();
    foldBytes = 0;
    awaitAll(started);
  }

  private void awaitAll(List<CompletionStage<?>> stages)
      throws ReplicaLostException, InterruptedException {
    for (CompletionStage<?> stage : stages) {
      var unused = timeout.answer(stage);
    }
    stages.clear();
  }

  private void countRemoval(Stored result) {
    removed.addAndGet(result.superseded() ? 0 : 1);
  }

  /** A queue of slices that await a sweep, and the end of its rest period. */
  private static final class Lane {
    final Set<KeyspaceSlice> queue = new LinkedHashSet<>();
    long restsUntilNanos;

    Lane(long nowNanos) {
      restsUntilNanos = nowNanos;
    }

    KeyspaceSlice take() {
      KeyspaceSlice first = queue.iterator().next();
      queue.remove(first);
      return first;
    }
  }
}
