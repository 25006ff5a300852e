package io.capstan.server.node;

import io.capstan.server.cluster.recovery.online.RecoveryEnvironment;
import io.capstan.server.cluster.recovery.online.RecoveryRequests;
import io.capstan.server.cluster.recovery.online.SealedGroups;
import io.capstan.server.cluster.recovery.online.Survivor;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;

/** The wiring of a node's two roles in a recovery. Their threads start with the first request. */
record OnlineRecovery(Survivor survivor, RecoveryRequests requests, List<ExecutorService> threads)
    implements AutoCloseable {
  static OnlineRecovery of(NodeComponents components) {
    Membership cluster = components.cluster;
    StrongShards strong = components.strong;
    ExecutorService steps = NodeThreads.fixed("capstan-recovery-step", 1);
    ExecutorService runs = NodeThreads.fixed("capstan-recovery", 1);
    var groups =
        new SealedGroups(
            components.self,
            strong.raft(),
            strong.states(),
            components.storage.strong(),
            lineage ->
                CompletableFuture.runAsync(
                    () -> strong.local().leave(lineage), components.threads.membership()),
            components.runtime.shardClock()::millis);
    var environment =
        new RecoveryEnvironment(
            components.view,
            cluster.peers()::recover,
            cluster.metadata(),
            components.transactions.leaders(),
            components.seams.ticker(),
            components.seams.clock());
    return new OnlineRecovery(
        new Survivor(
            components.view,
            cluster.peers(),
            cluster.fence(),
            groups,
            components.storage.completeness(),
            steps),
        new RecoveryRequests(environment, runs),
        List.of(runs, steps));
  }

  @Override
  public void close() {
    threads.forEach(ExecutorService::shutdownNow);
    survivor.close();
  }
}
