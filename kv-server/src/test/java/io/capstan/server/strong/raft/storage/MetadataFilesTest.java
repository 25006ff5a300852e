package io.capstan.server.strong.raft.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files of a group's term and voters after interrupted writes. */
class MetadataFilesTest {
  @TempDir Path root;

  @Test
  void anInterruptedCreationIsCompletedButATermIsNeverReset() throws IOException {
    var directory = new RaftDirectory(root, 1);
    Path log = Files.createDirectories(directory.log(7));
    Files.createFile(log.resolve(TermFile.NAME + ".tmp"));

    directory.create(7);
    assertTrue(
        Files.readAllLines(log.resolve(TermFile.NAME)).containsAll(List.of("term=0", "votedFor=")));

    TermFile.beginTerm(log, 5);
    directory.create(7);
    assertEquals(5, TermFile.term(log));
  }

  @Test
  void repairReplacesEmptyOrOlderVotersButNotNewerOnes() throws IOException {
    Files.createFile(voters(0).file());
    assertFalse(voters(0).isStored());

    voters(0).repair();
    assertTrue(voters(0).isStored());
    assertFalse(voters(9).isStored());

    voters(9).repair();
    voters(4).repair();
    assertEquals(voters(9).entry(), LogEntryProto.parseFrom(Files.readAllBytes(voters(9).file())));
  }

  private VotersFile voters(long index) {
    return VotersFile.in(
        root, new LogPosition(1, index), RaftConfigurationProto.getDefaultInstance());
  }
}
