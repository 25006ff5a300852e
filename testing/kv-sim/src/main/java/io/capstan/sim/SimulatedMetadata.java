package io.capstan.sim;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.runtime.Futures;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.MovePlan;
import io.capstan.server.storage.RowKey;
import io.capstan.sim.environment.Network;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Region;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The cluster metadata, modeled as a single log that never fails. Nodes reach it over the simulated
 * network, so they learn of changes late or temporarily not at all.
 */
final class SimulatedMetadata {
  private static final String ADDRESS = "metadata";
  private static final long MOVE_POLL_MILLIS = 1_000;
  private static final int POLL_MILLIS_MIN = 200;
  private static final int POLL_MILLIS_MAX = 5_000;
  private static final long LEADS_NANOS = Duration.ofSeconds(7).toNanos();
  private static final long ANSWER_NANOS = Duration.ofSeconds(2).toNanos();

  private final SimulatedCluster cluster;
  private final List<String> nodes;
  private final int keyspace;
  private final Plan plan;
  private final RandomGenerator random;
  private final Map<Long, ClusterState> earlier = new HashMap<>();
  private ClusterState state;

  SimulatedMetadata(
      SimulatedCluster cluster, Formation formation, Plan plan, RandomGenerator random) {
    this.cluster = cluster;
    this.nodes = formation.nodes();
    this.keyspace = formation.keyspace().getIncarnation();
    this.plan = plan;
    this.random = random;
    this.state = formation.state();
  }

  /** Returns the latest state, which may not have reached any node yet. */
  ClusterState state() {
    return state;
  }

  /** Returns the size of a majority read of a slice in the given epoch. */
  int majority(int slice, long epoch) {
    return earlier.getOrDefault(epoch, state).holdersOfSlice(slice).read().size() / 2 + 1;
  }

  /** Returns the time before which the tombstones of a slice may have been removed. */
  long purgedMillis(int slice) {
    return state.purgedMillis(keyspace, slice);
  }

  long purgedMillis(RowKey row) {
    return state.purgedMillis(row.keyspaceIncarnation(), row.shard());
  }

  /** Commits tombstone GC up to the given time without checking the replicas. */
  void purge(long throughMillis) {
    PurgeDeleted purge =
        PurgeDeleted.newBuilder()
            .addKeyspaceIncarnations(keyspace)
            .setThroughMillis(throughMillis)
            .build();
    apply(MetadataCommand.newBuilder().setPurgeDeleted(purge).build());
  }

  private MetadataResult apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state.metadata(), command);
    ClusterState after = new ClusterState(result.getMetadata());
    if (IntStream.range(0, result.getMetadata().getSlicesCount())
        .anyMatch(slice -> !after.replicasOfSlice(slice).equals(state.replicasOfSlice(slice)))) {
      cluster.coverage().saw(Mechanism.SLICE_MOVED);
    }
    earlier.put(state.epoch(), state);
    state = after;
    return result;
  }

  /** Changes a node's duty and plans the resulting slice moves. */
  void plan(String node, Duty duty) {
    Change change = Change.newBuilder().setId(node).setDuty(duty).build();
    try {
      apply(MovePlan.of(state, List.of(change)).command());
    } catch (CapstanException e) {
      // The change would leave fewer nodes than the replication factor.
    }
  }

  /** Changes the replication factor, or uses every node if too few hold data. */
  void setReplication(int factor) {
    int holders = (int) state.nodes().stream().filter(state::holdsShare).count();
    apply(MovePlan.ofReplication(state, Math.min(factor, holders), node -> true).command());
  }

  void setReplicas(String region, int replicas) {
    Region count = Region.newBuilder().setName(region).setReplicas(replicas).build();
    try {
      apply(MovePlan.ofRegions(state, List.of(count), node -> true).command());
    } catch (CapstanException e) {
      // The region has too few nodes, or is the last one.
    }
  }

  /**
   * Makes a node poll the metadata and advance its slice moves periodically. Some nodes poll
   * rarely, so they act on stale state.
   */
  void keepInformed(String node, SimulatedProcess process) {
    if (plan.purges() || plan.moves()) {
      repeat(
          process,
          () -> Futures.reportFailure(tell(node, process)),
          random.nextInt(POLL_MILLIS_MIN, POLL_MILLIS_MAX));
    }
    if (plan.moves()) {
      repeat(process, () -> cluster.node(node).moveSlices(), MOVE_POLL_MILLIS);
    }
  }

  private static void repeat(SimulatedProcess process, Runnable task, long everyMillis) {
    var unused =
        process.scheduleWithFixedDelay(task, everyMillis, everyMillis, TimeUnit.MILLISECONDS);
  }

  /** Sends the latest state to a node, if the node is reachable. */
  CompletionStage<Void> tell(String node, SimulatedProcess process) {
    CompletableFuture<Void> delivered = new CompletableFuture<>();
    Network network = cluster.network();
    network.sendOnce(
        node,
        ADDRESS,
        () -> {
          ClusterMetadata latest = state.metadata();
          network.sendOnce(
              ADDRESS,
              node,
              () ->
                  process.run(() -> {
                    cluster.node(node).know(latest);
                    delivered.complete(null);
                  }));
        });
    return delivered;
  }

  /**
   * Returns a node's view of metadata leadership. Nodes take turns starting rounds, and two may act
   * as leader at once.
   */
  Decisions decisions(String node, SimulatedProcess process) {
    return new Decisions() {
      @Override
      public boolean isInitiator() {
        long turn = cluster.events().nowNanos() / LEADS_NANOS;
        int number = nodes.indexOf(node);
        return (plan.purges() || plan.moves())
            && (turn % nodes.size() == number || turn % 2 == number);
      }

      @Override
      public CompletionStage<?> propose(MetadataCommand command) {
        return SimulatedMetadata.this.propose(node, process, command);
      }
    };
  }

  private CompletionStage<?> propose(
      String node, SimulatedProcess process, MetadataCommand command) {
    CompletableFuture<MetadataResult> answer = new CompletableFuture<>();
    cluster
        .network()
        .sendOnce(
            node,
            ADDRESS,
            () -> {
              MetadataResult result = apply(command);
              cluster
                  .network()
                  .sendOnce(ADDRESS, node, () -> process.run(() -> answered(node, answer, result)));
            });
    cluster
        .events()
        .after(
            ANSWER_NANOS,
            () ->
                process.run(() ->
                    answer.completeExceptionally(
                        CapstanException.of(
                            Failure.OUTCOME_UNKNOWN, "the metadata group does not respond"))));
    return answer;
  }

  private void answered(
      String node, CompletableFuture<MetadataResult> answer, MetadataResult result) {
    cluster.node(node).know(result.getMetadata());
    if (result.hasError()) {
      answer.completeExceptionally(CapstanException.from(result.getError()));
    } else {
      answer.complete(result);
    }
  }
}
