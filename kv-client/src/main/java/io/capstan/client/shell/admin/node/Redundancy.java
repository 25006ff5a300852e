package io.capstan.client.shell.admin.node;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A cluster's replication factor, and the number of replicas that its data actually has.
 *
 * @param least the fewest replicas of any shard or slice
 * @param most the most replicas of any shard or slice
 */
record Redundancy(int factor, int least, int most) {
  static Redundancy of(GetClusterResponse cluster) {
    IntSummaryStatistics replicas =
        IntStream.concat(
                ShardLayout.of(cluster).shards().stream().mapToInt(Shard::getReplicasCount),
                cluster.getSliceReplicasList().stream().mapToInt(Slice::getReplicasCount))
            .summaryStatistics();
    return new Redundancy(cluster.getReplication(), replicas.getMin(), replicas.getMax());
  }

  /** Returns the redundancy of the data that the factor governs: with regions, only the shards. */
  static Redundancy ofFactor(GetClusterResponse cluster) {
    return of(
        cluster.getRegionsCount() == 0
            ? cluster
            : cluster.toBuilder().clearSliceReplicas().build());
  }

  /** Returns how many nodes may fail while every shard and slice keeps a majority. */
  int failuresTolerated() {
    return tolerated(least);
  }

  private static int tolerated(int replicas) {
    return (replicas - 1) / 2;
  }

  boolean losesReplicasAt(int wanted) {
    return wanted < Math.min(factor, most);
  }

  List<String> warnings(int wanted) {
    List<String> warnings = new ArrayList<>();
    int before = tolerated(Math.min(factor, most));
    if (tolerated(wanted) < before) {
      warnings.add(
          "the number of node failures tolerated drops from %d to %d"
              .formatted(before, tolerated(wanted)));
    }
    if (wanted == 1 && losesReplicasAt(wanted)) {
      warnings.add("with one replica, a lost disk can be recovered only from a backup");
    }
    if (wanted % 2 == 0) {
      warnings.add(
          "%d replicas tolerate no more node failures than %d".formatted(wanted, wanted - 1));
    }
    return warnings;
  }

  String describe() {
    String text =
        "replication factor %d; node failures tolerated: %d".formatted(factor, failuresTolerated());
    if (least == factor && most == factor) {
      return text;
    }
    return "%s%nreplicas at present: %s, until %s (see kv admin node list)"
        .formatted(
            text,
            least == most ? Integer.toString(least) : least + " to " + most,
            most < factor ? "more nodes hold data" : "the moves have finished");
  }
}
