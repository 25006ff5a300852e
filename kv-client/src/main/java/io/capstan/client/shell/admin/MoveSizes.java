package io.capstan.client.shell.admin;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.ShardStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * Size estimates for replica moves, based on the status of the nodes that respond.
 *
 * @param shards the size in bytes of each shard
 * @param slice the average size in bytes of a slice of the EVENTUAL keyspaces
 */
record MoveSizes(Map<Integer, Long> shards, long slice) {
  private static final long STATUS_TIMEOUT_SECONDS = 2;

  /** The nodes' transfer rate limit, which leaves disk and network bandwidth for clients. */
  private static final long BYTES_PER_SECOND = 64 << 20;

  /** Queries all members for their sizes, ignoring those that fail or time out. */
  static CompletionStage<MoveSizes> ask(CapstanClient client) {
    return client.cluster().thenCompose(view -> ask(client, view));
  }

  private static CompletionStage<MoveSizes> ask(CapstanClient client, ClusterView view) {
    Map<String, CompletableFuture<GetNodeStatusResponse>> answers = new TreeMap<>();
    for (Node node : view.nodes()) {
      answers.put(
          node.getId(),
          client
              .admin()
              .nodeStatus(node.getId())
              .toCompletableFuture()
              .completeOnTimeout(
                  GetNodeStatusResponse.getDefaultInstance(),
                  STATUS_TIMEOUT_SECONDS,
                  TimeUnit.SECONDS)
              .exceptionally(failure -> GetNodeStatusResponse.getDefaultInstance()));
    }
    return CompletableFuture.allOf(answers.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> of(view, answers));
  }

  private static MoveSizes of(
      ClusterView view, Map<String, CompletableFuture<GetNodeStatusResponse>> answers) {
    Map<Integer, Long> shards = new HashMap<>();
    long slice = 0;
    for (Map.Entry<String, CompletableFuture<GetNodeStatusResponse>> answer : answers.entrySet()) {
      GetNodeStatusResponse status = answer.getValue().join();
      for (ShardStatus shard : status.getShardsList()) {
        shards.merge(shard.getShard(), shard.getRowBytes(), Math::max);
      }
      long held =
          view.toProto().getSliceReplicasList().stream()
              .filter(each -> each.getReplicasList().contains(answer.getKey()))
              .count();
      slice = Math.max(slice, held == 0 ? 0 : status.getEventualBytes() / held);
    }
    return new MoveSizes(shards, slice);
  }

  /** Returns the estimated number of bytes to transfer for a move. */
  long of(ReplicaMove move) {
    if (move.getTo().isEmpty()) {
      return 0;
    }
    return switch (move.getWhatCase()) {
      case SHARD -> shards.getOrDefault(move.getShard(), 0L);
      case SLICES -> slice * move.getSlices();
      case METADATA, WHAT_NOT_SET -> 0;
    };
  }

  /** Returns a lower bound on the duration of the moves, assuming nodes receive in parallel. */
  long seconds(List<ReplicaMove> moves) {
    Map<String, Long> received = new HashMap<>();
    moves.forEach(move -> received.merge(move.getTo(), of(move), Long::sum));
    return received.values().stream()
        .mapToLong(bytes -> (bytes + BYTES_PER_SECOND - 1) / BYTES_PER_SECOND)
        .max()
        .orElse(0);
  }
}
