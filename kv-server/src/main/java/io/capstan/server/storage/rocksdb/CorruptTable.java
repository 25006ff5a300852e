package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore.KeyRange;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.rocksdb.LiveFileMetaData;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;

/**
 * An SST file with corrupt data blocks.
 *
 * <p>RocksDB cannot skip a block, and deleting the file would lose its tombstones, which the Java
 * binding cannot list. This class therefore relies on two details of RocksDB: a block of zeros is a
 * valid empty block, and a checksum error states the block's position and both checksums. RocksDB
 * verifies the result, so a version that differs causes an exception, not a wrong file.
 */
record CorruptTable(LiveFileMetaData file) {
  private static final Pattern MISMATCH =
      Pattern.compile(
          "block checksum mismatch: stored[^=]*= (\\d+), computed = (\\d+),.* offset (\\d+) size (\\d+)");

  /** The limit on corrupt blocks, each of which costs two passes over the file. */
  private static final int BLOCKS_MAX = 128;

  /** A block is followed by its compression type and its little-endian checksum. */
  private static final int TRAILER_BYTES = 1 + Integer.BYTES;

  /** A data block whose stored checksum is too low by {@code error}, modulo 2^32. */
  private record Mismatch(long offset, int bytes, int error) {}

  private Path path() {
    return Path.of(file.path() + file.fileName());
  }

  /**
   * Returns one range around all corrupt blocks, or empty if there is none.
   *
   * @throws RocksDBException if something other than a data block is unreadable
   */
  Optional<KeyRange> extent() throws RocksDBException {
    if (firstMismatch(path()).isEmpty()) {
      return Optional.empty();
    }
    try (Reader reader = new Reader(path());
        SstFileReaderIterator forward = reader.keys();
        SstFileReaderIterator backward = reader.keys()) {
      byte[] last = file.largestKey();
      for (backward.seekToLast(); backward.isValid(); backward.prev()) {
        last = backward.key();
      }
      return Optional.of(
          new KeyRange(skipReadable(forward, file.smallestKey()), RowKey.successor(last)));
    }
  }

  /**
   * Replaces the file's hard link in a checkpoint with a copy whose corrupt blocks are empty.
   *
   * @return ranges that contain every key of those blocks
   */
  List<KeyRange> eraseBlocksIn(Path checkpoint) throws RocksDBException, IOException {
    Path copy = checkpoint.resolve(path().getFileName());
    Files.delete(copy);
    Files.copy(path(), copy);
    for (int erased = 0; erased <= BLOCKS_MAX; erased++) {
      Optional<Mismatch> block = firstMismatch(copy);
      if (block.isEmpty()) {
        return gaps(copy);
      }
      erase(copy, block.get());
    }
    throw new RocksDBException(path() + " has more than " + BLOCKS_MAX + " corrupt blocks");
  }

  private static void erase(Path copy, Mismatch block) throws RocksDBException, IOException {
    try (RandomAccessFile bytes = new RandomAccessFile(copy.toFile(), "rw")) {
      bytes.seek(block.offset());
      bytes.write(new byte[block.bytes() + TRAILER_BYTES]);
      Optional<Mismatch> zeroed = firstMismatch(copy).filter(at -> at.offset() == block.offset());
      bytes.seek(bytes.getFilePointer() - Integer.BYTES);
      bytes.writeInt(Integer.reverseBytes(zeroed.map(Mismatch::error).orElse(0)));
    }
  }

  /** Includes the first key after each block, whose latest version may have been in the block. */
  private List<KeyRange> gaps(Path copy) throws RocksDBException {
    List<KeyRange> gaps = new ArrayList<>();
    try (Reader corrupt = new Reader(path());
        Reader erased = new Reader(copy);
        SstFileReaderIterator remaining = erased.keys()) {
      byte[] position = file.smallestKey();
      while (Arrays.compareUnsigned(position, file.largestKey()) <= 0) {
        try (SstFileReaderIterator keys = corrupt.keys()) {
          position = skipReadable(keys, position);
          keys.status();
          break;
        } catch (RocksDBException unreadable) {
          remaining.seek(position);
          remaining.status();
          byte[] end = RowKey.successor(remaining.isValid() ? remaining.key() : file.largestKey());
          gaps.add(new KeyRange(position, end));
          position = end;
        }
      }
    }
    return gaps;
  }

  /** Returns the position after the keys that can be read from {@code from} on. */
  private static byte[] skipReadable(SstFileReaderIterator keys, byte[] from) {
    byte[] position = from;
    for (keys.seek(from); keys.isValid(); keys.next()) {
      position = RowKey.successor(keys.key());
    }
    return position;
  }

  private static Optional<Mismatch> firstMismatch(Path path) throws RocksDBException {
    try (Reader reader = new Reader(path)) {
      return reader.firstMismatch();
    }
  }

  /** A reader with its own block cache, because a copy has the cache keys of its original. */
  private static final class Reader implements AutoCloseable {
    private final Options options = new Options();
    private final ReadOptions uncached = new ReadOptions().setFillCache(false);
    private final SstFileReader table = new SstFileReader(options);

    Reader(Path path) throws RocksDBException {
      try {
        table.open(path.toString());
      } catch (RocksDBException e) {
        close();
        throw e;
      }
    }

    SstFileReaderIterator keys() {
      return table.newIterator(uncached);
    }

    Optional<Mismatch> firstMismatch() throws RocksDBException {
      try {
        table.verifyChecksum();
        return Optional.empty();
      } catch (RocksDBException e) {
        Matcher error = MISMATCH.matcher(String.valueOf(e.getMessage()));
        if (!error.find()
            || Long.parseLong(error.group(3)) >= table.getTableProperties().getDataSize()) {
          throw e;
        }
        return Optional.of(
            new Mismatch(
                Long.parseLong(error.group(3)),
                Integer.parseInt(error.group(4)),
                Integer.parseUnsignedInt(error.group(2))
                    - Integer.parseUnsignedInt(error.group(1))));
      }
    }

    @Override
    public void close() {
      table.close();
      uncached.close();
      options.close();
    }
  }
}
