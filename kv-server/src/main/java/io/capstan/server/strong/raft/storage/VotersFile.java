package io.capstan.server.strong.raft.storage;

import io.capstan.server.storage.files.FileOps;
import io.capstan.server.strong.log.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;

/** The file in which Ratis stores a group's voters, and the entry that it should have reached. */
public record VotersFile(Path file, LogEntryProto entry) {
  /** Returns the file in a log directory that should hold the given configuration entry. */
  public static VotersFile in(Path log, LogPosition position, RaftConfigurationProto voters) {
    return new VotersFile(
        log.resolve("raft-meta.conf"),
        LogEntryProto.newBuilder()
            .setTerm(position.term())
            .setIndex(position.index())
            .setConfigurationEntry(voters)
            .build());
  }

  public boolean isStored() {
    try {
      LogEntryProto stored = LogEntryProto.parseFrom(Files.readAllBytes(file));
      return stored.hasConfigurationEntry() && stored.getIndex() >= entry.getIndex();
    } catch (IOException missingOrTorn) {
      return false;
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
  }
}
