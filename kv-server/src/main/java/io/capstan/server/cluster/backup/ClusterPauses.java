package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.protocol.Feature;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.admin.Pauses;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardMark;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The delivery of a backup's pause to the leaders of all shards (protocols/transactions.md R24).
 * Thread-safe; never blocks.
 */
public final class ClusterPauses implements Pauses {
  private static final int MILLIS_MAX = 5000;

  /** A shard's pause grows by this percentage for each shard that is paused after it. */
  private static final int PERCENT_PER_LATER_SHARD = 5;

  /** The time to pause one shard, whose intents may need four syncs of a slow disk to resolve. */
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Supplier<ClusterState> cluster;
  private final ShardCalls leaders;
  private final Ticker ticker;

  public ClusterPauses(Supplier<ClusterState> cluster, ShardCalls leaders, Ticker ticker) {
    this.cluster = cluster;
    this.leaders = leaders;
    this.ticker = ticker;
  }

  @Override
  public CompletionStage<PauseTransactionsResponse> apply(PauseTransactionsRequest request) {
    if (Integer.compareUnsigned(request.getMillis(), MILLIS_MAX) > 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT,
          "a pause of %s ms is too long; ask for at most %d ms"
              .formatted(Integer.toUnsignedString(request.getMillis()), MILLIS_MAX));
    }
    ClusterState state = cluster.get();
    state.require(Feature.TRANSACTIONS);
    return sendToAll(state.layout(), request);
  }

  /**
   * Starts a pause in the order in which transactions lock shards, so that it never waits for a
   * transaction that it delays. Ends a pause in parallel, so that an unavailable shard does not
   * prolong it elsewhere.
   */
  private CompletionStage<PauseTransactionsResponse> sendToAll(
      ShardLayout layout, PauseTransactionsRequest request) {
    List<Integer> shards =
        layout.shards().stream().filter(layout::isServing).map(Shard::getId).sorted().toList();
    var marks = CompletableFuture.completedStage(PauseTransactionsResponse.newBuilder());
    for (int i = 0; i < shards.size(); i++) {
      int shard = shards.get(i);
      int laterShards = shards.size() - 1 - i;
      CompletionStage<WriteOutcome> reply =
          request.getMillis() == 0
              ? send(shard, request, laterShards)
              : marks.thenCompose(earlier -> send(shard, request, laterShards));
      marks =
          marks.thenCombine(reply, (all, outcome) -> all.addShards(mark(layout, shard, outcome)));
    }
    return marks.thenApply(PauseTransactionsResponse.Builder::build);
  }

  private CompletionStage<WriteOutcome> send(
      int shard, PauseTransactionsRequest request, int laterShards) {
    int millis = request.getMillis() * (100 + PERCENT_PER_LATER_SHARD * laterShards) / 100;
    Command.Builder command = Command.newBuilder();
    command.getTransactionBuilder().getPauseBuilder().setId(request.getId()).setMillis(millis);
    return leaders.call(shard, command.build(), ticker.nanos() + TIMEOUT.toNanos());
  }

  private static ShardMark mark(ShardLayout layout, int shard, WriteOutcome outcome) {
    return ShardMark.newBuilder()
        .setShard(shard)
        .setServed(
            outcome.hasOwnership()
                ? outcome.getOwnership().getServed()
                : layout.initialSlices(shard))
        .setAcquired(outcome.getOwnership().getAcquired())
        .setMigrated(outcome.hasOwnership())
        .setLastIntent(outcome.getNumber())
        .build();
  }
}
