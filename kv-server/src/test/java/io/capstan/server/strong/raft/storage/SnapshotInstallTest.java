package io.capstan.server.strong.raft.storage;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogAppliers;
import io.capstan.server.log.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SnapshotInstallTest {
  private record WithoutFiles(long snapshotIndex) implements LogAppliers {
    @Override
    public LogApplier open(long lineage) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Optional<LogPosition> copy(long lineage) {
      return Optional.of(new LogPosition(1, snapshotIndex));
    }

    @Override
    public boolean canReplay(long lineage, ByteBuffer entry) {
      return false;
    }
  }

  @Test
  void aSnapshotMustIncludeTheEntriesWhoseFilesAreGone(@TempDir Path log) throws IOException {
    try (var segment =
        new SegmentedRaftLogOutputStream(
            log.resolve("log_0-1").toFile(), false, 4096, 4096, ByteBuffer.allocateDirect(4096))) {
      for (int index = 0; index < 2; index++) {
        var entry = LogEntryProto.newBuilder().setTerm(1).setIndex(index);
        entry.getStateMachineLogEntryBuilder().setCallId(1);
        segment.write(entry.build());
      }
    }
    assertFalse(SnapshotInstall.run(new WithoutFiles(0), 1, log));
    assertTrue(SnapshotInstall.run(new WithoutFiles(1), 1, log));
  }
}
