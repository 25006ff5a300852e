package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.TableProperties;

/**
 * An iterator over an SST file outside a store. It throws {@link StoreException} if the file is
 * corrupt, unsorted, or has anything but puts, so a complete iteration has seen every change that
 * ingestion would make. Not thread-safe.
 */
public final class SstEntries implements Iterator<RowStore.Entry>, AutoCloseable {
  private static final long READAHEAD_BYTES = 256 << 10;
  private static final String EXTERNAL_FILE_PROPERTY = "rocksdb.external_sst_file.version";

  private final Path path;
  private final Options options = new Options();
  private final ReadOptions reading =
      new ReadOptions().setFillCache(false).setReadaheadSize(READAHEAD_BYTES);
  private final SstFileReader reader = new SstFileReader(options);
  private final SstFileReaderIterator cursor;
  private long left;
  private byte[] previous = {};

  static {
    RocksLibrary.load();
  }

  public SstEntries(Path path) {
    this.path = path;
    try {
      reader.open(path.toString());
      TableProperties table = reader.getTableProperties();
      if (table.getNumDeletions() + table.getNumRangeDeletions() + table.getNumMergeOperands()
          > 0) {
        throw new RocksDBException("it has deletions or merge operands");
      }
      if (!table.getUserCollectedProperties().containsKey(EXTERNAL_FILE_PROPERTY)) {
        throw new RocksDBException("it was not written for ingestion");
      }
      left = table.getNumEntries();
    } catch (RocksDBException e) {
      closeReader();
      throw failure(e);
    }
    cursor = reader.newIterator(reading);
    cursor.seekToFirst();
  }

  @Override
  public boolean hasNext() {
    if (cursor.isValid()) {
      return true;
    }
    try {
      cursor.status();
      if (left != 0) {
        throw new RocksDBException("its number of entries is wrong");
      }
      return false;
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  @Override
  public RowStore.Entry next() {
    if (!hasNext()) {
      throw new NoSuchElementException();
    }
    var entry = new RowStore.Entry(cursor.key(), cursor.value());
    if (Arrays.compareUnsigned(previous, entry.key()) >= 0) {
      throw failure(new RocksDBException("its keys are not in ascending order"));
    }
    previous = entry.key();
    left--;
    cursor.next();
    return entry;
  }

  private StoreException failure(RocksDBException cause) {
    return new StoreException("Cannot read " + path + ": " + cause.getMessage(), cause);
  }

  @Override
  public void close() {
    cursor.close();
    closeReader();
  }

  private void closeReader() {
    reader.close();
    reading.close();
    options.close();
  }
}
