package io.capstan.client.shell.admin.shard;

import io.capstan.client.CapstanClient;
import io.capstan.client.shell.admin.NodeAnswers;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardUsages;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Migration;
import io.capstan.v1.ReplicaMove;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardUsage;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/**
 * Size estimates for replica moves, based on the status of the nodes that respond.
 *
 * @param shards the usage of each shard
 * @param slice the average size in bytes of a slice of the EVENTUAL keyspaces
 */
record MoveSizes(Map<Integer, ShardUsage> shards, long slice) {

  /** The default of the nodes' {@code storage-background-rate}. */
  private static final long BYTES_PER_SECOND = 128 << 20;

  /** Queries all members for their sizes, ignoring those that fail or time out. */
  static CompletionStage<MoveSizes> ask(CapstanClient client) {
    return NodeAnswers.statuses(client).thenApply(MoveSizes::from);
  }

  static MoveSizes from(NodeAnswers<GetNodeStatusResponse> nodes) {
    long slice = 0;
    for (Map.Entry<String, GetNodeStatusResponse> node : nodes.responses().entrySet()) {
      long held =
          nodes.view().toProto().getSliceReplicasList().stream()
              .filter(each -> each.getReplicasList().contains(node.getKey()))
              .count();
      slice = Math.max(slice, held == 0 ? 0 : node.getValue().getEventualBytes() / held);
    }
    return new MoveSizes(ShardUsages.of(nodes.responses().values()), slice);
  }

  private ShardUsage usage(int shard) {
    return shards.getOrDefault(shard, ShardUsage.getDefaultInstance());
  }

  /** Returns the estimated size of a planned migration, assuming that slices are equal in size. */
  long of(Migration migration, ShardLayout layout) {
    Shard source = layout.find(migration.getSource());
    return source == null || source.getSlices() == 0
        ? 0
        : ShardUsages.migratedBytes(usage(source.getId()))
            * migration.getSlices().getCount()
            / source.getSlices();
  }

  /** Returns the estimated number of bytes to transfer for a move. */
  long of(ReplicaMove move) {
    if (move.getTo().isEmpty()) {
      return 0;
    }
    return switch (move.getWhatCase()) {
      case SHARD -> ShardUsages.replicaBytes(usage(move.getShard()));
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
