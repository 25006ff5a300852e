package io.capstan.server.strong.raft.storage;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.function.Consumer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * The writer of a replica's term and vote, in Ratis's format. After a failed write, Ratis 3.3.0
 * replaces the file with an empty one, keeps the unsaved term in memory, and never resumes its
 * election. This class keeps the old file and reports the failure. Thread-safe.
 */
public final class TermFile implements RaftStorageMetadataFile {
  static final String NAME = "raft-meta";

  private final Path log;
  private final Consumer<IOException> onFailure;

  // Guarded by this.
  private RaftStorageMetadata stored;

  private TermFile(RaftStorage storage, Consumer<IOException> onFailure) throws IOException {
    this.log = storage.getStorageDir().getCurrentDir().toPath();
    this.onFailure = onFailure;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  /** Returns a view of a group's storage that uses this writer. */
  public static RaftStorage wrap(RaftStorage storage, Consumer<IOException> onFailure)
      throws IOException {
    return new Storage(storage, new TermFile(storage, onFailure));
  }

  /** Returns the term stored in a log directory, or 0 if there is none. */
  static long term(Path log) throws IOException {
    Properties properties = new Properties();
    if (Files.exists(log.resolve(NAME))) {
      properties.load(new StringReader(Files.readString(log.resolve(NAME))));
    }
    return Long.parseLong(properties.getProperty("term", "0"));
  }

  /** Stores a term without a vote. The group must be closed. */
  static void beginTerm(Path log, long term) throws IOException {
    write(log, term, "");
  }

  private static void write(Path log, long term, String votedFor) throws IOException {
    Properties properties = new Properties();
    properties.setProperty("term", Long.toString(term));
    properties.setProperty("votedFor", votedFor);
    StringWriter text = new StringWriter();
    properties.store(text, "");
    FileOps.system().writeAtomically(log.resolve(NAME), text.toString().getBytes(UTF_8));
  }

  @Override
  public synchronized RaftStorageMetadata getMetadata() {
    return stored;
  }

  @Override
  public synchronized void persist(RaftStorageMetadata next) throws IOException {
    if (next.equals(stored)) {
      return;
    }
    try {
      write(log, next.getTerm(), next.getVotedFor().toString());
    } catch (IOException e) {
      onFailure.accept(e);
      throw e;
    }
    stored = next;
  }

  private record Storage(RaftStorage delegate, TermFile terms) implements RaftStorage {
    @Override
    public RaftStorageMetadataFile getMetadataFile() {
      return terms;
    }

    @Override
    public void initialize() throws IOException {
      delegate.initialize();
    }

    @Override
    public RaftStorageDirectory getStorageDir() {
      return delegate.getStorageDir();
    }

    @Override
    public CorruptionPolicy getLogCorruptionPolicy() {
      return delegate.getLogCorruptionPolicy();
    }

    @Override
    public void close() throws IOException {
      delegate.close();
    }
  }
}
