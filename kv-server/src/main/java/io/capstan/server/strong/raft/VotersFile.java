package io.capstan.server.strong.raft;

import io.capstan.server.storage.files.FileOps;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** The file in which Ratis stores a group's voters, and the entry that it should have reached. */
record VotersFile(Path file, LogEntryProto entry) {
  boolean isStored() {
    try {
      LogEntryProto stored = LogEntryProto.parseFrom(Files.readAllBytes(file));
      return stored.hasConfigurationEntry() && stored.getIndex() >= entry.getIndex();
    } catch (IOException missingOrTorn) {
      return false;
    }
  }

  /** Writes the entry if necessary. The group must be closed. */
  void repair() throws IOException {
    if (!isStored()) {
      FileOps.system().writeAtomically(file, entry.toByteArray());
    }
  }
}
