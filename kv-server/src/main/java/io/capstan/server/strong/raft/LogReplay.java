package io.capstan.server.strong.raft;

import io.capstan.server.log.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BiConsumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** The replay of a running replica's log on a second state machine. */
public final class LogReplay {
  private LogReplay() {}

  /**
   * Passes on the commands from index {@code first} to {@code last}. The replica must have applied
   * them itself, so that they are committed. Blocks.
   *
   * @throws IOException if an entry has been purged, or the replica has stopped
   */
  public static void run(
      RaftGroup group, long first, long last, BiConsumer<LogPosition, ByteBuffer> target)
      throws IOException {
    for (long index = first; index <= last; index++) {
      LogEntryProto entry = group.running() ? group.division().getRaftLog().get(index) : null;
      if (entry == null) {
        throw new IOException(
            "the log of group %d no longer has entry %d".formatted(group.lineage(), index));
      }
      if (entry.hasStateMachineLogEntry()) {
        target.accept(
            new LogPosition(entry.getTerm(), index),
            entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer());
      }
    }
  }
}
