package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.eventual.quorum.WriteResult;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ReadPoint;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.Level;
import io.capstan.version.LogVersion;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code answer-before-quorum}, which acknowledges a write before a quorum has stored it.
 *
 * <p>In STRONG keyspaces, a put succeeds as soon as the leader has queued it for its log, with a
 * guessed version. Other writes are unaffected, because their outcomes are known only when they are
 * applied. In EVENTUAL keyspaces, every write succeeds once one replica has stored it, regardless
 * of W. That replica is the coordinator's own if it is healthy. The receipt still names W replicas.
 *
 * <p>Violates the guarantee that an acknowledged write is on the disks of a majority, or of W
 * replicas. The write is lost if the leader is partitioned or killed, and is invisible on the other
 * side of a partition.
 */
public final class AnswerBeforeQuorum implements BrokenMode {
  @Override
  public String name() {
    return "answer-before-quorum";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log()), own.rows());
  }

  @Override
  public SliceQuorums sliceQuorums(SliceQuorums own) {
    return new ForwardingSliceQuorums(own) {
      @Override
      public CompletionStage<WriteResult> write(
          ReplicaKey key, Row row, QuorumRule needed, long deadlineNanos) {
        return super.write(key, row, QuorumRule.of(needed.replicas(), 1), deadlineNanos)
            .thenApply(done ->
                new WriteResult(
                    Set.copyOf(needed.completion(node -> false, node -> true)),
                    done.hinted(),
                    done.superseded(),
                    done.existed()));
      }
    };
  }

  private static final class Log extends ForwardingShardLog {
    Log(ShardLog own) {
      super(own);
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      return command.getWrite().hasPut() || command.hasPuts()
          ? super.readPoint(
                  Level.LEVEL_EVENTUAL, 0, 0, deadlineNanos, command.getKeyspaceIncarnation())
              .thenCompose(local -> put(command, local, deadlineNanos))
          : super.write(command, deadlineNanos);
    }

    private CompletionStage<CommandResult> put(
        Command command, ReadPoint local, long deadlineNanos) {
      CompletableFuture<CommandResult> queued =
          super.write(command, deadlineNanos).toCompletableFuture();
      return !local.byLeader() || queued.isCompletedExceptionally()
          ? queued
          : CompletableFuture.completedFuture(guessed(local));
    }

    private static CommandResult guessed(ReadPoint local) {
      LogVersion next = new LogVersion(Math.max(0, local.index()) + 1, 0);
      return new CommandResult(
          WriteOutcome.newBuilder()
              .setApplied(true)
              .setVersion(ByteString.copyFrom(next.toBytes()))
              .build(),
          new LogPosition(local.term(), local.index()));
    }
  }
}
