package io.capstan.server.strong.raft.inbound;

import io.capstan.server.strong.raft.RaftGroup;
import io.grpc.Status;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;

/** The checks that reject or repair peer requests that Ratis 3.3.0 would mishandle. */
final class RequestGuard {
  private RequestGuard() {}

  /**
   * Rejects a request for a different voter, which had this address before its disk was lost or it
   * was recovered as a separate cluster (elections.md R4, protocols/membership.md R17). Ratis
   * checks only the group id, and a re-formed cluster has the same group ids.
   */
  static void requireAddressee(RaftPeerId self, RaftRpcRequestProto header) {
    if (!header.getReplyId().equals(self.toByteString())) {
      throw Status.NOT_FOUND
          .withDescription(self + " is at this address, but the request is for another peer")
          .asRuntimeException();
    }
  }

  /**
   * Rejects a request to a replica that is still starting, or has stopped. A snapshot notification
   * would make a starting replica a follower, after which Ratis cannot start it. The status is not
   * UNAVAILABLE, on which release 2 resets the connections of all groups.
   */
  static RaftGroup requireStarted(Optional<RaftGroup> replica) {
    return replica
        .filter(group -> group.running() || group.isJoining())
        .orElseThrow(() ->
            Status.FAILED_PRECONDITION
                .withDescription("the group is not running")
                .asRuntimeException());
  }

  /** Withholds the reply of a failed replica, whose term may not be on disk. */
  static void requireNoFailure(RaftGroup group) {
    if (group.hasFailed()) {
      throw Status.FAILED_PRECONDITION
          .withDescription("the replica has failed")
          .asRuntimeException();
    }
  }

  /**
   * Rejects a deposed leader's snapshot notification. Ratis rejects it too, but first replaces the
   * replica's configuration with the stale one that it carries.
   */
  static void requireCurrentTerm(RaftGroup group, InstallSnapshotRequestProto request) {
    if (request.getLeaderTerm() < group.term()) {
      throw Status.FAILED_PRECONDITION
          .withDescription("the sender's term is stale")
          .asRuntimeException();
    }
  }

  /**
   * Rejects entries whose files this node lacks, so that it can apply every entry that it
   * acknowledges (decision 035). Ratis rejects a deposed leader's entries.
   */
  static void requireFiles(RaftGroup group, AppendEntriesRequestProto append) {
    if (append.getEntriesCount() > 0
        && append.getLeaderTerm() >= group.term()
        && !group.admits(append)) {
      throw Status.FAILED_PRECONDITION
          .withDescription("the replica is fetching a file of a restore")
          .asRuntimeException();
    }
  }

  /**
   * Names the previous entry of an append if the leader has purged that entry. Ratis accepts an
   * append without one only if the follower's rows are flushed up to exactly that entry. Otherwise
   * it throws, and the leader repeats the request indefinitely. A committed entry is the same in
   * every log, so the follower can supply its own.
   */
  static AppendEntriesRequestProto withPreviousEntry(
      RaftGroup group, AppendEntriesRequestProto append) {
    if (append.hasPreviousLog() || append.getEntriesCount() == 0) {
      return append;
    }
    RaftLog log = group.division().getRaftLog();
    long index = append.getEntries(0).getIndex() - 1;
    TermIndex previous =
        index >= 0 && index <= log.getLastCommittedIndex() ? log.getTermIndex(index) : null;
    return previous == null
        ? append
        : append.toBuilder().setPreviousLog(previous.toProto()).build();
  }
}
