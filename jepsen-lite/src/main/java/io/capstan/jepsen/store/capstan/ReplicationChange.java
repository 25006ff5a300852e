package io.capstan.jepsen.store.capstan;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ClusterProbe;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.store.ScalingChange;
import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * A change that lowers the replication factor by two and then restores it. A random one of the two
 * directions is interrupted. Not thread-safe.
 */
final class ReplicationChange implements ScalingChange {
  private static final int DELAY_MILLIS_MAX = 500;

  private final Members members;
  private final int nodes;
  private final ClusterProbe probe;
  private final RandomGenerator random;
  private int replicas;

  ReplicationChange(Members members, int nodes, ClusterProbe probe, RandomGenerator random) {
    this.members = members;
    this.nodes = nodes;
    this.probe = probe;
    this.random = random;
    this.replicas = nodes;
  }

  @Override
  public void begin() {
    changeTo(nodes - 2);
    if (random.nextBoolean()) {
      changeTo(nodes);
    }
    Await.sleep(Duration.ofMillis(random.nextInt(DELAY_MILLIS_MAX)));
  }

  private void changeTo(int next) {
    members.awaitReplication(replicas);
    members.setReplication(next);
    replicas = next;
  }

  @Override
  public String victim() {
    return ClusterProbe.awaitLeader(
        "the group",
        Duration.ofMinutes(1),
        random.nextBoolean() ? probe::metadataLeader : () -> probe.shardLeader(0));
  }

  @Override
  public void finish() {
    if (replicas < nodes) {
      members.awaitReplication(replicas);
      members.setReplication(nodes);
    }
    members.awaitReplication(nodes);
  }

  @Override
  public String evidence() {
    return "the moves for replication factor " + replicas + " were planned";
  }
}
