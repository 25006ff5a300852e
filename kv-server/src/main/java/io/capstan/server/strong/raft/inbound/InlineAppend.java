package io.capstan.server.strong.raft.inbound;

import io.capstan.server.core.EntryCodec;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RatisHook;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.DivisionInfo;

/**
 * The conditions under which the event loop delivers an append itself: the request comes from the
 * follower's known leader, and only adds commands to the end of its log. Ratis then just queues the
 * entries for the log writer.
 */
final class InlineAppend {
  private InlineAppend() {}

  /** Runs the delivery and returns true, unless it could block. */
  static boolean tryDeliver(
      RaftGroup group, GroupInbox inbox, AppendEntriesRequestProto append, Runnable delivery) {
    return RatisHook.INLINE_APPEND.isOn()
        && hasOnlyPlainCommands(append)
        && group
            .termGate()
            .tryRun(
                group.term(),
                () ->
                    inbox.isIdle()
                        && followsSender(group, append)
                        && tryUnderLocks(group, append, delivery));
  }

  private static boolean tryUnderLocks(
      RaftGroup group, AppendEntriesRequestProto append, Runnable delivery) {
    synchronized (group.division()) { // a candidate would wait for its election to end
      return followsSender(group, append)
          && group
              .logLock()
              .tryRun(() -> {
                boolean ready = continuesLog(group, append);
                if (ready) {
                  delivery.run();
                }
                return ready;
              });
    }
  }

  private static boolean followsSender(RaftGroup group, AppendEntriesRequestProto append) {
    DivisionInfo info = group.division().getInfo();
    return group.running()
        && info.getCurrentTerm() == append.getLeaderTerm()
        && info.isFollower()
        && info.getLeaderId() != null;
  }

  /** Returns false for a configuration, or for an entry whose files must be looked up on disk. */
  private static boolean hasOnlyPlainCommands(AppendEntriesRequestProto append) {
    for (LogEntryProto entry : append.getEntriesList()) {
      if (!entry.hasStateMachineLogEntry()
          || EntryCodec.mayHaveFiles(
              entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer())) {
        return false;
      }
    }
    return true;
  }

  /** Returns false if the append could truncate the log, which reads the removed entries. */
  private static boolean continuesLog(RaftGroup group, AppendEntriesRequestProto append) {
    return append.getEntriesCount() == 0
        || (append.getEntries(0).getIndex() == group.division().getRaftLog().getNextIndex()
            && group.logLock().hasRoomFor(append.getEntriesCount()));
  }
}
