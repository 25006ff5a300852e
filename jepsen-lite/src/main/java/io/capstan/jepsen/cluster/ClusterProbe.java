package io.capstan.jepsen.cluster;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A client that asks each node of a cluster directly for its own view, without routing. Its
 * channels are also closed with the cluster. Thread-safe.
 */
public final class ClusterProbe implements AutoCloseable {
  private final ProcessCluster cluster;
  private final Duration callTimeout;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  /** Creates a probe that skips a node if it does not respond within {@code callTimeout}. */
  public ClusterProbe(ProcessCluster cluster, Duration callTimeout) {
    this.cluster = cluster;
    this.callTimeout = callTimeout;
  }

  /** Returns the id of the node that claims to lead the shard in the highest term. */
  public Optional<String> shardLeader(int shard) {
    return shardLeader(shard, cluster.nodes());
  }

  /** Returns the shard's leader like {@link #shardLeader(int)}, but asks only the given nodes. */
  public Optional<String> shardLeader(int shard, Collection<ServerProcess> nodes) {
    return leader(
        nodes, node -> node.getShardsList().stream().filter(status -> status.getShard() == shard));
  }

  /** Returns the id of the node that claims to lead the metadata group in the highest term. */
  public Optional<String> metadataLeader() {
    return leader(cluster.nodes(), node -> Stream.of(node.getMetadata()));
  }

  /**
   * Repeats a lookup until it finds a leader.
   *
   * @param group names the Raft group in the timeout message
   * @throws IllegalStateException on timeout
   */
  public static String awaitLeader(
      String group, Duration timeout, Supplier<Optional<String>> lookup) {
    return Retried.get(
        "a node leads " + group,
        timeout,
        () ->
            lookup
                .get()
                .orElseThrow(
                    () -> CapstanException.of(Failure.UNAVAILABLE, "no node claims to lead")));
  }

  /**
   * Blocks until every node knows the keyspace.
   *
   * @throws IllegalStateException if a node takes longer than {@code timeout}
   */
  public void awaitKeyspace(String name, Duration timeout) {
    for (ServerProcess node : cluster.nodes()) {
      Await.system()
          .until(
              () -> node.id() + " knows the keyspace " + name,
              timeout,
              () -> hasKeyspace(node, name));
    }
  }

  private boolean hasKeyspace(ServerProcess node, String name) {
    var request = GetClusterRequest.newBuilder().setKnowsSplits(true).build();
    return call(node, admin -> admin.getCluster(request)).stream()
        .flatMap(view -> view.getKeyspacesList().stream())
        .anyMatch(keyspace -> keyspace.getName().equals(name));
  }

  private Optional<String> leader(
      Collection<ServerProcess> nodes, Function<GetNodeStatusResponse, Stream<ShardStatus>> group) {
    var request = GetNodeStatusRequest.getDefaultInstance();
    return nodes.stream()
        .filter(node -> node.isAlive() && !node.isPaused())
        .flatMap(node ->
            call(node, admin -> admin.getNodeStatus(request)).stream()
                .flatMap(group)
                .filter(status -> status.getLeader().equals(node.id())))
        .max(Comparator.comparingLong(ShardStatus::getTerm))
        .map(ShardStatus::getLeader);
  }

  private <T> Optional<T> call(
      ServerProcess node, Function<AdminGrpc.AdminBlockingStub, T> method) {
    ManagedChannel channel = channels.computeIfAbsent(node.address(), cluster.channels()::open);
    channel.resetConnectBackoff();
    try {
      return Optional.of(
          method.apply(AdminGrpc.newBlockingStub(channel).withDeadlineAfter(callTimeout)));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }
}
