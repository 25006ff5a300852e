package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.RowWriters;
import io.capstan.runtime.Randoms;
import java.time.Duration;
import java.util.Map;
import java.util.random.RandomGenerator;

/**
 * A lab that kills nodes at random times, singly and all at once, during constant Raft log purging
 * and snapshot transfers. No acknowledged write may be lost, and all replicas must converge.
 */
public final class CrashLab implements Lab {
  private static final Map<String, String> SHORT_LOGS =
      Map.of("raft-log-flush-bytes", "64KiB", "raft-log-bytes-max", "64KiB");

  private static final int CLIENTS = 16;

  /** A downtime long enough for the other nodes to purge log entries that the killed node needs. */
  private static final int DOWN_MILLIS = 4_000;

  private static final int UP_MILLIS = 3_000;

  @Override
  public String name() {
    return "crashes";
  }

  @Override
  public String description() {
    return "killing nodes during log purges and snapshot transfers loses no writes";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(2);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..10");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    RandomGenerator random = Randoms.seeded(seed);
    try (LabCluster cluster = new LabCluster(context.directory(), name(), SHORT_LOGS);
        RowWriters writers = new RowWriters()) {
      writers.start(cluster.client().keyspace("strong"), CLIENTS);
      int rounds = brief ? 1 : 5;
      for (int round = 0; round < rounds; round++) {
        killOne(cluster, random);
        context.progress().accept("round %d of %d".formatted(round + 1, rounds));
      }
      for (int round = 0; round < (brief ? 1 : 2); round++) {
        Await.sleep(Duration.ofMillis(random.nextInt(UP_MILLIS)));
        cluster.nodes().killAll();
        cluster.nodes().start();
      }
      writers.stop();
      cluster.awaitEqual();
      return writers.outcome();
    }
  }

  /** Kills a node, restarts it, and kills it again during or just after its snapshot transfer. */
  private static void killOne(LabCluster cluster, RandomGenerator random) {
    String id = "n" + (1 + random.nextInt(3));
    cluster.nodes().node(id).kill();
    Await.sleep(Duration.ofMillis(DOWN_MILLIS));
    cluster.nodes().node(id).start();
    Await.sleep(Duration.ofMillis(random.nextInt(2 * UP_MILLIS)));
    cluster.nodes().node(id).kill();
    cluster.nodes().node(id).start();
    cluster.nodes().awaitReady(id);
  }
}
