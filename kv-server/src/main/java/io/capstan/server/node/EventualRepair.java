package io.capstan.server.node;

import io.capstan.server.config.EventualConfig;
import io.capstan.server.eventual.antientropy.AntiEntropy;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.antientropy.RepairBudget;
import io.capstan.server.eventual.hints.HintDelivery;
import io.capstan.server.eventual.ingest.SliceCopier;
import io.capstan.server.eventual.ingest.SliceSource;
import io.capstan.server.eventual.replica.HeldReplica;
import io.capstan.server.eventual.slice.RegionRepair;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.util.List;

/** The wiring of anti-entropy and of the rebuild of lost rows, which share one bandwidth limit. */
record EventualRepair(AntiEntropy antiEntropy, Rebuild rebuild, RepairBudget budget)
    implements AutoCloseable {
  static EventualRepair start(
      EventualConfig eventual,
      EventualReplicas replicas,
      HintDelivery hints,
      ReplicaRuntime runtime,
      Substitutes substitutes) {
    RepairBudget budget =
        new RepairBudget(
            eventual.repairBytesPerSecond(),
            replicas.remotes::comparedBytes,
            runtime.ticker(),
            replicas.timeout);
    AntiEntropy antiEntropy =
        new AntiEntropy(
            new HeldReplica(replicas.byNode.local(), replicas::holds),
            replicas.remotes::forComparison,
            node -> substitutes.comparedSlices(replicas.slices.compared(node)),
            () -> comparedMembers(replicas),
            new RegionRepair(
                replicas.self, replicas.view, replicas.remotes, replicas.routes, hints),
            eventual.compareInterval(),
            replicas.timeout,
            budget,
            runtime.ticker(),
            replicas.threads.comparing(),
            runtime.timers());
    IoBudget throttle =
        bytes -> {
          replicas.remotes.countCopied(bytes);
          budget.afterPage();
        };
    Rebuild rebuild =
        new Rebuild(
            replicas.storage.completeness(),
            new HeldReplica(replicas.byNode.copying(), replicas::holds),
            replicas.remotes::forComparison,
            () -> replicas.slices.held().map(substitutes::rebuiltSlices),
            new SliceCopier(
                replicas.receiver,
                SliceSource.Purpose.REBUILD,
                throttle,
                replicas.threads.rebuilding()),
            replicas.storage.operations(),
            replicas.timeout,
            budget,
            runtime.ticker(),
            replicas.threads.rebuilding(),
            runtime.timers());
    return new EventualRepair(antiEntropy, rebuild, budget);
  }

  /**
   * Returns the peers with which this node initiates anti-entropy. The list is empty while the node
   * has lost rows, because the missing rows would appear deleted.
   */
  static List<String> comparedMembers(EventualReplicas replicas) {
    if (replicas.storage.hasLostRows()) {
      return List.of();
    }
    return replicas.view.others(replicas.self).stream()
        .filter(node -> node.compareTo(replicas.self) > 0)
        .toList();
  }

  void watch(Metrics metrics) {
    metrics.count(Metric.EVENTUAL_COMPARED_ROWS, antiEntropy::repaired);
    metrics.count(Metric.EVENTUAL_COMPARISONS_FAILED, antiEntropy::failed);
    metrics.watchByPeer(Metric.EVENTUAL_UNCOMPARED_SLICES, antiEntropy::slicesLeft);
    metrics.watchByPeer(Metric.EVENTUAL_AGREEMENT_AGE, antiEntropy::agreementAgeSeconds);
  }

  @Override
  public void close() {
    antiEntropy.close();
    rebuild.close();
  }
}
