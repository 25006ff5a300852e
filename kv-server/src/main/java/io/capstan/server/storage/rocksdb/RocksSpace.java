package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.Churn;
import io.capstan.server.storage.DiskSpace;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.Change;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.SpaceUsage;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.rocksdb.CompactionPlan.Span;
import io.capstan.server.storage.rocksdb.CompactionPlan.Table;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.rocksdb.RocksDBException;

/**
 * The {@link DiskSpace} of a {@link RocksRowStore}. RocksDB flushes and compacts only in response
 * to writes, so this class records what each batch deletes and compacts those ranges itself.
 *
 * <p>Deleted ranges are compacted too, instead of having their files removed directly. Removing
 * files would take rows away from open views, and compacting a deleted range writes almost nothing.
 */
final class RocksSpace implements DiskSpace {
  private static final byte[] NO_VALUE = {};

  /** A store is busy if it has written this many entries since the last {@link #reclaim}. */
  private static final long BUSY_ENTRIES = 15_000;

  /** Tombstone GC deletes in bursts, which on a busy store are up to this many runs apart. */
  private static final int QUIET_RUNS_IF_BUSY = 10;

  private final RocksRowStore store;
  private final GarbageLedger ledger;
  private final ManualCompaction compaction;
  private final long stepBytes;
  // The last state in which no range qualified. It is not evaluated again.
  private volatile State idle = new State(List.of(), false);

  private volatile boolean hasCompacted;
  private volatile long lastSequence = Long.MAX_VALUE;
  private final Queue<Retained> retained = new ConcurrentLinkedQueue<>();

  /** Garbage that survived a compaction, because a view from before the sequence was open. */
  private record Retained(List<GarbageEstimate> garbage, long sequence) {}

  private record State(List<GarbageEstimate> garbage, boolean isDiskFull) {}

  RocksSpace(RocksRowStore store, Path directory, ManualCompaction compaction, long stepBytes) {
    this.store = store;
    this.ledger = new GarbageLedger(directory);
    this.compaction = compaction;
    this.stepBytes = stepBytes;
  }

  /** Reports the garbage that a change will create. Must be called before it is written. */
  static void measure(Change change, OpenRocks open, Consumer<GarbageEstimate> garbage) {
    if (change instanceof Change.Delete delete) {
      byte[] key = delete.key();
      long bytes =
          delete.valueBytes() < 0
              ? storedBytes(open, key)
              : (long) key.length + delete.valueBytes();
      garbage.accept(GarbageLedger.ofRow(key, bytes));
    } else if (change instanceof Change.DeleteRange range) {
      Span span = span(new KeyRange(range.from(), range.to()));
      if (GarbageEstimate.KEY_ORDER.compare(span.from(), span.to()) < 0) {
        garbage.accept(new GarbageEstimate(span.from(), span.to(), 0, bytes(open, span), true));
      }
    }
  }

  /** Returns the size of an entry. Callers read a row before deleting it, so it is cached. */
  private static long storedBytes(OpenRocks open, byte[] key) {
    if (RowKey.Kind.EXPIRY.isKindOf(key)) {
      return key.length; // Index entries have no value and are deleted unread.
    }
    try {
      return (long) key.length + Math.max(0, open.db().get(key, NO_VALUE));
    } catch (RocksDBException e) {
      return key.length; // An unreadable row must remain deletable.
    }
  }

  void record(Collection<GarbageEstimate> garbage) {
    garbage.forEach(ledger::add);
  }

  /** Forgets the garbage under prefixes that the store has compacted itself. */
  void forget(List<RowKey> prefixes) {
    for (RowKey prefix : prefixes) {
      Span span = span(new KeyRange(prefix.toBytes(), prefix.toPrefixEndBytes()));
      ledger.subtract(ledger.within(span.from(), span.to()));
    }
  }

  void save() {
    ledger.save(retained.stream().flatMap(each -> each.garbage().stream()).toList());
  }

  @Override
  public SpaceUsage usage(List<KeyRange> ranges) {
    return store.whileOpen(open -> {
      SpaceUsage usage = SpaceUsage.NONE;
      for (KeyRange range : ranges) {
        usage = usage.plus(usage(open, span(range)));
      }
      return usage;
    });
  }

  @Override
  public long approximateBytes(KeyRange range) {
    return store.whileOpen(open -> open.approximateBytes(range.from(), range.to()));
  }

  @Override
  public Churn churn(int keyspaceIncarnation) {
    return store.whileOpen(open -> open.written().churn(keyspaceIncarnation));
  }

  private SpaceUsage usage(OpenRocks open, Span span) throws RocksDBException {
    long bytes = bytes(open, span);
    List<GarbageEstimate> garbage = ledger.within(span.from(), span.to());
    long rows = garbage.stream().mapToLong(GarbageEstimate::rowBytes).sum();
    long ranges = garbage.stream().mapToLong(GarbageEstimate::rangeBytes).sum();
    long compressed = rows == 0 ? 0 : Math.round(rows * compressionRatio(open, span));
    long reclaimable = Math.min(bytes, ranges + compressed);
    return new SpaceUsage(bytes - reclaimable, reclaimable);
  }

  /** Returns the on-disk size of the span's files divided by the size of their entries. */
  private static double compressionRatio(OpenRocks open, Span span) throws RocksDBException {
    List<Table> tables = span.overlapping(open.tables());
    long raw = tables.stream().mapToLong(Table::rawBytes).sum();
    return raw == 0 ? 1 : Math.min(1, (double) CompactionPlan.bytes(tables) / raw);
  }

  @Override
  public void flushMemtables() {
    store.runWhileOpen(OpenRocks::flushMemtables);
  }

  @Override
  public boolean reclaim(boolean isDiskFull, LongSupplier freeBytes) {
    retryReleased();
    deleteObsoleteFiles();
    if (!isDiskFull) { // New options are written to a file.
      store.runWhileOpen(open -> open.levels().resize());
    }
    State state = new State(ledger.settle(quietRuns()), isDiskFull);
    if (state.equals(idle) || !store.isCompactable()) {
      return true;
    }
    save();
    List<Span> spans = CompactionPlan.select(state.garbage(), tables(), isDiskFull);
    if (spans.isEmpty()) {
      idle = state;
      return true;
    }
    return compactAll(spans, freeBytes, bytes -> {});
  }

  /** Returns the number of runs without growth after which garbage counts as settled. */
  private int quietRuns() {
    long before = lastSequence;
    lastSequence = store.whileOpen(open -> open.db().getLatestSequenceNumber());
    return lastSequence - before >= BUSY_ENTRIES ? QUIET_RUNS_IF_BUSY : 1;
  }

  @Override
  public boolean compact(List<KeyRange> ranges, LongSupplier freeBytes, LongConsumer progress) {
    if (!store.isCompactable()) {
      throw new StoreException("a store with a corrupt file cannot be compacted", null);
    }
    return compactAll(ranges.stream().map(RocksSpace::span).toList(), freeBytes, progress);
  }

  private boolean compactAll(List<Span> spans, LongSupplier freeBytes, LongConsumer progress) {
    boolean isComplete = true;
    hasCompacted = true;
    for (Span span : spans) {
      isComplete &= compactInSteps(span, freeBytes, progress);
    }
    save();
    return isComplete;
  }

  private boolean compactInSteps(Span span, LongSupplier freeBytes, LongConsumer progress) {
    List<GarbageEstimate> garbage =
        ledger.within(span.from(), span.to()).stream()
            .filter(each -> GarbageEstimate.KEY_ORDER.compare(each.to(), span.to()) <= 0)
            .toList();
    long sequence = store.whileOpen(open -> open.db().getLatestSequenceNumber());
    long memtables =
        store.whileOpen(open -> open.db().getLongProperty("rocksdb.cur-size-all-mem-tables"));
    if (freeBytes.getAsLong() < memtables) {
      return false;
    }
    flushMemtables();
    boolean isRetained = store.whileOpen(open -> open.hasSnapshotBefore(sequence));
    List<Table> tables = tables();
    long rewritten = CompactionPlan.bytes(span.overlapping(tables));
    long reclaimable = store.whileOpen(open -> usage(open, span)).reclaimableBytes();
    // A step's input files are deleted only after its output is complete.
    long outputBytes = Math.min(stepBytes, rewritten - reclaimable);
    for (Span step : CompactionPlan.steps(span, tables, stepBytes)) {
      long levelZeroBytes = store.whileOpen(open -> levelZeroOutputBytes(open, step));
      if (freeBytes.getAsLong() < Math.max(outputBytes, levelZeroBytes)) {
        return false;
      }
      long bytes = store.whileOpen(open -> bytes(open, step));
      store.runWhileOpen(
          open -> compaction.run(open.db(), step.from().toByteArray(), step.to().toByteArray()));
      progress.accept(bytes);
    }
    ledger.subtract(garbage);
    if (isRetained) {
      retained.add(new Retained(garbage, sequence));
    }
    return true;
  }

  /**
   * Estimates the output of a step's compaction of level 0, which can reach far beyond the step.
   */
  private long levelZeroOutputBytes(OpenRocks open, Span step) throws RocksDBException {
    int baseLevel = (int) open.db().getLongProperty("rocksdb.base-level");
    List<Table> inputs = CompactionPlan.levelZeroInputs(step, open.tables(), baseLevel);
    if (inputs.isEmpty()) {
      return 0;
    }
    Span extent = CompactionPlan.extent(inputs);
    SpaceUsage usage =
        usage(open, new Span(GarbageLedger.shardOf(extent.from().toByteArray()), extent.to()));
    double liveShare =
        (double) usage.liveBytes() / Math.max(1, usage.liveBytes() + usage.reclaimableBytes());
    return Math.round(CompactionPlan.bytes(inputs) * liveShare);
  }

  /**
   * Deletes the inputs of the last compaction that a read still used when it ended. RocksDB would
   * leave them until its next flush or compaction, which an idle store never runs.
   */
  private void deleteObsoleteFiles() {
    if (hasCompacted) {
      hasCompacted = false;
      store.runWhileOpen(open -> {
        open.db().disableFileDeletions();
        open.db().enableFileDeletions(); // scans for obsolete files
      });
    }
  }

  /** Returns garbage to the ledger once the views that kept it are closed. */
  private void retryReleased() {
    for (Retained each : List.copyOf(retained)) {
      if (!store.whileOpen(open -> open.hasSnapshotBefore(each.sequence()))) {
        record(each.garbage());
        retained.remove(each);
      }
    }
  }

  private List<Table> tables() {
    return store.whileOpen(OpenRocks::tables);
  }

  private static long bytes(OpenRocks open, Span span) {
    return open.approximateBytes(span.from().toByteArray(), span.to().toByteArray());
  }

  private static Span span(KeyRange range) {
    return new Span(ByteString.copyFrom(range.from()), ByteString.copyFrom(range.to()));
  }
}
