package io.capstan.jepsen.lab.power;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.lab.Lab;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.lab.LabContext;
import io.capstan.jepsen.lab.Outcome;
import io.capstan.jepsen.lab.Seeds;
import io.capstan.jepsen.power.DiskFormat;
import io.capstan.jepsen.run.FaultsJar;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/**
 * A lab that switches off the power of servers that skip a sync: that of the Raft log in seeds 0
 * and 1, and that of EVENTUAL rows in seeds 2 and 3. The keyspace of that mode must lose
 * acknowledged writes, and the other one none.
 */
public final class BrokenPowerLab implements Lab {
  @Override
  public String name() {
    return "broken-power";
  }

  @Override
  public String description() {
    return "a power failure exposes servers that skip a sync";
  }

  @Override
  public Duration typicalDuration() {
    return Duration.ofSeconds(25);
  }

  @Override
  public Seeds defaultSeeds() {
    return new Seeds(0, 3);
  }

  @Override
  public Optional<String> missing() {
    return faultsJar().isPresent()
        ? PoweredCluster.missing()
        : Optional.of("it needs kv-server-faults, which releases do not include; build a checkout");
  }

  private static Optional<Path> faultsJar() {
    return FaultsJar.find(System.getProperty("java.class.path"));
  }

  @Override
  public Outcome run(long seed, boolean brief, LabContext context) throws IOException {
    boolean breaksStrong = seed % 4 < 2;
    String bug = breaksStrong ? "unsynced-log" : "unsynced-rows";
    DiskFormat format = PoweredCluster.format(seed);
    ServerJvm jvm = ServerJvm.ofThisProcess().with(faultsJar().orElseThrow());
    context.progress().accept(bug + " on " + format.word());
    try (PoweredCluster powered =
            PoweredCluster.create(format, context.directory(), jvm, Map.of("faults", bug));
        LabCluster cluster = new LabCluster(powered.nodes(), CapstanClient.builder());
        Inserts inserts = new Inserts(cluster.client())) {
      failUnderLoad(powered, inserts);
      int strong = inserts.lost(Inserts.STRONG).size();
      int eventual = inserts.lost(Inserts.EVENTUAL).size();
      return new Outcome(
          inserts.acknowledged(),
          strong + eventual > 0 ? "lost" : "whole",
          (strong > 0) == breaksStrong && (eventual > 0) != breaksStrong,
          Map.of(
              "bug", bug,
              "file_system", format.word(),
              "strong_lost", Integer.toString(strong),
              "eventual_lost", Integer.toString(eventual)));
    }
  }

  /**
   * Lets the bug take only recent rows. If it also took the metadata, or the logs were torn, the
   * nodes might not start, and that would not show that the check of the rows works.
   */
  private static void failUnderLoad(PoweredCluster powered, Inserts inserts) throws IOException {
    inserts.awaitProgress();
    for (ServerProcess node : powered.nodes().nodes()) {
      powered.power().disk(node.id()).sync();
    }
    inserts.awaitProgress();
    powered.power().powerOff(powered.nodes().nodes());
    powered.nodes().start();
    inserts.awaitProgress();
    inserts.stop();
  }
}
