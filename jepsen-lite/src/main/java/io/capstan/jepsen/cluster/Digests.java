package io.capstan.jepsen.cluster;

import io.capstan.client.CapstanClient;
import io.capstan.client.NodeDigest;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The comparison of the replicas of every shard and slice, on whichever nodes they are. */
public final class Digests {
  private Digests() {}

  /**
   * Returns true if every replica reports the same digest as its peers.
   *
   * @throws java.util.concurrent.CompletionException if the digests cannot be collected
   */
  public static boolean areEqual(CapstanClient client, Duration limit) {
    List<NodeDigest> digests = client.admin().digest(limit).toCompletableFuture().join();
    return areEqual(client.cluster().toCompletableFuture().join(), digests);
  }

  static boolean areEqual(ClusterView view, List<NodeDigest> digests) {
    return view.shards().stream().allMatch(shard -> shardAgrees(shard, digests))
        && IntStream.range(0, view.toProto().getSliceReplicasCount())
            .allMatch(slice ->
                sliceAgrees(
                    slice, view.toProto().getSliceReplicas(slice).getReplicasList(), digests));
  }

  private static boolean shardAgrees(Shard shard, List<NodeDigest> digests) {
    return agree(
        shard.getReplicasList(),
        digests,
        node -> node.shards().stream().filter(digest -> digest.getShard() == shard.getId()));
  }

  private static boolean sliceAgrees(int slice, List<String> replicas, List<NodeDigest> digests) {
    return agree(
        replicas,
        digests,
        node -> node.slices().stream().filter(digest -> digest.getSlice() == slice));
  }

  private static <T> boolean agree(
      List<String> replicas, List<NodeDigest> digests, Function<NodeDigest, Stream<T>> part) {
    List<T> reported =
        digests.stream().filter(node -> replicas.contains(node.nodeId())).flatMap(part).toList();
    return reported.size() == replicas.size() && Set.copyOf(reported).size() == 1;
  }
}
