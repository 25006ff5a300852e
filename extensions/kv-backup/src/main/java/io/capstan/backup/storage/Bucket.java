package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The objects under one prefix of a bucket. Names are relative to the prefix. Reads and listings
 * must reflect all completed writes.
 *
 * <p>A failed request throws {@link OutageException} if it is worth repeating, and otherwise {@link
 * CommandFailed}. Thread-safe.
 */
public interface Bucket extends AutoCloseable {
  /** The time after which {@link #delete} and {@link #touch} give up, including retries. */
  Duration SHORT_TIMEOUT = Duration.ofSeconds(10);

  /**
   * An object, or a subfolder if the name ends with a slash.
   *
   * @param modified the time of the last write, by the service's clock
   */
  record Entry(String name, long size, Instant modified) {}

  /** Returns all direct entries of a folder, with names relative to the folder. */
  List<Entry> list(String folder);

  /** Reads an object, or throws {@link NoSuchFileException}. */
  <T> T read(String name, ContentReader<T> reader) throws IOException;

  /** Writes an empty object. */
  void touch(String name);

  void write(String name, byte[] content);

  /** Uploads a file of any size. The object appears only when it is complete. */
  void upload(String name, Path file) throws IOException;

  /** Discards the unfinished uploads to a folder, if the credentials allow that. */
  void abortUploads(String folder);

  /** Deletes an object if it exists. */
  void delete(String name);

  @Override
  void close();
}
