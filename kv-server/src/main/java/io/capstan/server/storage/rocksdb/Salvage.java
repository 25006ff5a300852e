package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.Damage;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.Batch;
import io.capstan.server.storage.RowStore.Entry;
import io.capstan.server.storage.RowStore.KeyRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Properties;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactionOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * The copying of a store without its corrupt blocks (repair.md Q9). The copy is a checkpoint, which
 * shares the intact files through hard links, and in which the corrupt files are rewritten. If
 * something other than data blocks is corrupt, all readable entries go to an empty store instead.
 */
final class Salvage {
  /** The space per corrupt byte: its file's copy, the rewrite, and entries near the blocks. */
  private static final int COPIES = 3;

  private static final long REFILL_BYTES_MIN = 1 << 20;

  private final RocksRowStore source;
  private final CorruptFiles corruptFiles;

  /** The files to rewrite, or none if the whole store must be copied. */
  private final List<CorruptTable> tables;

  Salvage(RocksRowStore source, CorruptFiles corruptFiles) {
    this.source = source;
    this.corruptFiles = corruptFiles;
    this.tables =
        source.whileOpen(open -> corruptFiles.rewritable(open.db().getLiveFilesMetaData()));
  }

  boolean copiesAll() {
    return tables.isEmpty();
  }

  Damage assess() {
    List<KeyRange> ranges = new ArrayList<>();
    try {
      for (CorruptTable table : tables) {
        table.extent().ifPresent(ranges::add);
      }
    } catch (RocksDBException e) {
      corruptFiles.ruleOutRewrite();
      return Damage.anywhere(source);
    }
    return copiesAll() ? Damage.anywhere(source) : new Damage(ranges, COPIES * tableBytes());
  }

  private long tableBytes() {
    return tables.stream().mapToLong(table -> table.file().size()).sum();
  }

  /** Creates the copy's files, and returns the ranges that are wrong until {@link #refill}. */
  List<KeyRange> createFiles(Path copy) throws RocksDBException, IOException {
    if (copiesAll()) {
      return List.of(KeyRange.ALL);
    }
    source.checkpoint(copy);
    try {
      List<KeyRange> gaps = new ArrayList<>();
      for (CorruptTable table : tables) {
        gaps.addAll(table.eraseBlocksIn(copy));
      }
      rewrite(copy);
      return Collections.unmodifiableList(gaps);
    } catch (RocksDBException e) {
      if (!OpenRocks.isNoSpace(e)) {
        corruptFiles.ruleOutRewrite();
      }
      throw e;
    }
  }

  /** Compacts each file within its level, because its recorded number of entries is now wrong. */
  private void rewrite(Path copy) throws RocksDBException {
    Properties lenient = new Properties();
    lenient.setProperty("compaction_verify_record_count", "false");
    try (RocksSettings settings = new RocksSettings(RocksOptions.CHECKPOINT, false);
        DBOptions database = DBOptions.getDBOptionsFromProps(lenient);
        ColumnFamilyOptions rows = new ColumnFamilyOptions(settings.options());
        Options options = new Options(database, rows);
        CompactionOptions compaction =
            new CompactionOptions().setCompression(options.compressionType());
        RocksDB db = RocksDB.open(options, copy.toString())) {
      for (CorruptTable table : tables) {
        db.compactFiles(
            compaction, List.of(table.file().fileName()), table.file().level(), 0, null);
      }
    }
  }

  /**
   * Deletes the ranges from all files of the copy, so that no value reappears that a lost block had
   * overwritten or deleted. Then adds the entries in them that the source can still read.
   *
   * @param beforePage may throw to cancel the copy
   */
  void refill(RowStore copy, List<KeyRange> gaps, Runnable beforePage) {
    long bytesLeft = Long.MAX_VALUE;
    if (!copiesAll()) {
      bytesLeft = Math.max(REFILL_BYTES_MIN, tableBytes());
      gaps.forEach(gap -> copy.write(new Batch().deleteRange(gap.from(), gap.to())));
    }
    try (RowStore.View view = source.uncachedSnapshot()) {
      for (KeyRange gap : gaps) {
        ReadableEntries entries = new ReadableEntries(view, gap);
        for (List<Entry> page = entries.next();
            !page.isEmpty() && bytesLeft > 0;
            page = entries.next()) {
          beforePage.run();
          Batch batch = new Batch();
          page.forEach(entry -> batch.put(entry.key(), entry.value()));
          copy.write(batch);
          bytesLeft -= page.stream().mapToLong(Entry::bytes).sum();
        }
      }
    }
  }
}
