package io.capstan.client;

import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import java.util.List;

/**
 * The digests of one node's replicas.
 *
 * @param nodeId the node that computed them
 * @param shards one digest per shard on the node, in order of arrival
 * @param slices one digest per EVENTUAL slice on the node
 */
public record NodeDigest(String nodeId, List<ShardDigest> shards, List<SliceDigest> slices) {
  public NodeDigest {
    shards = List.copyOf(shards);
    slices = List.copyOf(slices);
  }
}
