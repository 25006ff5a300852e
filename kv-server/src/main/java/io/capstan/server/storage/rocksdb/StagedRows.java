package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.StoreFullException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.rocksdb.EnvOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * A writer of SST files that {@link RowStore#replace} later ingests into a store. Not thread-safe.
 */
public final class StagedRows implements AutoCloseable {
  private static final String SUFFIX = ".sst";
  private static final long FILE_BYTES = 64 << 20;

  private final Path directory;
  private final EnvOptions environment = new EnvOptions();
  private final RocksSettings settings = new RocksSettings(RocksOptions.CHECKPOINT, false);
  private @Nullable SstFileWriter file;
  private int files;
  private long fileBytes;

  static {
    RocksLibrary.load();
  }

  /** Creates a writer for an existing, empty directory. Files are created lazily. */
  public StagedRows(Path directory) {
    this.directory = directory;
  }

  /**
   * Adds an entry. Keys must be added in strictly ascending order.
   *
   * <p>An applied record starts a file that is ingested last. Ingestion is not atomic, and a node
   * that copies the shard takes this record as proof that the shard is complete.
   */
  public void add(byte[] key, byte[] value) {
    try {
      boolean isAppliedRecord = RowKey.Kind.APPLIED.isKindOf(key);
      if (isAppliedRecord) {
        finish();
      }
      SstFileWriter writer = file == null ? open(isAppliedRecord ? "last-" : "") : file;
      writer.put(key, value);
      fileBytes += key.length + value.length;
      if (fileBytes >= FILE_BYTES) {
        finish();
      }
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  private SstFileWriter open(String namePrefix) throws RocksDBException {
    SstFileWriter opened = new SstFileWriter(environment, settings.options());
    file = opened;
    fileBytes = 0;
    files++;
    opened.open(directory.resolve("%s%06d%s".formatted(namePrefix, files, SUFFIX)).toString());
    return opened;
  }

  /** Finishes the current file and syncs it to disk. */
  public void finish() {
    try (SstFileWriter last = file) {
      file = null;
      if (last != null) {
        last.finish();
      }
    } catch (RocksDBException e) {
      throw failure(e);
    }
  }

  /** Frees native memory and leaves the files in place. */
  @Override
  public void close() {
    if (file != null) {
      file.close();
    }
    settings.close();
    environment.close();
  }

  /** Deletes a staging directory if it exists. */
  public static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> inside = Files.walk(directory)) {
      for (Path each : inside.sorted(Comparator.reverseOrder()).toList()) {
        Files.deleteIfExists(each);
      }
    } catch (IOException e) {
      throw new StoreException("Cannot remove " + directory + ": " + e.getMessage(), e);
    }
  }

  /** Creates hard links to the staged files and returns their paths in ingestion order. */
  static List<String> links(Path directory) throws IOException {
    Path links = directory.resolve("links");
    Files.createDirectories(links);
    List<String> linked = new ArrayList<>();
    for (Path file : files(directory)) {
      Path link = links.resolve(file.getFileName());
      Files.deleteIfExists(link);
      linked.add(Files.createLink(link, file).toString());
    }
    return linked;
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory)) {
      return all.filter(file -> file.toString().endsWith(SUFFIX)).sorted().toList();
    }
  }

  private StoreException failure(RocksDBException cause) {
    return OpenRocks.isNoSpace(cause)
        ? new StoreFullException(directory, cause)
        : new StoreException("Cannot write staged rows to " + directory, cause);
  }
}
