package io.capstan.jepsen.cluster;

import static java.util.stream.Collectors.joining;

import com.google.protobuf.TextFormat;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.runtime.Ticker;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.ChangeNodesRequest.Change;
import io.capstan.v1.Duty;
import io.capstan.v1.Region;
import io.capstan.v1.SetReplicationRequest;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** An admin client that retries membership changes until they succeed. Not thread-safe. */
public final class Members {
  /** The retry timeout. It allows for the 30 seconds until a down node is considered lost. */
  private static final Duration RETRY_TIMEOUT = Duration.ofMinutes(5);

  /** The timeout for replica moves, which are mostly paused on constantly busy nodes. */
  private static final Duration MOVES_MAX = Duration.ofMinutes(15);

  /** The polling interval. A cluster view costs several requests, which skews lab measurements. */
  private static final Duration POLL_INTERVAL = Duration.ofMillis(500);

  private final CapstanClient client;
  private long epoch;

  public Members(CapstanClient client) {
    this.client = client;
  }

  /** Returns a change that assigns a node its share of the replicas. */
  public static Change holds(String node) {
    return Change.newBuilder().setId(node).setDuty(Duty.DUTY_HOLDS).build();
  }

  /** Returns a change that drains a node. */
  public static Change leaves(String node) {
    return Change.newBuilder().setId(node).setDuty(Duty.DUTY_LEAVES).build();
  }

  /** Returns a change that sets a node's relative weight. */
  public static Change weighs(String node, int weight) {
    return Change.newBuilder().setId(node).setWeight(weight).build();
  }

  /** Applies the changes atomically. Returns once the moves are planned. */
  public void change(Change... changes) {
    ChangeNodesRequest request =
        ChangeNodesRequest.newBuilder().addAllChanges(List.of(changes)).build();
    String what =
        Stream.of(changes)
            .map(TextFormat.printer().emittingSingleLine(true)::printToString)
            .collect(joining(", "));
    epoch = retry(what, () -> client.admin().changeNodes(request)).getEpoch();
  }

  /** Drains one node and activates another atomically. Returns once the moves are planned. */
  public void swap(String leaves, String holds) {
    change(leaves(leaves), holds(holds));
  }

  /** Assigns a node its share of the replicas. Returns once the moves are planned. */
  public void add(String node) {
    change(holds(node));
  }

  /** Drains a node. Returns once the moves are planned. */
  public void drain(String node) {
    change(leaves(node));
  }

  /** Changes the replication factor. Returns once the moves are planned. */
  public void setReplication(int replicas) {
    SetReplicationRequest request =
        SetReplicationRequest.newBuilder().setReplication(replicas).build();
    epoch =
        retry("the replication factor is " + replicas, () -> client.admin().setReplication(request))
            .getEpoch();
  }

  /** Changes a region's replica count; 0 retires it. Returns once the moves are planned. */
  public void setReplication(String region, int replicas) {
    SetReplicationRequest request =
        SetReplicationRequest.newBuilder()
            .addRegions(Region.newBuilder().setName(region).setReplicas(replicas))
            .build();
    epoch =
        retry(
                region + " has " + replicas + " replicas",
                () -> client.admin().setReplication(request))
            .getEpoch();
  }

  /**
   * Blocks until all moves have finished, and checks the replica count of every shard and slice.
   */
  public void awaitReplication(int replicas) {
    awaitMoved();
    ClusterView view = retry("the cluster view is available", client.admin()::latestCluster);
    List<Integer> counts =
        Stream.concat(
                view.shards().stream().map(Shard::getReplicasCount),
                view.toProto().getSliceReplicasList().stream()
                    .map(slice -> slice.getReplicasCount()))
            .distinct()
            .toList();
    if (!counts.equals(List.of(replicas))) {
      throw new IllegalStateException(
          "shards and slices have %s replicas instead of %d".formatted(counts, replicas));
    }
  }

  /** Blocks until all planned replica moves have finished. */
  public void awaitMoved() {
    AtomicReference<String> seen = new AtomicReference<>("nothing");
    var unused =
        new Await(Ticker.system(), POLL_INTERVAL)
            .until(
                () -> "all replica moves have finished: " + seen.get(),
                MOVES_MAX,
                () -> {
                  ClusterView view = retry("the cluster view is available", client::cluster);
                  seen.set(view.movesLeft().toString());
                  if (view.epoch() < epoch) {
                    return false;
                  }
                  epoch = view.epoch();
                  return view.movesLeft().none();
                });
  }

  /** Removes a node from the cluster, retrying until it holds no replicas. */
  public void remove(String node) {
    var unused =
        Retried.get(
            node + " is removed",
            MOVES_MAX,
            () ->
                client
                    .admin()
                    .removeNode(node)
                    .thenApply(done -> node)
                    .toCompletableFuture()
                    .join());
  }

  /** Allows a node to rejoin with an empty disk. */
  public void allowRejoin(String node) {
    var unused =
        retry(node + " may rejoin", () -> client.admin().allowRejoin(node).thenApply(done -> node));
  }

  private static <T> T retry(String what, Supplier<CompletionStage<T>> call) {
    return Retried.get(what, RETRY_TIMEOUT, () -> call.get().toCompletableFuture().join());
  }
}
