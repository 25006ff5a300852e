package io.capstan.jepsen.store.capstan;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.ShardStatus;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** A lookup of the nodes that claim to lead Raft groups. The highest term wins. Thread-safe. */
final class Leaders {
  private static final long STATUS_MILLIS_MAX = 1_000;

  private final ProcessCluster cluster;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  Leaders(ProcessCluster cluster) {
    this.cluster = cluster;
  }

  Optional<String> ofShard(int shard) {
    return of(node -> node.getShardsList().stream().filter(status -> status.getShard() == shard));
  }

  Optional<String> ofMetadata() {
    return of(node -> Stream.of(node.getMetadata()));
  }

  /** Repeats a lookup until it finds a leader, for at most a minute. */
  static String await(Supplier<Optional<String>> lookup) {
    return Retried.get(
        "the group has a leader",
        () ->
            lookup
                .get()
                .orElseThrow(
                    () -> CapstanException.of(Failure.UNAVAILABLE, "no node claims to lead")));
  }

  private Optional<String> of(Function<GetNodeStatusResponse, Stream<ShardStatus>> group) {
    return cluster.nodes().stream()
        .filter(node -> node.isAlive() && !node.isPaused())
        .flatMap(
            node ->
                status(node).stream()
                    .flatMap(group)
                    .filter(status -> status.getLeader().equals(node.id())))
        .max(Comparator.comparingLong(ShardStatus::getTerm))
        .map(ShardStatus::getLeader);
  }

  private Optional<GetNodeStatusResponse> status(ServerProcess node) {
    ManagedChannel channel = channels.computeIfAbsent(node.address(), cluster.channels()::open);
    channel.resetConnectBackoff();
    try {
      return Optional.of(
          AdminGrpc.newBlockingStub(channel)
              .withDeadlineAfter(STATUS_MILLIS_MAX, TimeUnit.MILLISECONDS)
              .getNodeStatus(GetNodeStatusRequest.getDefaultInstance()));
    } catch (StatusRuntimeException e) {
      return Optional.empty();
    }
  }
}
