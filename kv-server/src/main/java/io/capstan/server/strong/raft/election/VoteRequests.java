package io.capstan.server.strong.raft.election;

import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.RatisInternals;
import io.capstan.server.strong.raft.transport.VoterConnections;
import java.util.Collection;
import java.util.Optional;
import org.apache.ratis.proto.RaftProtos.RaftRpcReplyProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The handler of vote requests that Ratis 3.3.0 decides incorrectly during a membership change
 * (protocols/membership.md R16). All other requests pass through to Ratis.
 *
 * <p>In Raft, a server answers vote requests without consulting its configuration (Ongaro's
 * dissertation, section 4.1). Ratis rejects a candidate that is not yet in the replica's
 * configuration, and a joining replica does not vote at all. Either can permanently leave a running
 * majority without a leader. This class applies Raft's rule in those cases.
 *
 * <p>It also enforces a rule that Ratis lacks: a replica that once left the group and deleted its
 * log does not vote until its new log is as long as the deleted one. A replica that may have
 * {@linkplain RaftGroup#lostEntries lost entries} votes only for a candidate that has them.
 * Thread-safe.
 */
public final class VoteRequests {
  private VoteRequests() {}

  /** Returns the reply, or empty if the request is for Ratis to decide. */
  public static Optional<RequestVoteReplyProto> answer(
      RaftGroup group, RequestVoteRequestProto request) {
    RaftServer.Division replica = group.division();
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    TermIndex candidateLast = TermIndex.valueOf(request.getCandidateLastEntry());
    synchronized (replica) { // Ratis changes term, vote, role and configuration under this lock
      if (group.hasFailed() || !group.lostEntries().areCoveredBy(candidateLast)) {
        return Optional.of(reply(group, request, false));
      }
      if (!(group.running() || group.isJoining()) || replica.getInfo().isLeader()) {
        return Optional.empty();
      }
      if (group.lastEntry().index() < group.deletedLogEnd()) {
        // If the length is unknown, Ratis decides: it lets only a full voter vote.
        return group.deletedLogEnd() == Long.MAX_VALUE
            ? Optional.empty()
            : Optional.of(reply(group, request, false));
      }
      RaftConfiguration configuration = replica.getRaftConf();
      if (group.running()
          && contains(configuration.getCurrentPeers(), candidate)
          && VotingLog.isFullVoter(configuration, replica.getId())) {
        return Optional.empty();
      }
      boolean granted =
          !VoterConnections.isWarmUp(request)
              && mayVote(group, request, candidate)
              && !isBehind(candidateLast, VotingLog.end(group));
      if (granted && !request.getPreVote()) {
        RatisInternals.grantVote(replica, request.getCandidateTerm(), candidate);
      }
      return Optional.of(reply(group, request, granted));
    }
  }

  /** Checks the term, the earlier vote and the leader's liveness, as Ratis's VoteContext does. */
  private static boolean mayVote(
      RaftGroup group, RequestVoteRequestProto request, RaftPeerId candidate) {
    if (request.getPreVote()) {
      return !hearsOtherLeader(group, candidate);
    }
    if (request.getCandidateTerm() != group.term()) {
      return request.getCandidateTerm() > group.term();
    }
    RaftPeerId votedFor = RatisInternals.votedFor(group.division());
    return (votedFor == null || votedFor.equals(candidate)) && !hearsOtherLeader(group, candidate);
  }

  /** Returns false for a joining replica, for which Ratis does not time the leader's messages. */
  private static boolean hearsOtherLeader(RaftGroup group, RaftPeerId candidate) {
    RaftServer.Division replica = group.division();
    RaftPeerId leader = replica.getInfo().getLeaderId();
    RoleInfoProto role = replica.getInfo().getRoleInfoProto();
    return group.running()
        && role.hasFollowerInfo()
        && leader != null
        && !leader.equals(candidate)
        && role.getFollowerInfo().getLeaderInfo().getLastRpcElapsedTimeMs()
            < replica.properties().minRpcTimeoutMs();
  }

  private static boolean contains(Collection<RaftPeer> peers, RaftPeerId id) {
    return peers.stream().anyMatch(peer -> peer.getId().equals(id));
  }

  private static boolean isBehind(TermIndex candidateLast, LogPosition required) {
    return candidateLast.compareTo(TermIndex.valueOf(required.term(), required.index())) < 0;
  }

  private static RequestVoteReplyProto reply(
      RaftGroup group, RequestVoteRequestProto request, boolean granted) {
    RaftRpcRequestProto header = request.getServerRequest();
    LogPosition last = group.lastEntry();
    return RequestVoteReplyProto.newBuilder()
        .setServerReply(
            RaftRpcReplyProto.newBuilder()
                .setRequestorId(header.getRequestorId())
                .setReplyId(group.division().getId().toByteString())
                .setRaftGroupId(header.getRaftGroupId())
                .setCallId(header.getCallId())
                .setSuccess(granted))
        .setTerm(group.term())
        .setLastEntry(TermIndex.valueOf(last.term(), last.index()).toProto())
        .build();
  }
}
