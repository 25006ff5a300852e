package io.capstan.server.strong.raft.inbound;

import io.grpc.Status;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;

/**
 * The check that prevents a follower from acknowledging entries before they are fsynced.
 *
 * <p>Ratis 3.3.0 answers a duplicate append from memory and reports success, even if the entries
 * are not yet on disk or failed to be written. The request fails instead, so that the leader
 * resends the entries.
 *
 * <p>Ratis also reports a commit index that covers such entries. Peers remember that index and,
 * after a crash, would conclude that the node's disk was rolled back (elections.md R4), so it is
 * capped here.
 */
final class DurableAckGuard {
  private DurableAckGuard() {}

  /** Returns the reply to send, or throws UNAVAILABLE, given the last durable log index. */
  static AppendEntriesReplyProto check(AppendEntriesReplyProto reply, long durable) {
    if (reply.getResult() == AppendResult.SUCCESS && reply.getMatchIndex() > durable) {
      throw Status.UNAVAILABLE
          .withDescription("entry " + reply.getMatchIndex() + " is not on disk yet")
          .asRuntimeException();
    }
    return reply.getFollowerCommit() <= durable
        ? reply
        : reply.toBuilder().setFollowerCommit(durable).build();
  }
}
