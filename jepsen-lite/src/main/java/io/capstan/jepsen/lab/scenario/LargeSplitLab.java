package io.capstan.jepsen.lab.scenario;

import com.google.common.collect.Iterators;
import io.capstan.client.Keyspace;
import io.capstan.client.ScanRange;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Ballast;
import io.capstan.jepsen.cluster.Resharder;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.load.CheckedLoad;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A lab that splits a large shard under load, with default settings, and measures the longest write
 * to the slices that migrate and to those that stay. No request may fail, and no row may be lost.
 */
public final class LargeSplitLab implements LivenessLab {
  private static final SliceRange STAYING = SliceRanges.between(0, Token.SLICES / 2);
  private static final SliceRange MIGRATING = SliceRanges.remove(SliceRanges.ALL, STAYING);
  private static final int HEAP_MEBIBYTES = 1024;
  private static final Duration SPLIT_MAX = Duration.ofMinutes(30);

  @Override
  public String name() {
    return "large-split";
  }

  @Override
  public String description() {
    return "a 1 GiB shard splits under load; measures the write pause and the bytes copied";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(4);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) {
    LabReport report = new LabReport(context);
    long bytes = (long) report.setting("KV_SPLIT_MIB", brief ? 32 : 1024) << 20;
    int rate = report.setting("KV_SPLIT_RATE", brief ? 25 : 100);
    ServerJvm jvm =
        brief ? ServerJvm.ofThisProcess() : ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES);
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of()).watchedBy(context)) {
      report.time("fill", () -> Ballast.load(cluster.client(), bytes));
      Keyspace rows = cluster.client().keyspace("strong");
      CheckedLoad migrating =
          new CheckedLoad("migrating", rows, MIGRATING, rate, context.liveness());
      CheckedLoad staying = new CheckedLoad("staying", rows, STAYING, rate, context.liveness());
      try (migrating;
          staying) {
        for (String phase : List.of("warm_up", "before")) {
          context.liveness().phase(phase);
          Await.sleep(Duration.ofSeconds(brief ? 5 : 30));
          recordPauses(phase, migrating, staying, report);
        }
        context.liveness().phase("split");
        report.time("split", () -> split(new Resharder(cluster.client())));
      }
      recordPauses("split", migrating, staying, report);
      report.put("copied_bytes", cluster.total("capstan_migration_copied_bytes_total"));
      cluster.awaitEqual();
      return report.outcome(List.of(migrating, staying), missingBallast(cluster, bytes));
    }
  }

  private static void split(Resharder resharder) {
    resharder.split(resharder.shards().get(0));
    resharder.await(2, SPLIT_MAX);
  }

  private static void recordPauses(
      String phase, CheckedLoad migrating, CheckedLoad staying, LabReport report) {
    report.put(phase + "_migrating_longest_write_ms", migrating.takeLongestWrite().toMillis());
    report.put(phase + "_staying_longest_write_ms", staying.takeLongestWrite().toMillis());
  }

  private static List<String> missingBallast(LabCluster cluster, long bytes) {
    long written = bytes / Ballast.ROW_BYTES;
    int found =
        Iterators.size(
            cluster.client().keyspace(Ballast.KEYSPACE).scan(ScanRange.all().keysOnly(true)));
    return found == written
        ? List.of()
        : List.of("a scan found %d of the %d large rows".formatted(found, written));
  }
}
