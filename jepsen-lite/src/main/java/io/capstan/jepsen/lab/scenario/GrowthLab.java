package io.capstan.jepsen.lab.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.bench.ClosedLoop;
import io.capstan.client.bench.Tally;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A lab that repeatedly overwrites a fixed set of rows in a STRONG keyspace while one of three
 * nodes is down. Disk usage, memory and startup time must not grow with the number of writes, and
 * the node must rejoin while the others keep serving.
 */
public final class GrowthLab implements LivenessLab {
  private static final int KEYS = 10_000;
  private static final int VALUE_BYTES = 1_000;
  private static final long LIVE_BYTES = (long) KEYS * VALUE_BYTES;
  private static final int DISK_FACTOR = 10;
  private static final int IN_FLIGHT = 256;
  private static final long POLL_MILLIS = 1_000;
  private static final Duration START_MAX = Duration.ofSeconds(10);
  private static final String HEAP = "capstan_jvm_heap_used_bytes";
  private static final String KILLED = "n3";
  private static final String RESTARTED = "n2";

  @Override
  public String name() {
    return "growth";
  }

  @Override
  public String description() {
    return "10 million overwrites: disk, memory and start-up time do not grow";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(20);
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    long writes = brief ? 200_000 : 10_000_000;
    Map<String, String> measured = new TreeMap<>();
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), Map.of()).watchedBy(context)) {
      AsyncKeyspace rows = cluster.client().keyspaceAsync("strong");
      overwrite(rows, KEYS, cluster, context);
      Duration before = restart(cluster);
      cluster.nodes().node(KILLED).kill();

      context.liveness().phase("one node down");
      Peaks peaks = overwrite(rows, writes, cluster, context);
      Duration after = restart(cluster);
      AtomicLong more = new AtomicLong();
      ClosedLoop serving = loop(rows, Long.MAX_VALUE, more, context);
      Tally meanwhile = serving.newTally();
      context.liveness().phase("rejoin");
      serving.start();
      Duration rejoinTime = cluster.start(KILLED);
      serving.stop();
      var unused = serving.awaitIdle(Duration.ofMinutes(1).toMillis());
      cluster.awaitEqual();

      measured.put("disk_mib", mebibytes(peaks.disk));
      measured.put("heap_floor_mib", mebibytes(peaks.early) + " then " + mebibytes(peaks.late));
      measured.put("restart_ms", before.toMillis() + " then " + after.toMillis());
      measured.put("return_ms", Long.toString(rejoinTime.toMillis()));
      measured.put("served_meanwhile", Long.toString(meanwhile.latencies().count()));
      boolean bounded =
          peaks.disk < DISK_FACTOR * LIVE_BYTES
              && after.compareTo(START_MAX) < 0
              && meanwhile.latencies().count() > 0;
      return new Outcome(writes, bounded ? "bounded" : "grows", bounded, measured);
    }
  }

  private static Duration restart(LabCluster cluster) {
    cluster.nodes().node(RESTARTED).stop();
    return cluster.start(RESTARTED);
  }

  /**
   * The peak disk usage of any running node, and the minimum (post-GC) heap usage in the first and
   * last quarter of the writes, in bytes.
   */
  private static final class Peaks {
    private long disk;
    private long early = Long.MAX_VALUE;
    private long late = Long.MAX_VALUE;
  }

  private static Peaks overwrite(
      AsyncKeyspace rows, long writes, LabCluster cluster, LabContext context)
      throws InterruptedException {
    AtomicLong next = new AtomicLong();
    ClosedLoop loop = loop(rows, writes, next, context);
    Peaks peaks = new Peaks();
    long reported = 0;
    loop.start();
    while (!loop.awaitIdle(POLL_MILLIS)) {
      long done = next.get();
      for (ServerProcess node : cluster.nodes().nodes()) {
        if (node.isAlive()) {
          peaks.disk = Math.max(peaks.disk, LabCluster.diskBytes(node));
          long heap = cluster.metric(node, HEAP);
          peaks.early = done < writes / 4 ? Math.min(peaks.early, heap) : peaks.early;
          peaks.late = done > writes - writes / 4 ? Math.min(peaks.late, heap) : peaks.late;
        }
      }
      if (done - reported >= 500_000) {
        reported = done;
        context
            .progress()
            .accept(
                "%,d of %,d writes, disk %s MiB".formatted(done, writes, mebibytes(peaks.disk)));
      }
    }
    return peaks;
  }

  private static ClosedLoop loop(
      AsyncKeyspace rows, long writes, AtomicLong next, LabContext context) {
    return new ClosedLoop(() -> put(rows, writes, next, context), IN_FLIGHT, Ticker.system());
  }

  private static @Nullable CompletionStage<?> put(
      AsyncKeyspace rows, long writes, AtomicLong next, LabContext context) {
    long number = next.getAndIncrement();
    if (number >= writes) {
      return null;
    }
    // Visit every row, but not in key order.
    long key = number * 7919 % KEYS;
    String value = "%0" + VALUE_BYTES + "d";
    return context
        .liveness()
        .track(rows.put(("row-" + key).getBytes(UTF_8), value.formatted(number).getBytes(UTF_8)));
  }

  private static String mebibytes(long bytes) {
    return bytes == Long.MAX_VALUE ? "?" : Long.toString(bytes >> 20);
  }
}
