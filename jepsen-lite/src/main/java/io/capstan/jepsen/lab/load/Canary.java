package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.client.Level;
import io.capstan.client.Quorum;
import io.capstan.client.RequestOptions;
import io.capstan.jepsen.cluster.Retried;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.jepsen.network.proxy.ProxyNetwork;
import java.util.List;

/**
 * A row written on the minority side of a partition, to verify that the partition was effective and
 * that the minority's writes survive. Each check throws {@link IllegalStateException} on failure.
 */
public record Canary(Sides sides, LabCluster cluster, ProxyNetwork network) {
  private static final byte[] KEY = "canary".getBytes(UTF_8);

  /** Writes the row. Call after the partition has started. */
  public void write() {
    try (SideClients clients = clientsOn(sides.two())) {
      Keyspace rows = rows(clients, Quorum.ONE);
      var unused = Retried.get("the canary is written", () -> rows.put(KEY, KEY));
    }
  }

  /** Checks that the majority side cannot see the row. Call before the partition heals. */
  public void requireCutOff() {
    if (isSeenByLargerSide()) {
      throw new IllegalStateException("a write crossed the partition");
    }
  }

  /** Checks that the majority side sees the row. Call after the replicas have converged. */
  public void requireArrived() {
    if (!isSeenByLargerSide()) {
      throw new IllegalStateException("a write on the minority side was lost");
    }
  }

  private boolean isSeenByLargerSide() {
    try (SideClients clients = clientsOn(sides.three())) {
      Keyspace rows = rows(clients, Quorum.MAJORITY);
      return Retried.get("the canary is read", () -> rows.get(KEY)).value().isPresent();
    }
  }

  private SideClients clientsOn(List<String> side) {
    return new SideClients(side.subList(0, 1), cluster, network);
  }

  private static Keyspace rows(SideClients clients, Quorum quorum) {
    return clients
        .all()
        .get(0)
        .keyspace("eventual")
        .with(RequestOptions.DEFAULT.withLevel(Level.EVENTUAL).withQuorum(quorum));
  }
}
