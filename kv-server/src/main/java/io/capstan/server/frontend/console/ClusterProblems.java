package io.capstan.server.frontend.console;

import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.server.frontend.console.ShardReport.Replica;
import io.capstan.v1.GetNodeStatusResponse;
import java.util.ArrayList;
import java.util.List;

/** Human-readable descriptions of a cluster's problems. */
final class ClusterProblems {
  private ClusterProblems() {}

  /** Returns one sentence per problem, or an empty list if the cluster is healthy. */
  static List<String> of(ClusterAnswers answers, List<ShardReport> shards) {
    if (!answers.state().formed()) {
      return List.of("Node %s has not joined a cluster yet.".formatted(answers.askedNode()));
    }
    List<String> alarms = new ArrayList<>();
    answers.regionPairs().stream()
        .filter(pair -> !pair.reachable())
        .forEach(
            pair ->
                alarms.add("Region %s cannot reach region %s.".formatted(pair.from(), pair.to())));
    for (Member member : answers.members()) {
      member
          .status()
          .ifPresentOrElse(
              status -> ofNode(member.id(), status, alarms),
              () -> alarms.add("Node %s is not responding.".formatted(member.id())));
    }
    shards.forEach(shard -> ofShard(shard, alarms));
    return alarms;
  }

  private static void ofNode(String id, GetNodeStatusResponse status, List<String> alarms) {
    if (!status.getReady()) {
      alarms.add("Node %s is not ready: %s.".formatted(id, status.getNotReadyBecause()));
    }
    if (status.getDiskStalled() && status.getReady()) {
      alarms.add("Node %s is slow: its disk is stalled.".formatted(id));
    }
    if (status.getWritesRefusedForDisk()) {
      alarms.add("Node %s refuses writes: its disk is too full.".formatted(id));
    }
    if (status.getDifferingReplicas() > 0) {
      alarms.add(
          "Replicas on node %s differed from the others: %d times since it started."
              .formatted(id, status.getDifferingReplicas()));
    }
  }

  private static void ofShard(ShardReport shard, List<String> alarms) {
    String name = Character.toUpperCase(shard.name().charAt(0)) + shard.name().substring(1);
    if (shard.leader().isEmpty() && shard.kind() != ShardReport.Kind.NOT_SERVING) {
      alarms.add(name + " has no leader.");
    }
    for (Replica replica : shard.replicas()) {
      replica
          .status()
          .filter(status -> !status.getFailure().isEmpty())
          .ifPresent(
              status ->
                  alarms.add(
                      "%s: the replica on node %s has stopped: %s."
                          .formatted(name, replica.node(), status.getFailure())));
    }
  }
}
