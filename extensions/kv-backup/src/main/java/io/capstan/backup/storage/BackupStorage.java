package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.ShellWords;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * The files of a backup location. Names are relative, use slashes, and are the same in every kind
 * of storage, so a location can be copied from one kind to another.
 *
 * <p>A missing file causes a {@link NoSuchFileException}, and a file system failure another {@link
 * IOException}. A failure of a remote service causes a {@link CommandFailed}, so that callers
 * cannot mistake an outage for a corrupt backup. Several threads may read, fetch and store
 * different files; locking and closing need exclusive access.
 */
public interface BackupStorage extends AutoCloseable {
  /** The folder of the manifests. */
  String ROOT = "";

  /** The folder of the data files. */
  String FILES = "files/";

  /** The suffix of a file that was found to be corrupt. */
  String DAMAGED = ".damaged";

  /** Returns true if the files are on the same file system as {@link #incoming}. */
  default boolean isLocal() {
    return false;
  }

  /** Fails with a usage error unless the location exists. */
  void requireExists();

  /** Creates a folder and its parents, if this kind of storage needs that. */
  void createFolder(String folder) throws IOException;

  /**
   * Returns the sizes of a folder's direct entries by name, without locks. The names of subfolders
   * end with a slash. A missing folder is empty.
   */
  Map<String, Long> list(String folder) throws IOException;

  <T> T read(String name, ContentReader<T> reader) throws IOException;

  /** Fails unless there is space to {@link #fetch} files of this total size. */
  void requireSpaceToFetch(long bytes);

  /** Returns a local path of a file, for reading until this storage is closed. */
  Path fetch(String name) throws IOException;

  /** Replaces a manifest atomically and durably, after all files that were stored before. */
  void write(String name, byte[] content) throws IOException;

  /** Writes a preliminary version of a manifest, which a later {@link #write} supersedes. */
  default void writeProgress(String name, byte[] content) throws IOException {
    write(name, content);
  }

  /** Returns a new local path for a file that the caller prepares, stores and then deletes. */
  Path incoming() throws IOException;

  /** Stores an {@link #incoming} file atomically under a name. */
  void storeIncoming(Path incoming, String name) throws IOException;

  /** Deletes a file if it exists. */
  void delete(String name) throws IOException;

  /**
   * Stores a file atomically and durably, without a lock. The name must determine the content, so
   * that concurrent and delayed writes are harmless.
   */
  void publish(String name, byte[] content) throws IOException;

  /** Deletes a published file that has become redundant, without a lock. */
  void retract(String name) throws IOException;

  /** Deletes a folder without entries, if this kind of storage would keep it. */
  default void deleteFolderIfEmpty(String folder) throws IOException {}

  /** Renames a corrupt file with the suffix {@link #DAMAGED}, unless the storage is read-only. */
  void quarantine(String name, String expectedSha256);

  /** Deletes the partial files of a killed process. The caller holds {@link LockMode#ADD}. */
  void removePartialFiles() throws IOException;

  /**
   * Acquires a lock, which is held until the next call or until this storage is closed. A read-only
   * storage takes no {@link LockMode#READ} lock.
   */
  void lock(LockMode mode) throws IOException;

  /** Work that needs a lock, and that can start over. */
  interface LockedWork<T> {
    T run() throws IOException;
  }

  /** Runs work after {@link #lock}. If the lock lapses, acquires it again and restarts the work. */
  default <T> T whileLocked(LockedWork<T> work) throws IOException {
    return work.run();
  }

  /** Returns true if a lock was refused because another command holds it. */
  default boolean isInUse(CommandFailed refusal) {
    return Objects.equals(refusal.getMessage(), DirectoryStorage.inUse(toString()).getMessage());
  }

  /** Returns the start of a {@code kv backup} command for this location, for messages. */
  default String command(String verb) {
    return "kv backup " + verb + " " + ShellWords.quoted(toString());
  }

  /** Returns the full path or URL of a file, for messages. */
  String describe(String name);

  /** Converts a file system failure to an error for the user. */
  CommandFailed failure(IOException e);

  @Override
  void close() throws IOException;
}
