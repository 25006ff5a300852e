package io.capstan.server.node;

import io.capstan.runtime.Timers;
import io.capstan.server.cluster.status.FeedGauges;
import io.capstan.server.cluster.status.HealthChecks;
import io.capstan.server.cluster.status.IndexBuildGauge;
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
import io.capstan.server.cluster.usage.KeyspaceMeter;
import io.capstan.server.cluster.usage.LocalRows;
import io.capstan.server.cluster.usage.ReplicaRows;
import io.capstan.server.cluster.usage.UsagePages;
import io.capstan.server.config.LiveSettings;
import io.capstan.server.observability.logging.Logging;
import io.capstan.server.observability.metrics.Metric;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.server.strong.raft.host.RaftHost;

/** The wiring of a node's health checks, status reports and administrative operations. */
record Management(
    HealthChecks health,
    NodeStatus status,
    NodeAdministration administration,
    KeyspaceMeter sizes) {
  /** Wires the components and registers their metrics. */
  static Management of(NodeComponents components) {
    Seams seams = components.seams;
    StrongShards strong = components.strong;
    DiskGuard disk = components.storage.disk();
    Upgrade upgrade = components.cluster.upgrade();
    NodeSpace space =
        new NodeSpace(components.view, components.storage.strong(), components.storage.eventual());
    space.watch(components.metrics);
    new FeedGauges(components.view, strong.local()).watch(components.metrics);
    new IndexBuildGauge(
            components.view,
            shard -> strong.local().find(shard).map(local -> local.applier().indexes()),
            seams.ticker())
        .watch(components.metrics);
    var compactions =
        new RequestedCompactions(
            space, disk::usableBytes, seams.random()::nextLong, components.threads.compacting());
    LocalRows rows = localRows(components);
    KeyspaceMeter sizes = sizes(components, rows);
    var usage =
        new UsageReport(
            disk,
            space,
            sizes,
            new UsagePages(
                components.view,
                rows,
                seams.clock(),
                components.storage.ioBudget(),
                components.threads.summing()),
            compactions,
            components.requests,
            components.rates,
            components.slowRequests,
            components.metrics.staleness());
    HealthChecks health = health(components);
    LiveSettings settings = settings(components);
    return new Management(
        health,
        new NodeStatus(
            components.self,
            components.view,
            health,
            replicas(components),
            usage,
            components.monitoring.activity(),
            regions(components),
            components.bulk.operations(),
            components.resharding.policy()::status,
            components.conversions::progress,
            upgrade,
            components.readiness,
            settings,
            new PeerProbe(
                () -> components.view.others(components.self.getId()),
                components.cluster.peers()::clock,
                seams.timers()),
            seams.ticker()),
        new NodeAdministration(
            components.view,
            strong.local(),
            strong.commands(),
            strong.restore(),
            components.eventual.newInspection(
                new BackgroundScans(
                    components.threads.hashing(),
                    components.storage.ioBudget(),
                    components.bulk.operations()),
                seams.timers()),
            compactions,
            settings,
            upgrade),
        sizes);
  }

  private static LocalRows localRows(NodeComponents components) {
    return new ReplicaRows(
        components.self.getId(),
        components.storage.strong(),
        components.strong.local(),
        components.strong.restore(),
        components.storage.eventual(),
        components.eventual.status());
  }

  private static KeyspaceMeter sizes(NodeComponents components, LocalRows rows) {
    Seams seams = components.seams;
    NodeThreads threads = components.threads;
    var environment =
        new KeyspaceMeter.Environment(
            seams.ticker(),
            seams.clock(),
            seams.timers(),
            seams.random(),
            threads.measuring(),
            threads.workers());
    var sizes = new KeyspaceMeter(components.view, rows, environment);
    sizes.watch(components.metrics);
    return sizes;
  }

  private static LiveSettings settings(NodeComponents components) {
    Timers timers = Timers.on(components.threads.timer());
    return new LiveSettings(
        components.config.values(),
        new LiveSettings.Targets(
            Logging::setLevel,
            components.slowRequests::setThreshold,
            components.storage.ioBudget()::setRate,
            components.eventual::setRepairRate),
        components.seams.ticker(),
        // An expiry is logged, which may wait for the disk.
        (delay, task) -> timers.schedule(delay, () -> components.threads.workers().execute(task)));
  }

  private static HealthChecks health(NodeComponents components) {
    StrongShards strong = components.strong;
    HealthChecks health =
        new HealthChecks(
            components.self,
            components.view,
            strong.local(),
            strong.restore(),
            components.eventual.status(),
            strong.raft(),
            strong.states().metadataLineage(),
            components.connections.certificates(),
            new RegionalReadiness(
                components.self.getId(),
                components.clocks::isResponding,
                components.seams.ticker()));
    components.metrics.watch(Metric.RAFT_LEADERLESS, health::leaderlessGroups);
    components.metrics.watch(Metric.RAFT_FAILED, health::failedGroups);
    return health;
  }

  private static RegionReport regions(NodeComponents components) {
    String self = components.self.getId();
    components.view.listen(
        state -> components.traffic.follow(state.regionOf(self), components.view.members()));
    var report =
        new RegionReport(
            self,
            components.view,
            components.clocks::isResponding,
            node -> followerLagMillis(components.strong.raft(), node),
            components.eventual.status()::regionLag,
            components.traffic);
    report.watch(components.metrics);
    return report;
  }

  private static long followerLagMillis(RaftHost host, String node) {
    return host.groups().stream()
        .flatMap(group -> group.appenders().stream())
        .mapToLong(appenders -> appenders.lag(node).toMillis())
        .reduce(0, Math::max);
  }

  private static ReplicaReport replicas(NodeComponents components) {
    StrongShards strong = components.strong;
    var usage =
        new ReplicaUsage(
            components.self.getId(), components.view, components.storage.strong(), components.load);
    usage.watch(components.metrics);
    ReplicaReport report =
        new ReplicaReport(
            strong.local(),
            strong.restore(),
            components.eventual.status(),
            strong.raft(),
            strong.states().metadataLineage(),
            usage,
            components.resharding.migrations(),
            strong.check()::differences);
    components.metrics.count(Metric.COPIED, report::copiedBytes);
    return report;
  }
}
