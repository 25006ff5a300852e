package io.capstan.server.cluster.recovery.online;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.log.v1.ShardRecoveryPlan.Restart;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.server.cluster.recovery.OfflineShards;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.version.LogVersion;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The changes to the rows of replayed shards before they continue. Idempotent, even after a crash.
 */
record ShardRestart(RowStore rows, ClusterState cluster, ShardRecoveryPlan plan, long wallMillis) {
  /** The indexes before a restart's position, which are used to resolve intents. */
  private static final int RESERVED_ENTRIES = 1 << 16;

  void run(List<Restart> restarts) {
    var shards = new OfflineShards(rows);
    restarts.stream().filter(restart -> !restart.hasCopyOf()).forEach(this::advance);
    for (Restart restart : restarts) {
      // A copy writes the applied record last.
      if (restart.hasCopyOf() && shards.applied(restart.getShard().getId()).isEmpty()) {
        shards.copy(cluster, restart.getCopyOf(), restart.getShard());
      }
    }
    for (Restart restart : restarts) {
      // A retry whose outcome was lost could apply a transaction twice in other shards.
      shards.endSessions(restart.getShard().getId());
      if (plan.getMigration() != 0) {
        shards.conform(
            cluster,
            restart.getShard(),
            plan.getReport().getSummary().getLostStrongSlicesList(),
            plan.getMigration());
      }
    }
    rows.flush();
  }

  /** Raises versions and revisions, resolves all intents, and moves the rows to the position. */
  private void advance(Restart restart) {
    var keys = new ShardKeys(restart.getShard().getId());
    var shard =
        new ShardApplier(
            rows, keys, new DigestMarks(rows, keys, BackgroundScans.unlimited(Runnable::run)));
    var raised = new LogPosition(restart.getTerm(), restart.getIndex() - RESERVED_ENTRIES);
    if (shard.restore().index() < raised.index()) {
      shard.moveTo(raised, OfflineShards.histories(cluster.metadata()), wallMillis);
    }
    resolveAll(restart, shard);
    if (shard.position().index() < restart.getIndex()) {
      apply(shard, restart.getIndex(), List.of());
    }
  }

  private void resolveAll(Restart restart, ShardApplier shard) {
    Map<AttemptId, TransactionCommand> commits = new HashMap<>();
    restart.getCommitsList().forEach(commit -> commits.put(commit.getAttempt(), commit));
    AppliedRecord applied =
        new OfflineShards(rows).applied(restart.getShard().getId()).orElseThrow();
    // The fallback for a commit whose version no survivor knows.
    var fresh = new LogVersion(applied.getIndex() + applied.getVersionOffset() + 1, 0);
    for (Intent intent : List.copyOf(shard.transactions().locks().intents())) {
      var resolve =
          TransactionCommand.newBuilder()
              .setAttempt(intent.getAttempt())
              .setResolve(0)
              .setRenewSums(true) // lost replicas may have used the rows' next versions
              .setVersion(ByteString.copyFrom(fresh.toBytes()))
              .mergeFrom(
                  commits.getOrDefault(
                      intent.getAttempt(), TransactionCommand.getDefaultInstance()));
      apply(
          shard,
          shard.position().index() + 1,
          List.of(Command.newBuilder().setTransaction(resolve).build()));
    }
  }

  private static void apply(ShardApplier shard, long index, List<Command> commands) {
    ShardEntry entry =
        ShardEntry.newBuilder().setRepeatsExpiry(true).addAllCommands(commands).build();
    var unused =
        shard.apply(
            new LogPosition(shard.position().term(), index),
            ByteBuffer.wrap(EntryCodec.encode(entry)));
  }
}
