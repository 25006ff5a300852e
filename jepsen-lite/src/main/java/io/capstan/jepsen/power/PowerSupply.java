package io.capstan.jepsen.power;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/**
 * The power of a cluster's nodes, each of which has its data on its own {@link LoopDisk}. The nodes
 * must run with {@link #SETTINGS} and a {@link SyncDelay}. One thread at a time may switch off the
 * power.
 */
public final class PowerSupply implements AutoCloseable {
  private static final String DISK = "disk";

  /** The settings that put a node's data on its disk. */
  public static final Map<String, String> SETTINGS = Map.of(NodePlan.DATA, DISK + "/data");

  /** The time that a failure waits for every node to begin a sync. An idle node begins none. */
  private static final Duration FIRST_SYNC_MAX = Duration.ofMillis(300);

  /** The time after a node's first sync in which its other logs begin theirs. */
  private static final Duration OTHER_SYNCS = Duration.ofMillis(50);

  private final Path cluster;
  private final Map<String, LoopDisk> disks = new LinkedHashMap<>();

  private PowerSupply(Path cluster) {
    this.cluster = cluster;
  }

  /**
   * Creates and mounts the disks of the nodes {@code n1}, {@code n2} and so on.
   *
   * @param cluster the parent of the nodes' directories
   * @throws IllegalStateException if this machine cannot mount them
   */
  public static PowerSupply install(DiskFormat format, Path cluster, int nodes) {
    PowerSupply supply = new PowerSupply(cluster);
    try {
      for (int number = 1; number <= nodes; number++) {
        String id = "n" + number;
        supply.disks.put(id, LoopDisk.create(format, cluster.resolve(id).resolve(DISK)));
      }
      return supply;
    } catch (IOException e) {
      supply.close();
      throw new IllegalStateException(
          "a power failure needs %s on a loop device, which cannot be set up here: %s"
              .formatted(format.word(), e.getMessage()),
          e);
    }
  }

  public LoopDisk disk(String node) {
    return Objects.requireNonNull(disks.get(node), node);
  }

  /** Kills the nodes, and discards all that they have not synced. They can then be started. */
  public void powerOff(Collection<? extends Node> nodes) throws IOException {
    killDuringSyncs(nodes);
    for (Node node : nodes) {
      disk(node.id()).powerOff();
    }
  }

  /**
   * Like {@link #powerOff}, but a random part of each log's unsynced tail survives.
   *
   * @return a description of each log that had such a tail
   */
  public List<String> powerOffAndTear(Collection<? extends Node> nodes, RandomGenerator random) {
    killDuringSyncs(nodes);
    List<String> torn = new ArrayList<>();
    try {
      for (Node node : nodes) {
        LoopDisk disk = disk(node.id());
        List<CachedLog> logs = CachedLog.allIn(disk.root());
        disk.powerOff();
        for (CachedLog log : logs) {
          log.tear(random).ifPresent(how -> torn.add(node.id() + "'s " + how));
        }
      }
      return torn;
    } catch (IOException e) {
      throw new UncheckedIOException("cannot cut the power: " + e.getMessage(), e);
    }
  }

  /**
   * Kills the nodes while their syncs are held back. SIGKILL alone lets a running sync finish, and
   * so would rarely leave anything unsynced.
   */
  private void killDuringSyncs(Collection<? extends Node> nodes) {
    List<? extends Node> running = nodes.stream().filter(Node::isAlive).toList();
    List<SyncDelay> syncs =
        running.stream().map(node -> new SyncDelay(cluster.resolve(node.id()))).toList();
    try {
      syncs.forEach(sync -> sync.set(SyncDelay.FOREVER));
      boolean unused =
          new Poll(Ticker.system(), Duration.ofMillis(10))
              .until(FIRST_SYNC_MAX, () -> syncs.stream().allMatch(SyncDelay::wasHit));
      Await.sleep(OTHER_SYNCS);
      running.parallelStream().forEach(Node::kill);
    } finally {
      syncs.forEach(SyncDelay::clear);
    }
  }

  /** Unmounts the disks. */
  @Override
  public void close() {
    disks.values().forEach(LoopDisk::close);
  }
}
