package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** A lab that measures change feeds, idle watchers and the near cache on one cluster. */
public final class FeedSpeedLab implements Lab {
  private static final List<String> ROWS = List.of("puts", "cache", "idle");

  @Override
  public String name() {
    return "feed-speed";
  }

  @Override
  public String description() {
    return "feeds and idle watchers cost little; the near cache removes 80% of the requests";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(7);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    LabReport report = new LabReport(context);
    List<String> rows = report.choices("KV_FEED_ROWS", ROWS, ROWS);
    ServerJvm jvm = TransactionSpeedLab.jvm(report.setting("KV_FEED_COMPILERS", 1));
    String shards = Integer.toString(report.setting("KV_FEED_SHARDS", 3));
    Map<String, String> settings = Map.of("strong-shards", shards, NodePlan.ETCD_PORT, "0");
    try (LabCluster cluster = new LabCluster(context.directory(), name(), jvm, settings)) {
      cluster.client().connect(Duration.ofMinutes(1));
      FeedBench bench = new FeedBench(cluster, report, brief, new ArrayList<>(), new LongAdder());
      if (rows.contains("puts")) {
        new FeedPuts(bench).measure();
      }
      if (rows.contains("cache")) {
        new CachedGets(bench).measure();
      }
      if (rows.contains("idle")) {
        new IdleWatchers(bench).measure();
      }
      return report.outcome(bench.operations().sum(), bench.problems());
    }
  }
}
