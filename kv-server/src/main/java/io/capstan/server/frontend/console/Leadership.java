package io.capstan.server.frontend.console;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A shard's leader, as far as the responding nodes can prove it. A leader that was just cut off
 * still calls itself the leader, and its followers still name it, so neither report is enough.
 *
 * @param leader the leader if the state is {@code LED}, the node that the followers name if it is
 *     {@code LEADER_SILENT}, and otherwise empty
 */
record Leadership(State state, String leader) {
  enum State {
    /** The leader responds, and is in contact with a majority. */
    LED,
    /** A majority responds, and names a leader that does not. */
    LEADER_SILENT,
    /** A majority responds, but has no leader. */
    NO_LEADER,
    /** Only a minority responds. The other replicas may or may not have a leader. */
    NO_MAJORITY
  }

  /**
   * Judges a shard.
   *
   * @param replicas the reports of the shard's replicas, by node id
   * @param nodes the probed statuses of the nodes that responded, by node id
   */
  static Leadership of(
      Shard shard, Map<String, ShardStatus> replicas, Map<String, GetNodeStatusResponse> nodes) {
    long term = replicas.values().stream().mapToLong(ShardStatus::getTerm).max().orElse(0);
    String named =
        replicas.values().stream()
            .filter(replica -> replica.getTerm() == term && !replica.getLeader().isEmpty())
            .map(ShardStatus::getLeader)
            .findFirst()
            .orElse("");
    ShardStatus own = replicas.get(named);
    GetNodeStatusResponse node = nodes.get(named);
    if (own != null && node != null && own.getLeader().equals(named)) {
      Predicate<String> inContact =
          testsLinks(node) ? id -> !node.getUnreachableList().contains(id) : nodes::containsKey;
      if (own.getFailure().isEmpty() && hasMajority(shard, own, inContact)) {
        return new Leadership(State.LED, named);
      }
    }
    if (!isMajority(shard.getReplicasList(), nodes::containsKey)) {
      return new Leadership(State.NO_MAJORITY, "");
    }
    return named.isEmpty() || node != null
        ? new Leadership(State.NO_LEADER, "")
        : new Leadership(State.LEADER_SILENT, named);
  }

  /** Returns false for releases 1 to 4, which ignore a probe and report no epoch. */
  static boolean testsLinks(GetNodeStatusResponse status) {
    return status.getEpoch() > 0;
  }

  /** Prefers the leader's voters to the metadata, which trails them during a move. */
  private static boolean hasMajority(Shard shard, ShardStatus leader, Predicate<String> inContact) {
    if (leader.getVotersCount() == 0) {
      return isMajority(shard.getReplicasList(), inContact);
    }
    Predicate<String> replies =
        voter ->
            !leader.getSilentVotersList().contains(voter)
                && inContact.test(voter.substring(0, Math.max(0, voter.lastIndexOf('.'))));
    return isMajority(leader.getVotersList(), replies)
        && (leader.getPreviousVotersCount() == 0
            || isMajority(leader.getPreviousVotersList(), replies));
  }

  private static boolean isMajority(List<String> members, Predicate<String> counts) {
    return 2 * members.stream().filter(counts).count() > members.size();
  }
}
