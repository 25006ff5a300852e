package io.capstan.sim.conversion;

import io.capstan.log.v1.Batch;
import io.capstan.log.v1.Command;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.server.cluster.conversion.ConversionSource;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/** The bugs that are planted in conversions, each with a seed that finds it. */
enum ConversionBug implements Substitutes {
  /**
   * The driver trusts the metadata's pause, and neither waits for the members nor fences replicas.
   */
  PAUSE_ONLY_IN_METADATA(29) {
    @Override
    public MemberCalls memberCalls(MemberCalls own) {
      return skipping(ConversionCall::hasDrain, own);
    }

    @Override
    public ConversionSource conversionSource(ConversionSource own) {
      return new ConversionSource() {
        @Override
        public CompletionStage<Batch> next() {
          return own.next();
        }

        @Override
        public CompletionStage<?> fence(ClusterState paused) {
          return CompletableFuture.allOf();
        }

        @Override
        public long latestVersion() {
          return own.latestVersion();
        }
      };
    }
  },

  /** The driver ignores the changes of one EVENTUAL replica, so it has those of a majority only. */
  CHANGES_OF_A_MAJORITY(30) {
    @Override
    public MemberCalls memberCalls(MemberCalls own) {
      return (member, call, timeout) ->
          own.call(member, call, timeout)
              .thenApply(reply -> {
                var reduced = reply.toBuilder();
                if (member.getId().equals("n1")) {
                  reduced.getEventualBuilder().clearWhole().clearChanged().clearMore();
                }
                return reduced.build();
              });
    }
  },

  /** The driver swaps while followers of a STRONG target still lack rows. */
  LAGGING_TARGET(14) {
    @Override
    public MemberCalls memberCalls(MemberCalls own) {
      return skipping(ConversionCall::hasAwaitApplied, own);
    }
  },

  /** A shard takes all batches for the same pass, so a delayed one replaces later rows. */
  IGNORED_PASSES(87) {
    @Override
    public ShardReplica strongReplica(ShardReplica own) {
      ShardLog log =
          new ForwardingShardLog(own.log()) {
            @Override
            public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
              var changed = command.toBuilder();
              if (command.hasImportRows()) {
                changed.getImportRowsBuilder().getPassBuilder().setRun(1).setNumber(1);
              }
              return super.write(changed.build(), deadlineNanos);
            }
          };
      return new ShardReplica(own.shard(), log, own.rows());
    }
  };

  final long seed;

  ConversionBug(long seed) {
    this.seed = seed;
  }

  private static MemberCalls skipping(Predicate<ConversionCall> isSkipped, MemberCalls own) {
    return (member, call, timeout) ->
        isSkipped.test(call)
            ? CompletableFuture.completedFuture(ConversionReply.getDefaultInstance())
            : own.call(member, call, timeout);
  }
}
