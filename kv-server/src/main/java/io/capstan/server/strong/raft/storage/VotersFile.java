package io.capstan.server.strong.raft.storage;

import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * The file in which Ratis stores a group's voters, and the entry that it should have reached.
 *
 * <p>On a full disk, Ratis 3.3.0 replaces the file with an empty one, and the log may no longer
 * contain the voters. A copy therefore keeps the last voters that were stored.
 */
public record VotersFile(Path file, LogEntryProto entry) {
  private static final String NAME = "raft-meta.conf";
  private static final String COPY = "voters";

  /** Returns the file in a log directory that should hold the given configuration entry. */
  public static VotersFile in(Path log, LogPosition position, RaftConfigurationProto voters) {
    return new VotersFile(
        log.resolve(NAME),
        LogEntryProto.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setConfigurationEntry(voters)
            .build());
  }

  /** Replaces a lost file with its copy, or else updates the copy. The group must be closed. */
  public static void recover(Path log) throws IOException {
    Path file = log.resolve(NAME);
    Optional<LogEntryProto> stored = read(file);
    Optional<LogEntryProto> copy = read(log.resolve(COPY));
    if (stored.isPresent()) {
      new VotersFile(file, stored.get()).copy();
    } else if (copy.isPresent()) {
      new VotersFile(file, copy.get()).write();
    }
  }

  /** Returns true if the group is known to have no other replica. */
  static boolean namesOneVoter(Path log) throws IOException {
    return read(log.resolve(NAME))
        .map(LogEntryProto::getConfigurationEntry)
        .filter(voters -> voters.getPeersCount() == 1 && voters.getOldPeersCount() == 0)
        .isPresent();
  }

  private static Optional<LogEntryProto> read(Path file) throws IOException {
    try {
      return Optional.of(LogEntryProto.parseFrom(Files.readAllBytes(file)))
          .filter(LogEntryProto::hasConfigurationEntry);
    } catch (NoSuchFileException | InvalidProtocolBufferException missingOrTorn) {
      return Optional.empty();
    }
  }

  public boolean isStored() {
    try {
      return read(file).filter(stored -> stored.getIndex() >= entry.getIndex()).isPresent();
    } catch (IOException unreadable) {
      return false;
    }
  }

  /**
   * Updates the copy if the voters have changed. That also syncs the directory, which Ratis does
   * not. Every term repeats the voters, and should not wait for further syncs.
   */
  public void copy() throws IOException {
    Path copy = file.resolveSibling(COPY);
    if (read(copy)
        .filter(old -> old.getConfigurationEntry().equals(entry.getConfigurationEntry()))
        .isEmpty()) {
      FileOps.system().writeAtomically(copy, entry.toByteArray());
    }
  }

  /** Writes the entry if necessary. The group must be closed. */
  public void repair() throws IOException {
    if (!isStored()) {
      write();
    }
  }

  void write() throws IOException {
    FileOps.system().writeAtomically(file, entry.toByteArray());
    copy();
  }
}
