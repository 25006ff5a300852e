package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Ticker;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import io.capstan.server.storage.SyncMark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.rocksdb.FlushOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Range;
import org.rocksdb.ReadOptions;
import org.rocksdb.ReadTier;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SizeApproximationFlag;
import org.rocksdb.Slice;
import org.rocksdb.Status;
import org.rocksdb.WALRecoveryMode;
import org.rocksdb.WriteOptions;

/**
 * An open RocksDB database and its native resources.
 *
 * <p>A database with a write-ahead log opens only if the log contains everything that was synced,
 * whereas RocksDB's default is to stop at the first corrupt record and open anyway. A torn final
 * record, left by a kill or a power loss, was never acknowledged and is truncated.
 *
 * <p>Thread safety: the caller must ensure that nothing is used after {@link #close}.
 */
final class OpenRocks implements AutoCloseable {
  /** A memtable filled to less than its capacity divided by this is not worth a file. */
  private static final int REPLAYED_MEMTABLE_DIVISOR = 32;

  private static final String READING = "While pread ";

  /** A key that is never stored, whose deletion only uses up a sequence number. */
  private static final byte[] NO_KEY =
      new RowKey(RowKey.Kind.METADATA, 0, 0, ByteString.copyFromUtf8("ingested")).toBytes();

  private final RocksSettings settings;
  private final RocksDB db;
  private final UpperLevels levels;
  private final EmptyRanges emptyRanges = new EmptyRanges();
  private final WriteTotals written = new WriteTotals();
  private final WriteOptions writeOptions;
  private final @Nullable SyncMark mark;

  /** The mark of {@link #putDurably}, in a database whose other writes bypass the log. */
  private @Nullable SyncMark durablePuts;

  private final RocksTables tables = new RocksTables();

  private OpenRocks(
      RocksOptions options, RocksSettings settings, RocksDB db, @Nullable SyncMark mark) {
    this.settings = settings;
    this.db = db;
    this.levels = new UpperLevels(db, settings.shared().statistics, options);
    this.mark = mark;
    this.writeOptions = new WriteOptions().setDisableWAL(mark == null);
  }

  /**
   * Opens the database in a directory, creating it if it does not exist.
   *
   * @param autoCompaction false to disable automatic compaction
   * @throws RocksDBException with code Corruption if files are corrupt, missing or stale
   */
  static OpenRocks open(Path directory, RocksOptions options, boolean autoCompaction)
      throws RocksDBException, IOException {
    RocksSettings settings = new RocksSettings(options, autoCompaction);
    SyncMark mark = null;
    try {
      mark = options.writeAheadLog() ? SyncMark.of(directory) : null;
      RocksDB db = open(directory.toString(), settings, mark, options.salvage());
      OpenRocks open = new OpenRocks(options, settings, db, mark);
      if (mark == null) {
        open.checkDurablePuts(directory);
      }
      settings.shared().observe(db);
      return open;
    } catch (RocksDBException | IOException | RuntimeException e) {
      settings.close();
      if (mark != null) {
        mark.close();
      }
      throw e;
    }
  }

  private static RocksDB open(
      String directory, RocksSettings settings, @Nullable SyncMark mark, boolean salvage)
      throws RocksDBException, IOException {
    if (mark == null) {
      return RocksDB.open(settings.options(WALRecoveryMode.PointInTimeRecovery), directory);
    }
    if (salvage) {
      RocksDB db =
          RocksDB.open(settings.options(WALRecoveryMode.SkipAnyCorruptedRecords), directory);
      return markDurably(db, directory, db.getLatestSequenceNumber());
    }
    OptionalLong synced = SyncMark.read(Path.of(directory));
    RocksDB db = openStrict(directory, settings, synced);
    requireSynced(db, mark);
    return synced.isPresent() ? db : markDurably(db, directory, 0);
  }

  /** Writes a mark that survives a power failure, or else closes the database. */
  private static RocksDB markDurably(RocksDB db, String directory, long sequence)
      throws IOException {
    try {
      SyncMark.write(Path.of(directory), sequence);
      return db;
    } catch (IOException e) {
      db.close();
      throw e;
    }
  }

  /** Closes the database and throws if it ends before the mark. */
  private static void requireSynced(RocksDB db, SyncMark mark)
      throws RocksDBException, IOException {
    long last = db.getLatestSequenceNumber();
    if (last < mark.sequence()) {
      db.close();
      throw corruption(
          "its last sequence number is %d, but %d had been synced to disk"
              .formatted(last, mark.sequence()));
    }
  }

  /** Opens and checks a mark inside the directory, which may be deleted and rebuilt as a whole. */
  private void checkDurablePuts(Path directory) throws RocksDBException, IOException {
    try {
      durablePuts = SyncMark.of(directory.resolve("metadata"));
      requireSynced(db, durablePuts);
    } catch (RocksDBException | IOException e) {
      close();
      throw e;
    }
  }

  private static RocksDB openStrict(String directory, RocksSettings settings, OptionalLong synced)
      throws RocksDBException {
    try {
      return RocksDB.open(
          settings.options(WALRecoveryMode.TolerateCorruptedTailRecords), directory);
    } catch (RocksDBException e) {
      if (isCorruption(e) && endsTorn(directory, settings, synced)) {
        return RocksDB.open(settings.options(WALRecoveryMode.PointInTimeRecovery), directory);
      }
      throw e;
    }
  }

  /**
   * Returns true if all synced writes precede the first corrupt record. A power loss can preserve
   * any part of the unsynced data. If the synced position is unknown, the corrupt record must be
   * the last.
   */
  private static boolean endsTorn(String directory, RocksSettings settings, OptionalLong synced) {
    try {
      long lastContiguous = lastSequence(directory, settings, WALRecoveryMode.PointInTimeRecovery);
      return synced.isPresent()
          ? lastContiguous >= synced.getAsLong()
          : lastContiguous
              == lastSequence(directory, settings, WALRecoveryMode.SkipAnyCorruptedRecords);
    } catch (RocksDBException e) {
      return false;
    }
  }

  private static long lastSequence(String directory, RocksSettings settings, WALRecoveryMode mode)
      throws RocksDBException {
    try (RocksDB db = RocksDB.openReadOnly(settings.options(mode), directory)) {
      return db.getLatestSequenceNumber();
    }
  }

  UpperLevels levels() {
    return levels;
  }

  WriteTotals written() {
    return written;
  }

  EmptyRanges emptyRanges() {
    return emptyRanges;
  }

  /**
   * Deletes the files that lie within the ranges, given by their ends in turn. That can uncover
   * entries whose tombstones were in those files.
   */
  void deleteFiles(List<byte[]> ends) throws RocksDBException {
    try (EmptyRanges.Write unused = emptyRanges.beginBulkChange()) {
      db.deleteFilesInRanges(db.getDefaultColumnFamily(), ends, false);
    } finally {
      written.beginEra();
    }
  }

  RocksDB db() {
    return db;
  }

  /** Reads a key from the table files of a database whose writes bypass the log. */
  Optional<byte[]> getFlushed(byte[] key) throws RocksDBException {
    if (mark != null) {
      return Optional.empty(); // RocksDB would count unsynced writes as persisted.
    }
    try (ReadOptions files = new ReadOptions().setReadTier(ReadTier.PERSISTED_TIER)) {
      return Optional.ofNullable(db.get(files, key));
    }
  }

  WriteOptions writeOptions() {
    return writeOptions;
  }

  /** Makes all writes so far durable across a power loss. */
  void makeDurable() throws RocksDBException, IOException {
    if (mark == null) {
      flushMemtables();
    } else {
      syncLog();
    }
  }

  /**
   * Writes an entry through the write-ahead log, even if other writes bypass it. RocksDB accepts
   * the resulting gaps in the log's sequence numbers as long as log files are not recycled.
   */
  void putDurably(byte[] key, byte[] value) throws RocksDBException, IOException {
    long before = db.getLatestSequenceNumber();
    try (EmptyRanges.Write write = emptyRanges.beginWrite()) {
      write.puts(key);
      db.put(key, value);
    }
    syncEntryAfter(before);
  }

  /**
   * Moves SST files into the database. A file can take the next sequence number, which would hide
   * the loss of earlier writes that only the log has. One more entry thus moves the mark past it.
   */
  void ingest(List<String> files) throws RocksDBException, IOException {
    try (IngestExternalFileOptions options = new IngestExternalFileOptions();
        EmptyRanges.Write unused = emptyRanges.beginBulkChange()) {
      db.ingestExternalFile(files, options.setMoveFiles(true));
    } finally {
      written.beginEra();
    }
    if (mark != null || (durablePuts != null && durablePuts.sequence() > 0)) {
      long before = db.getLatestSequenceNumber();
      db.delete(NO_KEY);
      syncEntryAfter(before);
    }
  }

  /** Syncs an entry that was written to the log after the given sequence number. */
  private void syncEntryAfter(long sequence) throws RocksDBException, IOException {
    syncLog(); // Unlike a synchronous put, this does not block other writers.
    if (durablePuts != null) {
      try {
        // Later sequence numbers can belong to concurrent writes that bypass the log.
        durablePuts.set(sequence + 1);
      } catch (IOException e) {
        // The put is durable. A stale mark only weakens the detection of its loss.
      }
    }
  }

  private void syncLog() throws RocksDBException, IOException {
    long last = db.getLatestSequenceNumber();
    long startNanos = Ticker.system().nanos();
    db.flushWal(true);
    settings.shared().synced(Ticker.system().nanos() - startNanos);
    if (mark != null) {
      mark.set(last);
    }
  }

  List<CompactionPlan.Table> tables() throws RocksDBException {
    return tables.of(db);
  }

  /** Returns true if a snapshot from before the sequence number is open. */
  boolean hasSnapshotBefore(long sequence) throws RocksDBException {
    long oldest = db.getLongProperty("rocksdb.oldest-snapshot-sequence"); // 0 if there is none
    return oldest != 0 && oldest < sequence;
  }

  /** Flushes the memtables before a clean stop, so that the next start replays almost no log. */
  void retireLog() {
    try (FlushOptions atOnce = new FlushOptions().setWaitForFlush(true).setAllowWriteStall(true)) {
      if (mark != null
          && db.getLongProperty("rocksdb.cur-size-all-mem-tables")
              > settings.options().writeBufferSize() / REPLAYED_MEMTABLE_DIVISOR) {
        db.flush(atOnce);
      }
    } catch (RocksDBException e) {
      // The disk may be full. The synced log still has every write.
    }
  }

  void flushMemtables() throws RocksDBException {
    try (FlushOptions flushOptions = new FlushOptions().setWaitForFlush(true)) {
      db.flush(flushOptions);
    }
  }

  /** Returns the approximate size of the range [from, to) in files and memtables. */
  long approximateBytes(byte[] from, byte[] to) {
    return approximateBytes(from, to, SizeApproximationFlag.INCLUDE_FILES)
        + written
            .memtableBytes(new KeyRange(from, to), new RocksMemtables(db))
            .orElseGet(() -> approximateBytes(from, to, SizeApproximationFlag.INCLUDE_MEMTABLES));
  }

  long approximateBytes(byte[] from, byte[] to, SizeApproximationFlag... counted) {
    try (Slice start = new Slice(from);
        Slice end = new Slice(to)) {
      return db.getApproximateSizes(List.of(new Range(start, end)), counted)[0];
    }
  }

  /** Closes the database without syncing. */
  @Override
  public void close() throws IOException {
    settings.shared().observe(null);
    writeOptions.close();
    db.close();
    settings.close();
    if (durablePuts != null) {
      durablePuts.close();
    }
    if (mark != null) {
      mark.close();
    }
  }

  static boolean isCorruption(RocksDBException failure) {
    Status status = failure.getStatus();
    return status != null && status.getCode() == Status.Code.Corruption;
  }

  /**
   * Returns true if the failure is corruption or a read error. RocksDB reports all I/O errors other
   * than a full disk with one status, so only the message identifies a read.
   */
  static boolean isUnreadableFile(RocksDBException failure) {
    Status status = failure.getStatus();
    return isCorruption(failure)
        || (status != null
            && status.getCode() == Status.Code.IOError
            && String.valueOf(status.getState()).startsWith(READING));
  }

  static boolean isNoSpace(RocksDBException failure) {
    Status status = failure.getStatus();
    return status != null && status.getSubCode() == Status.SubCode.NoSpace;
  }

  private static RocksDBException corruption(String what) {
    return new RocksDBException(
        what, new Status(Status.Code.Corruption, Status.SubCode.None, what));
  }
}
