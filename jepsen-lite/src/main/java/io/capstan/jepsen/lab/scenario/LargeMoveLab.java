package io.capstan.jepsen.lab.scenario;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Ballast;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.LivenessLab;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.lab.load.SteadyLoad;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;

/**
 * A lab that moves a large shard under write load, with default settings. The move must take
 * exactly one snapshot transfer, and no request may fail. Odd seeds move a follower's replica, and
 * even seeds the leader's.
 */
public final class LargeMoveLab implements LivenessLab {
  private static final long SHARD_BYTES = 2L << 30;
  private static final long BRIEF_SHARD_BYTES = 128 << 20;
  private static final int WRITTEN_BYTES_PER_SECOND = 1 << 20;
  private static final int HEAP_MEBIBYTES = 1024;

  @Override
  public String name() {
    return "large-move";
  }

  @Override
  public String description() {
    return "a 2 GiB shard moves under writes, with one snapshot and no failed request";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofMinutes(5);
  }

  @Override
  public Seeds defaultSeeds() {
    return Seeds.parse("1..2");
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws InterruptedException {
    ServerJvm jvm = ServerJvm.ofThisProcess().withHeap(HEAP_MEBIBYTES);
    long bytes = brief ? BRIEF_SHARD_BYTES : SHARD_BYTES;
    try (LabCluster cluster =
        new LabCluster(context.directory(), name(), jvm, Map.of()).watchedBy(context)) {
      CapstanClient client = cluster.client();
      Ballast.load(client, bytes);
      context.progress().accept("the shard has %d MiB".formatted(bytes >> 20));
      ServerProcess receiver = cluster.nodes().add(cluster.nodes().joining("n4"));
      receiver.start();
      cluster.nodes().awaitReady(receiver.id());
      String leader =
          client.admin().nodeStatus("n1").toCompletableFuture().join().getShards(0).getLeader();
      String source = seed % 2 == 0 ? leader : cluster.nodes().othersThan(leader).get(0).id();

      AsyncKeyspace rows = client.keyspaceAsync(Ballast.KEYSPACE);
      Members members = new Members(client);
      Ticker ticker = Ticker.system();
      long start = ticker.nanos();
      SteadyLoad.Counts writes;
      try (SteadyLoad load =
          new SteadyLoad(
              number -> context.liveness().track(Ballast.put(rows, number)),
              (double) WRITTEN_BYTES_PER_SECOND / Ballast.ROW_BYTES,
              ticker)) {
        writes = load.startWindow();
        members.swap(source, receiver.id());
        members.awaitMoved();
      }
      long seconds = Duration.ofNanos(ticker.nanos() - start).toSeconds();
      writes.awaitResponses(Duration.ofMinutes(1));

      long transfers =
          receiver
              .console()
              .lines()
              .filter(line -> line.contains("Fetching a snapshot of shard 0 from"))
              .count();
      long failed = writes.due() - writes.served();
      boolean good = transfers == 1 && failed == 0;
      if (transfers == 1 && failed > 0) {
        context.liveness().markAsSoleObjection();
      }
      return new Outcome(
          writes.served(),
          good ? "moved" : "disturbed",
          good,
          Map.of(
              "shard_mib",
              Long.toString(bytes >> 20),
              "seconds",
              Long.toString(seconds),
              "snapshots",
              Long.toString(transfers),
              "failed",
              Long.toString(failed),
              "first_failure",
              writes.firstFailure()));
    }
  }
}
