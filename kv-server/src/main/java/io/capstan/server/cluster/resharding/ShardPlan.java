package io.capstan.server.cluster.resharding;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PlanReplicas;
import io.capstan.log.v1.ShardChange;
import io.capstan.ring.ShardUsages;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Topology;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardUsage;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A planned split, merge or rebalance.
 *
 * @param state the cluster state on which the plan is based
 * @param change the pins, new shards and migrations
 * @param moved the new replicas of existing shards, by shard id
 * @param outcome the metadata once {@code change} has finished
 */
record ShardPlan(
    ClusterState state,
    ShardChange.Plan change,
    Map<Integer, List<String>> moved,
    ClusterMetadata outcome) {

  /** Returns this plan as an operator's choice, which turns the shard policy off. */
  ShardPlan manual() {
    boolean isOn = state.metadata().getShardPolicy().getActivation() == Activation.ACTIVATION_ON;
    return new ShardPlan(state, change.toBuilder().setManual(isOn).build(), moved, outcome);
  }

  /** Throws UNAVAILABLE unless every shard in the plan has a reachable majority, now and later. */
  void requireMajorities(Set<String> reachable) {
    Set<Integer> involved = new HashSet<>(moved.keySet());
    change
        .getMigrationsList()
        .forEach(each -> involved.addAll(List.of(each.getSource(), each.getTarget())));
    Stream.concat(state.shards().stream(), shards().stream())
        .filter(shard -> involved.contains(shard.getId()))
        .forEach(shard -> requireMajority(shard, reachable));
  }

  private static void requireMajority(Shard shard, Set<String> reachable) {
    List<String> unreachable = without(shard.getReplicasList(), reachable);
    if (2 * unreachable.size() >= shard.getReplicasCount()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "shard %d would have no majority: of its replicas on %s, %s cannot be reached. Start or replace those nodes"
              .formatted(shard.getId(), shard.getReplicasList(), unreachable));
    }
  }

  /** Returns the shards once all migrations and replica moves have finished. */
  List<Shard> shards() {
    return outcome.getShardsList().stream()
        .map(shard ->
            shard.toBuilder()
                .clearNextReplicas()
                .clearPlannedReplicas()
                .clearReplicas()
                .addAllReplicas(
                    moved.getOrDefault(shard.getId(), Topology.destination(shard).nodes()))
                .build())
        .toList();
  }

  /**
   * Estimates the bytes that each node receives, assuming that a shard's slices are equal in size.
   */
  Map<String, Long> receivedBytes(Map<Integer, ShardUsage> usages) {
    ShardUsage none = ShardUsage.getDefaultInstance();
    Map<String, Long> received = new HashMap<>();
    for (Migration each : change.getMigrationsList()) {
      long movable = ShardUsages.migratedBytes(usages.getOrDefault(each.getSource(), none));
      long bytes =
          movable * each.getSlices().getCount() / state.shard(each.getSource()).getSlices();
      replicasNowOrLater(each.getTarget()).forEach(node -> received.merge(node, bytes, Long::sum));
    }
    moved.forEach((id, replicas) -> {
      for (String node : without(replicas, state.shard(id).getReplicasList())) {
        received.merge(node, ShardUsages.replicaBytes(usages.getOrDefault(id, none)), Long::sum);
      }
    });
    return received;
  }

  private Stream<String> replicasNowOrLater(int id) {
    return Stream.concat(state.shards().stream(), shards().stream())
        .filter(shard -> shard.getId() == id)
        .flatMap(shard -> shard.getReplicasList().stream())
        .distinct();
  }

  ChangeShardsResponse response() {
    var response =
        ChangeShardsResponse.newBuilder()
            .addAllMigrations(change.getMigrationsList())
            .addAllShards(shards());
    moved.forEach((id, replicas) -> {
      List<String> removed = without(state.shard(id).getReplicasList(), replicas);
      List<String> added = without(replicas, state.shard(id).getReplicasList());
      for (int i = 0; i < Math.max(removed.size(), added.size()); i++) {
        response
            .addMovesBuilder()
            .setShard(id)
            .setFrom(i < removed.size() ? removed.get(i) : "")
            .setTo(i < added.size() ? added.get(i) : "");
      }
    });
    return response.build();
  }

  /** Returns the command that starts the replica moves, if there are any. */
  Optional<MetadataCommand> moveCommand() {
    if (moved.isEmpty()) {
      return Optional.empty();
    }
    PlanReplicas.Builder plan = PlanReplicas.newBuilder().setEpoch(state.epoch());
    moved.forEach((id, replicas) ->
        plan.addGroupsBuilder().setLineage(state.shard(id).getLineage()).addAllReplicas(replicas));
    // The command would cancel the planned move of any EVENTUAL slice that it omits.
    for (int slice = 0; slice < state.metadata().getSlicesCount(); slice++) {
      List<String> planned = state.metadata().getSlices(slice).getPlannedReplicasList();
      if (!planned.isEmpty()) {
        plan.addSlicesBuilder().setSlice(slice).addAllReplicas(planned);
      }
    }
    return Optional.of(MetadataCommand.newBuilder().setPlanReplicas(plan).build());
  }

  /** Returns the command that pins keyspaces and queues the migrations, if it has any effect. */
  Optional<MetadataCommand> migrateCommand(long epoch) {
    ShardChange.Builder command =
        ShardChange.newBuilder().setPlan(change.toBuilder().setEpoch(epoch));
    return change.getMigrationsCount() + change.getPinCount() == 0 && !change.getManual()
        ? Optional.empty()
        : Optional.of(MetadataCommand.newBuilder().setChangeShards(command).build());
  }

  private static List<String> without(List<String> nodes, Collection<String> others) {
    return nodes.stream().filter(node -> !others.contains(node)).toList();
  }
}
