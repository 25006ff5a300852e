package io.capstan.server.storage.rocksdb;

import com.google.protobuf.ByteString;
import io.capstan.server.storage.PackedEntries;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreFullException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import org.rocksdb.EnvOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * A writer of one SST file in the stores' table format. The file gets its name only once it is
 * complete and synced. Keys must be added in strictly ascending order. Not thread-safe.
 */
public final class SstFile implements AutoCloseable {
  /** RocksDB reads from a direct buffer in place, but copies each array. */
  private static final ThreadLocal<ByteBuffer> DIRECT =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(RocksCheckpoint.CHUNK_BYTES));

  private final Path path;
  private final Path temporary;
  private final EnvOptions environment = new EnvOptions();
  private final RocksSettings settings = new RocksSettings(RocksOptions.CHECKPOINT, false);
  private final SstFileWriter writer = new SstFileWriter(environment, settings.options());
  private boolean opened;

  static {
    RocksLibrary.load();
  }

  /** Creates a writer for a file in an existing directory. */
  public SstFile(Path path) {
    this.path = path;
    this.temporary = path.resolveSibling(path.getFileName() + ".tmp");
  }

  public void add(byte[] key, byte[] value) {
    try {
      writer().put(key, value);
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /** Adds entries in the format of {@link PackedEntries}. */
  public void addAll(ByteString packed) {
    if (packed.size() > RocksCheckpoint.CHUNK_BYTES) {
      for (var large = new PackedEntries(packed.asReadOnlyByteBuffer()); large.hasNext(); ) {
        RowStore.Entry entry = large.next();
        add(entry.key(), entry.value());
      }
      return;
    }
    ByteBuffer direct = DIRECT.get().clear();
    packed.copyTo(direct);
    try {
      for (var entries = new PackedEntries(direct.flip()); entries.hasNext(); ) {
        entries.advance();
        writer().put(entries.key(), entries.value());
      }
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  private SstFileWriter writer() throws RocksDBException {
    if (!opened) {
      writer.open(temporary.toString());
      opened = true;
    }
    return writer;
  }

  /** Returns the size of the file so far. */
  public long bytes() {
    try {
      return opened ? writer.fileSize() : 0;
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /**
   * Syncs and names the file, but does not sync its directory. Without entries, creates no file.
   */
  public void finish() {
    try {
      if (opened) {
        writer.finish();
        Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (RocksDBException | IOException e) {
      throw failure(e);
    }
  }

  /** Frees native memory. An unfinished file keeps its temporary name. */
  @Override
  public void close() {
    writer.close();
    settings.close();
    environment.close();
  }

  private StoreException failure(Exception cause) {
    return cause instanceof RocksDBException rocks && OpenRocks.isNoSpace(rocks)
        ? new StoreFullException(path, cause)
        : new StoreException("Cannot write " + path + ": " + cause.getMessage(), cause);
  }
}
