package io.capstan.server.storage.rocksdb;

import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A writer of SST files that {@link RowStore#replace} later ingests into a store. Not thread-safe.
 */
public final class StagedRows implements AutoCloseable {
  private static final String SUFFIX = ".sst";
  private static final long FILE_BYTES = 64 << 20;

  private final Path directory;
  private @Nullable SstFile file;
  private int files;
  private long fileBytes;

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
    boolean isAppliedRecord = RowKey.Kind.APPLIED.isKindOf(key);
    if (isAppliedRecord) {
      finish();
    }
    if (file == null) {
      files++;
      file =
          new SstFile(
              directory.resolve(
                  "%s%06d%s".formatted(isAppliedRecord ? "last-" : "", files, SUFFIX)));
      fileBytes = 0;
    }
    file.add(key, value);
    fileBytes += key.length + value.length;
    if (fileBytes >= FILE_BYTES) {
      finish();
    }
  }

  /** Finishes the current file and syncs it to disk. */
  public void finish() {
    try (SstFile last = file) {
      file = null;
      if (last != null) {
        last.finish();
      }
    }
  }

  /** Frees native memory and leaves the files in place. */
  @Override
  public void close() {
    if (file != null) {
      file.close();
    }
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
}
