package io.capstan.jepsen.lab.power;

import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.power.DiskFormat;
import io.capstan.jepsen.power.PowerSupply;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Three nodes, each on a disk whose power can fail. */
record PoweredCluster(ProcessCluster nodes, PowerSupply power) implements AutoCloseable {
  private static final int NODES = 3;

  /** Returns the file system of a seed: ext4 if it is odd, and XFS if it is even. */
  static DiskFormat format(long seed) {
    return seed % 2 == 0 ? DiskFormat.XFS : DiskFormat.EXT4;
  }

  /** Returns what this machine lacks for either file system. */
  static Optional<String> missing() {
    return Stream.of(DiskFormat.values()).flatMap(format -> format.missing().stream()).findFirst();
  }

  /** Mounts the disks, but does not start the nodes. */
  static PoweredCluster create(
      DiskFormat format, Path directory, ServerJvm jvm, Map<String, String> settings) {
    Map<String, String> all = new HashMap<>(settings);
    all.putAll(PowerSupply.SETTINGS);
    ServerJvm delayed = SyncDelay.install(jvm, directory);
    PowerSupply power = PowerSupply.install(format, directory, NODES);
    return new PoweredCluster(
        new ProcessCluster(directory, "power", NODES, delayed, all, new LoopbackNetwork()), power);
  }

  @Override
  public void close() {
    try (power) {
      nodes.close();
    }
  }
}
