package io.capstan.client.routing;

import com.google.protobuf.ByteString;
import io.capstan.ring.HashTag;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.session.ClusterIncarnation;
import io.capstan.session.SessionToken;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * A snapshot of the cluster metadata as reported by one node: members, keyspaces and placement.
 * Immutable.
 */
public final class ClusterView {
  /** Stands for any keyspace that has no hash tags and is not pinned. */
  private static final Keyspace PLAIN = Keyspace.getDefaultInstance();

  private final GetClusterResponse response;
  private final Map<String, Node> nodes;
  private final Map<String, Keyspace> keyspaces;
  private final SessionToken newSession;
  private final ShardLayout layout;
  private final List<String> regions;

  /** For each slice, the lowest slice that has the same replicas. */
  private final int[] replicaSets;

  // Computed in advance, because every request needs them.
  private final Map<Integer, List<Node>> nodesByReplicaSet = new HashMap<>();
  private final Map<Integer, List<Node>> nodesByShard = new HashMap<>();

  public ClusterView(GetClusterResponse response) {
    this.response = response;
    this.layout = ShardLayout.of(response);
    this.nodes = byName(response.getNodesList(), Node::getId);
    this.regions =
        response.getNodesList().stream()
            .map(Node::getRegion)
            .filter(region -> !region.isEmpty())
            .distinct()
            .sorted()
            .toList();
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
    lowest
        .values()
        .forEach(set ->
            nodesByReplicaSet.put(
                set, nodesNamed(response.getSliceReplicas(set).getReplicasList())));
    layout
        .shards()
        .forEach(shard -> nodesByShard.put(shard.getId(), nodesNamed(shard.getReplicasList())));
  }

  private List<Node> nodesNamed(List<String> ids) {
    return ids.stream().flatMap(id -> node(id).stream()).toList();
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

  /** Returns the sorted names of the regions that have nodes. */
  public List<String> regions() {
    return regions;
  }

  /** Returns a node's region, or an empty string. */
  public String regionOf(String nodeId) {
    return node(nodeId).map(Node::getRegion).orElse("");
  }

  /** Returns true if the cluster has replica counts by region, which regional quorums need. */
  public boolean hasRegionalQuorums() {
    return response.getRegionsCount() > 0;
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

  /**
   * Returns the shard that holds a key in a STRONG keyspace that has no hash tags and is not
   * pinned.
   */
  public int shardOf(ByteString key) {
    return layout.shardOf(PLAIN, key.toByteArray()).getId();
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
    Keyspace placed = keyspaces.getOrDefault(keyspace, PLAIN);
    return placed.getMode() == Mode.MODE_EVENTUAL
        ? Target.slices(List.of(KeySlices.of(placed, key)))
        : targetOf(placed, layout.shardOf(placed, key.toByteArray()));
  }

  /** Returns a shard of this view with its current slices. */
  public Target targetOf(Shard shard) {
    return Target.shard(shard.getId(), layout.hasChanged() ? SliceRanges.of(shard) : null);
  }

  private Target targetOf(Keyspace keyspace, Shard shard) {
    return ShardLayout.isPinned(keyspace) ? pinnedTarget(shard.getId()) : targetOf(shard);
  }

  /** Returns an initial shard as the target of a request to a pinned keyspace. */
  public Target pinnedTarget(int shard) {
    return Target.shard(shard, layout.hasChanged() ? SliceRanges.NONE : null);
  }

  /**
   * Returns targets that cover a whole keyspace: one per shard, or one per group of slices with the
   * same replicas.
   */
  public List<Target> targetsOf(String keyspace) {
    return targetsOf(keyspace, KeyRanges.ALL);
  }

  /** Like {@link #targetsOf(String)}, but omits shards and slices that cannot hold the keys. */
  public List<Target> targetsOf(String keyspace, KeyRange keys) {
    Keyspace placed = keyspaces.getOrDefault(keyspace, PLAIN);
    SliceRange slices = ShardLayout.slicesOf(placed, keys);
    if (placed.getMode() != Mode.MODE_EVENTUAL) {
      return layout.parts(placed, slices).stream()
          .map(part -> targetOf(placed, part.shard()))
          .toList();
    }
    if (slices.getCount() == 1) {
      return List.of(Target.slices(List.of(slices.getFirst())));
    }
    Map<Integer, List<Integer>> byNodes = new LinkedHashMap<>();
    for (int slice = 0; slice < replicaSets.length; slice++) {
      byNodes.computeIfAbsent(replicaSets[slice], unused -> new ArrayList<>()).add(slice);
    }
    return byNodes.values().stream().map(Target::slices).toList();
  }

  /** Returns the current targets that cover exactly the rows of a target from an earlier view. */
  public List<Target> divide(String keyspace, Target target) {
    SliceRange range = target.range();
    if (target.eventual() || !layout.hasChanged() || SliceRanges.NONE.equals(range)) {
      return List.of(target);
    }
    Keyspace placed = keyspaces.getOrDefault(keyspace, PLAIN);
    if (range == null && ShardLayout.isPinned(placed)) {
      return List.of(pinnedTarget(target.number()));
    }
    return layout
        .parts(placed, range == null ? layout.initialSlices(target.number()) : range)
        .stream()
        .map(part -> Target.shard(part.shard().getId(), part.slices()))
        .toList();
  }

  /**
   * Returns the shard whose nodes receive the requests for a STRONG target: the named one while it
   * may hold some of the rows, and otherwise the current owner of the first slice.
   */
  public Shard holderOf(Target target) {
    Shard named = layout.find(target.number());
    SliceRange range = Objects.requireNonNullElse(target.range(), SliceRanges.NONE);
    return named != null && (range.getCount() == 0 || overlaps(named, range))
        ? named
        : layout.shardOf(PLAIN, range.getFirst());
  }

  private static boolean overlaps(Shard shard, SliceRange range) {
    return shard.getFirstSlice() < SliceRanges.end(range)
        && range.getFirst() < shard.getFirstSlice() + shard.getSlices();
  }

  /** Returns true if slices are migrating out of the shard, so that they may pause briefly. */
  public boolean isMigratingFrom(int shard) {
    return response.getMigrationsCount() > 0 && response.getMigrations(0).getSource() == shard;
  }

  /** Returns the ids of the nodes that hold a target, in preference order. */
  public List<String> replicasOf(Target target) {
    return target.eventual()
        ? response.getSliceReplicas(target.number()).getReplicasList()
        : holderOf(target).getReplicasList();
  }

  /** Returns a target's nodes. Slices with the same replicas share one order, and so one frame. */
  List<Node> nodesOf(Target target) {
    return Objects.requireNonNull(
        target.eventual()
            ? nodesByReplicaSet.get(replicaSetOf(target))
            : nodesByShard.get(holderOf(target).getId()));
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

  /** Returns the replica moves and migrations that have not finished yet. */
  public MovesLeft movesLeft() {
    return MovesLeft.in(response);
  }

  public GetClusterResponse toProto() {
    return response;
  }
}
