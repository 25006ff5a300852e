package io.capstan.server.node;

import io.capstan.server.cluster.status.FeedGauges;
import io.capstan.server.cluster.status.HealthChecks;
import io.capstan.server.cluster.status.NodeAdministration;
import io.capstan.server.cluster.status.NodeSpace;
import io.capstan.server.cluster.status.NodeStatus;
import io.capstan.server.cluster.status.PeerProbe;
import io.capstan.server.cluster.status.RegionReport;
import io.capstan.server.cluster.status.RegionalReadiness;
import io.capstan.server.cluster.status.ReplicaReport;
import io.capstan.server.cluster.status.ReplicaUsage;
import io.capstan.server.cluster.status.RequestedCompactions;
import io.capstan.server.cluster.status.UsageReport;
import io.capstan.server.cluster.upgrade.Upgrade;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.raft.host.RaftHost;

/** The wiring of a node's health checks, status reports and administrative operations. */
record Management(HealthChecks health, NodeStatus status, NodeAdministration administration) {
  /** Wires the components and registers their metrics. */
  static Management of(NodeComponents parts) {
    Seams seams = parts.seams;
    StrongShards strong = parts.strong;
    DiskGuard disk = parts.storage.disk();
    Upgrade upgrade = parts.cluster.upgrade();
    NodeSpace space = new NodeSpace(parts.view, parts.storage.strong(), parts.storage.eventual());
    space.watch(parts.metrics);
    new FeedGauges(parts.view, strong.local()).watch(parts.metrics);
    var compactions =
        new RequestedCompactions(
            space, disk::usableBytes, seams.random()::nextLong, parts.threads.compacting());
    var usage =
        new UsageReport(
            disk, space, compactions, parts.requests, parts.rates, parts.metrics.staleness());
    HealthChecks health = health(parts);
    return new Management(
        health,
        new NodeStatus(
            parts.self,
            parts.view,
            health,
            replicas(parts),
            usage,
            regions(parts),
            parts.bulk.operations(),
            parts.resharding.policy()::status,
            upgrade,
            parts.readiness,
            new PeerProbe(
                () -> parts.view.others(parts.self.getId()),
                parts.cluster.peers()::clock,
                seams.timers()),
            seams.ticker()),
        new NodeAdministration(
            parts.view,
            strong.local(),
            strong.commands(),
            strong.restore(),
            parts.eventual.newInspection(
                new BackgroundScans(
                    parts.threads.hashing(), parts.storage.ioBudget(), parts.bulk.operations()),
                seams.timers()),
            compactions,
            upgrade));
  }

  private static HealthChecks health(NodeComponents parts) {
    StrongShards strong = parts.strong;
    HealthChecks health =
        new HealthChecks(
            parts.self,
            parts.view,
            strong.local(),
            strong.restore(),
            parts.eventual.status(),
            strong.raft(),
            strong.states().metadataLineage(),
            parts.connections.certificates(),
            new RegionalReadiness(
                parts.self.getId(), parts.clocks::isResponding, parts.seams.ticker()));
    parts.metrics.watch(Metric.RAFT_LEADERLESS, health::leaderlessGroups);
    parts.metrics.watch(Metric.RAFT_FAILED, health::failedGroups);
    return health;
  }

  private static RegionReport regions(NodeComponents parts) {
    String self = parts.self.getId();
    parts.view.listen(state -> parts.traffic.follow(state.regionOf(self), parts.view.members()));
    var report =
        new RegionReport(
            self,
            parts.view,
            parts.clocks::isResponding,
            node -> followerLagMillis(parts.strong.raft(), node),
            parts.eventual.status()::regionLag,
            parts.traffic);
    report.watch(parts.metrics);
    return report;
  }

  private static long followerLagMillis(RaftHost host, String node) {
    return host.groups().stream()
        .flatMap(group -> group.appenders().stream())
        .mapToLong(appenders -> appenders.lag(node).toMillis())
        .reduce(0, Math::max);
  }

  private static ReplicaReport replicas(NodeComponents parts) {
    StrongShards strong = parts.strong;
    var usage =
        new ReplicaUsage(parts.self.getId(), parts.view, parts.storage.strong(), parts.load);
    usage.watch(parts.metrics);
    ReplicaReport report =
        new ReplicaReport(
            strong.local(),
            strong.restore(),
            parts.eventual.status(),
            strong.raft(),
            strong.states().metadataLineage(),
            usage,
            parts.resharding.migrations(),
            strong.check()::differences);
    parts.metrics.count(Metric.COPIED, report::copiedBytes);
    return report;
  }
}
