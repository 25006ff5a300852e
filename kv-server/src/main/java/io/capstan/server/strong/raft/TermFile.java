package io.capstan.server.strong.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.Properties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.server.storage.RaftStorageDirectory;
import org.apache.ratis.server.storage.RaftStorageMetadata;
import org.apache.ratis.server.storage.RaftStorageMetadataFile;

/**
 * The writer of a replica's term and vote, in Ratis's format. After a failed write, Ratis 3.3.0
 * replaces the file with an empty one, keeps the unsaved term in memory, and never resumes its
 * election. This class keeps the old file and stops the replica, which the host then reopens.
 * Thread-safe.
 */
public final class TermFile implements RaftStorageMetadataFile {
  private final Path file;
  private final RatisStateMachine machine;

  // Guarded by this.
  private RaftStorageMetadata stored;

  private TermFile(RaftStorage storage, RatisStateMachine machine) throws IOException {
    this.file = storage.getStorageDir().getCurrentDir().toPath().resolve("raft-meta");
    this.machine = machine;
    this.stored = storage.getMetadataFile().getMetadata();
  }

  /** Replaces the writer of a newly opened group. */
  public static void install(RaftServer.Division division) throws IOException {
    synchronized (division) {
      RaftStorage storage = division.getRaftStorage();
      var terms = new TermFile(storage, (RatisStateMachine) division.getStateMachine());
      RatisInternals.set(division.getRaftLog(), "storage", new Storage(storage, terms));
    }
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
    Properties properties = new Properties();
    properties.setProperty("term", Long.toString(next.getTerm()));
    properties.setProperty("votedFor", next.getVotedFor().toString());
    StringWriter text = new StringWriter();
    properties.store(text, "");
    try {
      FileOps.system().writeAtomically(file, text.toString().getBytes(UTF_8));
    } catch (IOException e) {
      machine.writeFailed("its term and vote", e);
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
