package io.capstan.client.routing;

import com.google.protobuf.ByteString;
import io.capstan.ring.HashTag;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.session.ClusterIncarnation;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A snapshot of the cluster metadata as reported by one node: members, keyspaces and placement.
 * Immutable.
 */
public final class ClusterView {
  private final GetClusterResponse response;
  private final Map<String, Node> nodes;
  private final Map<String, Keyspace> keyspaces;
  private final SessionToken newSession;
  private final ShardLayout layout;

  /** For each slice, the lowest slice that has the same replicas. */
  private final int[] replicaSets;

  public ClusterView(GetClusterResponse response) {
    this.response = response;
    this.layout = ShardLayout.of(response);
    this.nodes = byName(response.getNodesList(), Node::getId);
    this.keyspaces = byName(response.getKeyspacesList(), Keyspace::getName);
    this.newSession =
        SessionToken.empty(
            SessionToken.fingerprint(response.getClusterId()), incarnation(response));
    this.replicaSets = new int[response.getSliceReplicasCount()];
    Map<Set<String>, Integer> lowest = new HashMap<>();
    for (int slice = 0; slice < replicaSets.length; slice++) {
      Set<String> replicas = Set.copyOf(response.getSliceReplicas(slice).getReplicasList());
      lowest.putIfAbsent(replicas, slice);
      replicaSets[slice] = lowest.getOrDefault(replicas, slice);
    }
  }

  private static <T> Map<String, T> byName(List<T> items, Function<T, String> name) {
    return items.stream().collect(Collectors.toUnmodifiableMap(name, item -> item, (a, b) -> b));
  }

  public String clusterId() {
    return response.getClusterId();
  }

  /** Returns the id that distinguishes this cluster from others formed under the same name. */
  public long incarnation() {
    return incarnation(response);
  }

  private static long incarnation(GetClusterResponse response) {
    boolean reported = response.getClusterIncarnation() != ClusterIncarnation.UNKNOWN;
    return reported || response.getNodesCount() == 0
        ? response.getClusterIncarnation()
        : ClusterIncarnation.of(response.getNodes(0).getIncarnation());
  }

  /** Returns an empty session token for this cluster. */
  public SessionToken newSession() {
    return newSession;
  }

  /** Returns the version of the metadata, which increases with every change. */
  public long epoch() {
    return response.getEpoch();
  }

  public List<Node> nodes() {
    return response.getNodesList();
  }

  public List<Keyspace> keyspaces() {
    return response.getKeyspacesList();
  }

  /** Returns the assignment of slices to STRONG shards. */
  public ShardLayout layout() {
    return layout;
  }

  /** Returns the shards in the order of their ids, which have gaps after a merge. */
  public List<Shard> shards() {
    return layout.shards();
  }

  /** Returns the id of the node that reported this view. */
  public String answeredBy() {
    return response.getAnsweredBy();
  }

  public Optional<Node> node(String id) {
    return Optional.ofNullable(nodes.get(id));
  }

  public Optional<Keyspace> keyspace(String name) {
    return Optional.ofNullable(keyspaces.get(name));
  }

  /** Returns the shard that holds a key in a STRONG keyspace without hash tags. */
  public int shardOf(ByteString key) {
    return Shards.shardOf(key.toByteArray(), response.getShardsCount());
  }

  /**
   * Returns the part of a key that is hashed for placement: its hash tag if one applies, otherwise
   * the whole key.
   */
  public byte[] hashedPart(String keyspace, ByteString key) {
    Keyspace present = keyspaces.get(keyspace);
    boolean tags = present != null && present.getHashTags();
    return tags ? HashTag.of(key.toByteArray()) : key.toByteArray();
  }

  /** Returns the shard or slice that holds a key. An unknown keyspace is assumed to be STRONG. */
  public Target targetOf(String keyspace, ByteString key) {
    return isEventual(keyspace)
        ? Target.slices(List.of(Token.sliceOf(key.toByteArray())))
        : Target.shard(Shards.shardOf(hashedPart(keyspace, key), response.getShardsCount()));
  }

  /**
   * Returns targets that cover a whole keyspace: one per shard, or one per group of slices with the
   * same replicas.
   */
  public List<Target> targetsOf(String keyspace) {
    if (!isEventual(keyspace)) {
      return shards().stream().map(shard -> Target.shard(shard.getId())).toList();
    }
    Map<Integer, List<Integer>> byNodes = new LinkedHashMap<>();
    for (int slice = 0; slice < replicaSets.length; slice++) {
      byNodes.computeIfAbsent(replicaSets[slice], unused -> new ArrayList<>()).add(slice);
    }
    return byNodes.values().stream().map(Target::slices).toList();
  }

  /** Returns the ids of the nodes that hold a target, in preference order. */
  public List<String> replicasOf(Target target) {
    return target.eventual()
        ? response.getSliceReplicas(target.number()).getReplicasList()
        : shards().get(target.number()).getReplicasList();
  }

  /** Returns a number that targets of one mode share only if they have the same replicas. */
  public int replicaSetOf(Target target) {
    return target.eventual() ? replicaSets[target.number()] : target.number();
  }

  /** Returns whether this view has an EVENTUAL keyspace with the given name. */
  public boolean isEventual(String keyspace) {
    Keyspace present = keyspaces.get(keyspace);
    return present != null && present.getMode() == Mode.MODE_EVENTUAL;
  }

  /** Returns the replica moves that have not finished yet. */
  public MovesLeft movesLeft() {
    return MovesLeft.in(response);
  }

  public GetClusterResponse toProto() {
    return response;
  }
}
