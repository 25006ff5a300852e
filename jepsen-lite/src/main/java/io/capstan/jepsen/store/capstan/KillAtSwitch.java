package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A fault that drains a node and kills another one just as the shard's Raft voters change. The kill
 * is triggered by one of two log messages, and hits the leader, a follower or the spare node. The
 * drained node's id and the number of earlier such faults select the message and the victim, so
 * that repeated faults cover different combinations. Not thread-safe.
 */
final class KillAtSwitch implements NodeChange {
  private static final Duration MOMENT_MAX = Duration.ofSeconds(60);

  /** Long enough for a snapshot transfer that yields to client requests. */
  private static final Duration TRANSFER_MAX = Duration.ofMinutes(6);

  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);

  /**
   * Log messages that trigger the kill: the spare has installed its snapshot and is about to become
   * a voter, or the old voter is being removed.
   */
  private static final List<String> MOMENTS =
      List.of("Installed a snapshot of shard 0 at", "Removing %s from the voters of shard 0");

  private final CapstanClient client;
  private final Members members;
  private final ProcessCluster cluster;
  private final String node;
  private final Supplier<Optional<String>> leader;
  private final int variant;
  private String killed = "";

  KillAtSwitch(
      CapstanClient client,
      Members members,
      ProcessCluster cluster,
      String node,
      Supplier<Optional<String>> leader,
      int earlierSwitches) {
    this.client = client;
    this.members = members;
    this.cluster = cluster;
    this.node = node;
    this.leader = leader;
    this.variant = Math.floorMod(node.hashCode() + earlierSwitches, 6);
  }

  @Override
  public void begin() {
    var unused =
        Await.system().until(() -> "no replica of the shard is moving", MOMENT_MAX, this::isAtRest);
    String moment = MOMENTS.get(variant % 2).replace("%s", node);
    long before = occurrences(moment);
    members.swap(node, SpareChange.SPARE);
    unused =
        Await.system()
            .until(
                () -> "a node other than the drained one is leader",
                MOMENT_MAX,
                () -> leader.get().filter(id -> !id.equals(node)).isPresent());
    String victim = victim();
    unused =
        new Await(Ticker.system(), POLL_INTERVAL)
            .until(
                () -> "a node logs: " + moment, TRANSFER_MAX, () -> occurrences(moment) > before);
    cluster.node(victim).kill();
    killed = victim;
  }

  private boolean isAtRest() {
    Shard shard = client.cluster().toCompletableFuture().join().shards().get(0);
    return shard.getPlannedReplicasCount() == 0
        && !shard.getReplicasList().contains(SpareChange.SPARE);
  }

  /** Returns the leader, a remaining follower, or the spare. */
  private String victim() {
    List<String> staying =
        cluster.othersThan(node).stream()
            .map(ServerProcess::id)
            .filter(id -> !id.equals(SpareChange.SPARE))
            .toList();
    String leading = leader.get().orElse(staying.get(0));
    return switch (variant % 3) {
      case 0 -> leading;
      case 1 -> staying.stream().filter(id -> !id.equals(leading)).findFirst().orElse(leading);
      default -> SpareChange.SPARE;
    };
  }

  private long occurrences(String message) {
    return cluster.nodes().stream()
        .flatMap(each -> each.console().lines())
        .filter(line -> line.contains(message))
        .count();
  }

  @Override
  public boolean isSeen() {
    return !killed.isEmpty();
  }

  @Override
  public void end() {
    if (isSeen()) {
      cluster.node(killed).start();
      cluster.awaitReady(killed);
    }
    members.swap(SpareChange.SPARE, node);
  }

  @Override
  public String evidence() {
    return "%s was killed when a node logged \"%s\""
        .formatted(killed, MOMENTS.get(variant % 2).replace("%s", node));
  }
}
