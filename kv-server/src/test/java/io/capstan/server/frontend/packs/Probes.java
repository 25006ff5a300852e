package io.capstan.server.frontend.packs;

import io.capstan.log.v1.Command;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.HintKeeper;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardCalls;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;

/** The hooks that count packed log commands, prolong locks and disable repairs. Thread-safe. */
final class Probes implements Substitutes {
  final AtomicInteger loggedPacks = new AtomicInteger();
  private volatile CompletableFuture<Boolean> prepared = new CompletableFuture<>();
  private volatile CompletableFuture<Boolean> votes = CompletableFuture.completedFuture(true);

  /**
   * Withholds the votes of shards, which keep their locks. The result completes at the first vote.
   */
  CompletableFuture<?> holdVotes() {
    votes = new CompletableFuture<>();
    prepared = new CompletableFuture<>();
    return prepared;
  }

  void releaseVotes() {
    votes.complete(true);
  }

  @Override
  public ShardCalls transactionCalls(ShardCalls own) {
    return (shard, command, deadlineNanos) ->
        own.call(shard, command, deadlineNanos)
            .thenCompose(vote -> {
              if (!command.getTransaction().hasPrepare() || !vote.getApplied()) {
                return CompletableFuture.completedFuture(vote);
              }
              prepared.complete(true);
              return votes.thenApply(released -> vote);
            });
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            return super.write(command, deadlineNanos)
                .thenApply(result -> {
                  if (command.getPuts().getKeysCount() > 1) {
                    loggedPacks.incrementAndGet();
                  }
                  return result;
                });
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  @Override
  public HintKeeper hintKeeper(HintKeeper own) {
    return (node, key, row) -> {};
  }

  @Override
  public List<KeyspaceSlice> comparedSlices(List<KeyspaceSlice> own) {
    return List.of();
  }
}
