package io.capstan.server.strong.raft.election;

import io.capstan.server.strong.raft.transport.Endpoint;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;

/**
 * A follower whose leader may have died, with its state at the time of the suspicion.
 *
 * @param term the suspected leader's term
 * @param successors the remaining voters, in the order in which they campaign
 */
record LeaderlessReplica(
    RaftServer.Division replica, RaftPeer leader, long term, List<RaftPeerId> successors) {
  /** Captures the state of a replica whose leader has disconnected. */
  static LeaderlessReplica of(RaftServer.Division replica, RaftPeerId leader) {
    List<RaftPeerId> others =
        replica.getRaftConf().getCurrentPeers().stream()
            .map(RaftPeer::getId)
            .filter(id -> !id.equals(leader))
            .sorted(Comparator.comparing(RaftPeerId::toString))
            .toList();
    return new LeaderlessReplica(
        replica, replica.getRaftConf().getPeer(leader), replica.getInfo().getCurrentTerm(), others);
  }

  RaftGroupId group() {
    return replica.getMemberId().getGroupId();
  }

  /** Returns the leader's current address, which may differ from the one in the configuration. */
  Endpoint leaderAddress(Function<String, Optional<String>> addresses) {
    return Endpoint.parse(
        addresses.apply(leader.getId().toString()).orElseGet(() -> leader.getAddress()));
  }

  /** Returns true if the term is unchanged and no new leader is known. */
  boolean waits() {
    DivisionInfo info = replica.getInfo();
    RaftPeerId now = info.getLeaderId();
    return info.getCurrentTerm() == term && (now == null || now.equals(leader.getId()));
  }

  /**
   * Returns true if this replica campaigns in the given slot. The starting replica varies by group,
   * so that one node does not win every election.
   */
  boolean ownsSlot(int slot) {
    int next = Math.floorMod(group().hashCode() + slot, successors.size());
    return successors.get(next).equals(replica.getId());
  }

  /** Returns the number of voters that are in line between the candidate and this replica. */
  int placesAfter(RaftPeerId candidate) {
    return Math.floorMod(
        successors.indexOf(replica.getId()) - successors.indexOf(candidate) - 1, successors.size());
  }
}
