package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PlanReplicas;
import io.capstan.ring.Member;
import io.capstan.ring.PreferenceList;
import io.capstan.ring.Rebalance;
import io.capstan.ring.RegionalPlacement;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Region;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The target placement of all replicas after a change of the members or the replication factor.
 *
 * @param state the cluster state on which the plan is based
 * @param nodes the changed members, with their new attributes
 * @param replication the replication factor after the change
 * @param regions the new replica counts by region, or empty if they do not change
 * @param shards the target replicas of each shard, in the order of {@link ClusterState#shards}
 * @param metadata the target replicas of the metadata group
 * @param slices the target replicas of each slice of the EVENTUAL keyspaces
 */
public record MovePlan(
    ClusterState state,
    List<Node> nodes,
    int replication,
    List<Region> regions,
    List<PreferenceList> shards,
    PreferenceList metadata,
    List<PreferenceList> slices) {
  /**
   * Plans the moves.
   *
   * @throws CapstanException INVALID_ARGUMENT if a node is not a member, or if fewer nodes would
   *     remain than each shard has replicas
   */
  public static MovePlan of(ClusterState state, List<Change> changes) {
    return of(state, changes, false);
  }

  /**
   * Plans the moves after a loss of nodes, which may leave fewer nodes than the replication factor.
   */
  public static MovePlan afterLoss(ClusterState state, List<Change> changes) {
    return of(state, changes, true);
  }

  private static MovePlan of(ClusterState state, List<Change> changes, boolean mayShrink) {
    Map<String, Node> members = new TreeMap<>();
    state.nodes().forEach(node -> members.put(node.getId(), node));
    List<Node> changed = new ArrayList<>();
    for (Change change : changes) {
      Node before = members.get(change.getId());
      if (before == null) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT, ClusterState.unknownNode(change.getId(), state.nodes()));
      }
      Node after = after(state, before, change);
      members.put(after.getId(), after);
      changed.add(after);
    }
    List<Member> holders = Topology.holders(state, members.values());
    int replication = state.metadata().getReplication();
    if (!mayShrink) {
      TopologyChecks.requireValid(state, changed, holders);
      requireEnough(state, holders.size(), replication);
    }
    return plan(
        state, changed, holders, holders, replication, placeSlices(state, holders, replication));
  }

  /**
   * Plans a change of the replication factor. A reduction keeps no replica on an unreachable node,
   * where it might be needed for every quorum.
   *
   * @throws CapstanException INVALID_ARGUMENT if the nodes or a keyspace rule out the factor, or
   *     UNAVAILABLE if too few nodes are reachable
   */
  public static MovePlan ofReplication(
      ClusterState state, int replication, Predicate<String> reachable) {
    List<Member> holders = Topology.holders(state);
    ReplicationChecks.requireValid(state, replication, holders.size());
    List<Member> usable = ReplicationChecks.usable(state, replication, holders, reachable);
    List<Node> skipped =
        state.nodes().stream()
            .filter(node -> state.holdsShare(node) && !reachable.test(node.getId()))
            .map(node -> after(state, node, Change.getDefaultInstance()))
            .toList();
    List<PreferenceList> slices =
        state.hasRegions() ? plannedSlices(state) : placeSlices(state, usable, replication);
    return plan(state, skipped, holders, usable, replication, slices);
  }

  /**
   * Plans new replica counts for the given regions. The others keep theirs, and no voter moves.
   *
   * @throws CapstanException like {@link #ofReplication}
   */
  public static MovePlan ofRegions(
      ClusterState state, List<Region> changes, Predicate<String> reachable) {
    Map<String, Integer> counts = TopologyChecks.countsAfter(state, changes);
    List<Member> usable = TopologyChecks.usable(state, counts, reachable);
    List<PreferenceList> slices =
        RegionalPlacement.rebalance(usable, slices(state), slice -> counts).placement();
    return new MovePlan(
        state,
        state.nodes().stream()
            .filter(state::holdsShare)
            .map(node -> after(state, node, Change.getDefaultInstance()))
            .toList(),
        state.metadata().getReplication(),
        RegionCounts.toRegions(counts),
        state.shards().stream().map(Topology::destination).toList(),
        Topology.destination(state.metadataGroup()),
        slices);
  }

  /** Plans the voter moves that the leader preference calls for. Slices keep their plans. */
  public static MovePlan ofVoters(ClusterState state) {
    List<Member> holders = Topology.holders(state);
    return plan(
        state,
        List.of(),
        holders,
        holders,
        state.metadata().getReplication(),
        plannedSlices(state));
  }

  private static MovePlan plan(
      ClusterState state,
      List<Node> changed,
      List<Member> metadataHolders,
      List<Member> dataHolders,
      int replication,
      List<PreferenceList> slices) {
    List<PreferenceList> metadata = groups(List.of(state.metadataGroup()));
    return new MovePlan(
        state,
        changed,
        replication,
        List.of(),
        placeShards(state, dataHolders, replication),
        Topology.placeMetadata(state, metadataHolders, metadata.get(0)),
        slices);
  }

  /** Places the shards that end up without slices separately, so that they do not count as load. */
  private static List<PreferenceList> placeShards(
      ClusterState state, List<Member> holders, int replication) {
    Map<Integer, PreferenceList> placed = new TreeMap<>();
    for (List<Shard> shards :
        state.shards().stream()
            .collect(Collectors.groupingBy(shard -> finalSlices(state, shard) > 0))
            .values()) {
      List<PreferenceList> lists = Topology.place(state, holders, groups(shards), replication);
      for (int i = 0; i < shards.size(); i++) {
        placed.put(shards.get(i).getId(), lists.get(i));
      }
    }
    return List.copyOf(placed.values());
  }

  /** Returns the number of slices that a shard will have after the queued migrations. */
  private static int finalSlices(ClusterState state, Shard shard) {
    int slices = shard.getSlices();
    for (Migration migration : state.migrations()) {
      if (!migration.getSwitched() && !migration.getCanceled()) {
        int moved = migration.getSlices().getCount();
        slices += migration.getTarget() == shard.getId() ? moved : 0;
        slices -= migration.getSource() == shard.getId() ? moved : 0;
      }
    }
    return slices;
  }

  private static Node after(ClusterState state, Node before, Change change) {
    Node.Builder after = before.toBuilder();
    // Set the duty explicitly, so that it persists even if the node loses all its replicas.
    after.setDuty(
        change.hasDuty()
            ? change.getDuty()
            : state.holdsShare(before) ? io.capstan.v1.Duty.DUTY_HOLDS : before.getDuty());
    if (change.hasWeight()) {
      after.setWeight(change.getWeight());
    }
    if (change.hasRegion()) {
      after.setRegion(change.getRegion());
    }
    if (change.hasZone()) {
      after.setZone(change.getZone());
    }
    return after.build();
  }

  /** Rejects a plan that would reduce the number of replicas, and with it the fault tolerance. */
  private static void requireEnough(ClusterState state, int holders, int replication) {
    int present =
        state.shards().stream()
            .mapToInt(shard -> shard.getReplicasCount() + rejoining(state, shard))
            .max()
            .orElse(0);
    if (holders < Math.min(replication, present)) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "%d nodes would be left, but every shard has %d replicas; add a node first, or lower the factor with kv admin replication"
              .formatted(holders, Math.min(replication, present)));
    }
  }

  /** Counts the rejoined nodes that are still waiting for their replica of the shard. */
  private static int rejoining(ClusterState state, Shard shard) {
    return (int)
        shard.getPlannedReplicasList().stream()
            .filter(not(shard.getReplicasList()))
            .filter(id -> state.node(id).filter(Node::getRejoined).isPresent())
            .count();
  }

  private static List<PreferenceList> placeSlices(
      ClusterState state, List<Member> holders, int replication) {
    Map<String, Integer> counts = RegionCounts.of(state.metadata().getRegionsList());
    return counts.isEmpty()
        ? Rebalance.plan(holders, slices(state), replication).placement()
        : RegionalPlacement.rebalance(holders, slices(state), slice -> counts).placement();
  }

  private static List<PreferenceList> plannedSlices(ClusterState state) {
    return state.metadata().getSlicesList().stream()
        .map(slice -> now(slice.getReplicasList(), slice.getPlannedReplicasList()))
        .toList();
  }

  private static List<PreferenceList> groups(List<Shard> groups) {
    return groups.stream()
        .map(group -> now(group.getReplicasList(), group.getNextReplicasList()))
        .toList();
  }

  private static List<PreferenceList> slices(ClusterState state) {
    return state.metadata().getSlicesList().stream()
        .map(slice -> now(slice.getReplicasList(), slice.getNextReplicasList()))
        .toList();
  }

  /** Returns the starting point for planning: the destination of a move in progress, if any. */
  private static PreferenceList now(List<String> replicas, List<String> next) {
    return new PreferenceList(next.isEmpty() ? replicas : next);
  }

  /** Returns all members, with their attributes after the change. */
  List<Node> members() {
    Map<String, Node> members = new TreeMap<>();
    Stream.concat(state.nodes().stream(), nodes.stream())
        .forEach(node -> members.put(node.getId(), node));
    return List.copyOf(members.values());
  }

  /** Returns true if replicas are counted by region after the change. */
  boolean hasRegions() {
    return state.hasRegions() || !regions.isEmpty();
  }

  /** Returns the metadata command that starts the plan. */
  public MetadataCommand command() {
    PlanReplicas.Builder plan =
        PlanReplicas.newBuilder().setEpoch(state.epoch()).addAllNodes(nodes).addAllRegions(regions);
    if (replication != state.metadata().getReplication()) {
      plan.setReplication(replication);
    }
    for (int i = 0; i < shards.size(); i++) {
      plan.addGroups(group(state.shards().get(i), shards.get(i)));
    }
    plan.addGroups(group(state.metadataGroup(), metadata));
    List<PreferenceList> present = slices(state);
    for (int slice = 0; slice < slices.size(); slice++) {
      List<String> planned = slices.get(slice).nodes();
      if (!GroupTransition.isSame(present.get(slice).nodes(), planned)) {
        plan.addSlicesBuilder().setSlice(slice).addAllReplicas(planned);
      }
    }
    return MetadataCommand.newBuilder().setPlanReplicas(plan).build();
  }

  private static PlanReplicas.Group group(Shard present, PreferenceList to) {
    return PlanReplicas.Group.newBuilder()
        .setLineage(present.getLineage())
        .addAllReplicas(to.nodes())
        .build();
  }

  /** Returns the moves from the current placement to the planned one. */
  public List<ReplicaMove> moves() {
    return ReplicaMoves.of(this);
  }

  private static Predicate<String> not(List<String> nodes) {
    return node -> !nodes.contains(node);
  }

  /**
   * Throws UNAVAILABLE unless each group has a reachable majority among both its current and its
   * planned replicas, and no slice loses its reachable majority, overall or in a region.
   */
  public void requireMajorities(Predicate<String> reachable) {
    new MajorityChecks(state, reachable).require(this);
  }
}
