package io.capstan.backup;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.rocksdb.SstFile;
import io.capstan.v1.LoadFile;
import io.capstan.version.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The writer of the consecutive SST files of one shard or slice, in the target's format. Not
 * thread-safe.
 */
final class RowFile implements AutoCloseable {
  /** The size of a full file, which is that of RocksDB's own files. */
  static final long BYTES_MAX = 64 << 20;

  // Rows and keys count extra, because a node sorts a file's index entries on its heap.
  private static final int ROW_OVERHEAD_BYTES = 128;
  private static final int KEY_WEIGHT = 4;

  private final Path directory;
  private final ShardKeys keys;
  private final Version version;
  private final long timeOffsetMillis;
  private LoadFile name;
  private @Nullable SstFile writer;
  private ByteString lastKey = ByteString.EMPTY;
  private long weight;

  /** A finished file, which closing deletes. */
  record Built(LoadFile name, Path path, long size, ByteString lastKey) implements AutoCloseable {
    @Override
    public void close() throws IOException {
      Files.deleteIfExists(path);
    }
  }

  /**
   * A file that has all its rows. Finishing it waits for the disk, and may be left to another
   * thread.
   */
  record Filled(SstFile writer, LoadFile name, Path path, ByteString lastKey) {
    Built finish() throws IOException {
      try (writer) {
        writer.finish();
      }
      return new Built(name, path, Files.size(path), lastKey);
    }
  }

  RowFile(Path directory, LoadFile part, ByteString version, long timeOffsetMillis) {
    this.directory = directory;
    this.name = part;
    this.keys = new ShardKeys(part.hasShard() ? part.getShard() : part.getSlice());
    this.version = Version.parse(version.toByteArray());
    this.timeOffsetMillis = timeOffsetMillis;
  }

  boolean isEmpty() {
    return writer == null;
  }

  /** Returns true if a row with this key can continue the current file. */
  boolean accepts(ByteString key, long bytesMax) {
    return isEmpty() || (weight < bytesMax && KeyspaceRows.KEY_ORDER.compare(lastKey, key) < 0);
  }

  void add(KeyspaceRows.Live live) {
    if (writer == null) {
      name = name.toBuilder().setId(Randoms.system().nextLong()).build();
      writer = new SstFile(path());
      weight = 0;
    }
    long wall = live.row().expiryMillis();
    long expiry =
        wall == 0 ? 0 : Math.min(wall, Long.MAX_VALUE - timeOffsetMillis) + timeOffsetMillis;
    byte[] key = keys.row(name.getKeyspaceIncarnation(), live.key()).toBytes();
    byte[] value = RowCodec.encode(key, new Row(0, expiry, version, live.row().payload()));
    writer.add(key, value);
    weight += ROW_OVERHEAD_BYTES + (long) KEY_WEIGHT * key.length + value.length;
    lastKey = live.key();
  }

  /** Ends the current file, which must not be empty. */
  Filled end() {
    var filled = new Filled(Objects.requireNonNull(writer), name, path(), lastKey);
    writer = null;
    return filled;
  }

  private Path path() {
    return directory.resolve(Long.toHexString(name.getId()) + ".sst");
  }

  @Override
  public void close() {
    if (writer != null) {
      writer.close();
    }
  }
}
