package io.capstan.client.shell.output;

import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Node;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** The user-facing description of a forced recovery after the loss of a majority of nodes. */
public final class Recoveries {
  private Recoveries() {}

  public static String text(Recovery recovery) {
    String missing = "";
    if (recovery.getLostShardsCount() > 0) {
      missing += ", and all rows of shards " + recovery.getLostShardsList();
    }
    if (recovery.getLostStrongSlicesCount() > 0) {
      missing +=
          ", and slices %s of unpinned STRONG keyspaces"
              .formatted(
                  recovery.getLostStrongSlicesList().stream().map(SliceRanges::format).toList());
    }
    if (recovery.getLostSlices() > 0) {
      missing += ", and " + recovery.getLostSlices() + " slices of EVENTUAL keyspaces";
    }
    if (recovery.getLostDisksCount() > 0) {
      return "this cluster was recovered without %s, at %s: writes that only the lost nodes had are lost%s"
          .formatted(
              String.join(", ", lostNodes(recovery)),
              Instant.ofEpochMilli(recovery.getTimeMillis()),
              missing);
    }
    return "this cluster was recovered from node %s alone, at %s: writes that only other nodes had are lost%s"
        .formatted(recovery.getNode(), Instant.ofEpochMilli(recovery.getTimeMillis()), missing);
  }

  /** Returns the ids of the nodes that an online recovery has declared lost. */
  public static List<String> lostNodes(Recovery recovery) {
    return recovery.getLostDisksList().stream()
        .map(disk -> disk.substring(0, disk.lastIndexOf('.')))
        .toList();
  }

  /** Returns advice if a Raft group has no majority without the silent nodes. */
  public static Optional<String> advice(GetClusterResponse cluster, Collection<String> silent) {
    List<String> groups = new ArrayList<>();
    ShardLayout.of(cluster).shards().stream()
        .filter(shard -> lacksMajority(shard, silent))
        .forEach(shard -> groups.add("shard " + shard.getId()));
    if (lacksMajority(cluster.getMetadataGroup(), silent)) {
      groups.add("the metadata");
    }
    List<String> members =
        cluster.getNodesList().stream().map(Node::getId).filter(silent::contains).toList();
    return groups.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "no majority for %s: start the missing nodes or, if they are permanently lost, see kv admin recover --lost %s --plan"
                .formatted(String.join(", ", groups), String.join(",", members)));
  }

  private static boolean lacksMajority(Shard group, Collection<String> silent) {
    long missing = group.getReplicasList().stream().filter(silent::contains).count();
    return missing > 0 && 2 * missing >= group.getReplicasCount();
  }
}
