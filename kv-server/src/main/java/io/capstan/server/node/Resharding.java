package io.capstan.server.node;

import io.capstan.runtime.Blocking;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.cluster.resharding.ShardPolicyTask;
import io.capstan.server.config.ServerConfig;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.migration.MigrationMetadata;
import io.capstan.server.strong.migration.Migrations;
import io.capstan.server.strong.migration.ScanProgress;
import io.capstan.v1.GetNodeStatusRequest;
import java.util.function.Supplier;

/**
 * The wiring of the splits and merges of STRONG shards.
 *
 * @param changes plans them
 * @param policy requests them automatically
 * @param earlierClients notices clients that cannot follow them
 * @param migrations moves the rows
 */
record Resharding(
    ShardChanges changes,
    ShardPolicyTask policy,
    EarlierClientDetector earlierClients,
    Migrations migrations) {
  static Resharding of(
      ServerConfig config,
      Seams seams,
      Membership cluster,
      StrongShards strong,
      Transactions transactions,
      Supplier<RowStore> rows,
      LongOperations operations,
      NodeThreads threads) {
    Migrations migrations =
        new Migrations(
            cluster.view(),
            MigrationMetadata.of(cluster.metadata(), cluster.peers()),
            strong.local(),
            transactions.leaders()::call,
            transactions.lockWaits(),
            seams.substitutes()::migrationSteps,
            threads.workerLag(),
            seams.ticker(),
            seams.timers(),
            threads.migrating(),
            Blocking.THREAD,
            new ScanProgress(cluster.view(), rows, operations, seams.ticker()));
    ShardChanges shardChanges =
        new ShardChanges(cluster.view(), cluster.metadata(), cluster.peers(), threads.workers());
    var earlierClients =
        new EarlierClientDetector(cluster.view(), cluster.metadata()::propose, seams.clock());
    ShardPolicyTask shardPolicy =
        new ShardPolicyTask(
            config.shardPolicy(),
            cluster.view(),
            strong::leadsMetadata,
            node -> cluster.peers().nodeStatus(node, GetNodeStatusRequest.getDefaultInstance()),
            shardChanges::changeAutomatically,
            threads.workers(),
            seams.ticker());
    return new Resharding(shardChanges, shardPolicy, earlierClients, migrations);
  }

  void watch(Metrics metrics) {
    metrics.count(Metric.MIGRATION_BYTES, migrations::copiedBytes);
    metrics.count(Metric.MIGRATION_ATTEMPTS, migrations::attempts);
  }
}
