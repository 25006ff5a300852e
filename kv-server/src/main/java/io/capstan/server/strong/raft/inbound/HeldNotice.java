package io.capstan.server.strong.raft.inbound;

import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.jspecify.annotations.Nullable;

/**
 * The latest commit notice whose entry is not on disk yet. Ratis would reject it, or commit only
 * the entries that are, and the leader would take a round trip to repeat it. Thread-safe.
 */
final class HeldNotice {
  private final AtomicReference<@Nullable AppendEntriesRequestProto> held = new AtomicReference<>();

  void hold(AppendEntriesRequestProto notice) {
    held.set(notice);
  }

  /** Removes and returns the notice if the log is durable up to its entry, or else returns null. */
  @Nullable AppendEntriesRequestProto release(long durableIndex) {
    AppendEntriesRequestProto notice = held.get();
    return notice != null
            && notice.getLeaderCommit() <= durableIndex
            && held.compareAndSet(notice, null)
        ? notice
        : null;
  }
}
