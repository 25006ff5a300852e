package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.store.NodeChange;
import java.time.Duration;

/**
 * A change that restarts a node on different ports. The cluster recognizes the node by its disk.
 */
final class AddressChange implements NodeChange {
  private static final Duration KNOWN_MAX = Duration.ofMinutes(1);

  private final CapstanClient client;
  private final ProcessCluster cluster;
  private final String node;
  private final NodePlan usual;

  AddressChange(CapstanClient client, ProcessCluster cluster, String node) {
    this.client = client;
    this.cluster = cluster;
    this.node = node;
    this.usual = cluster.node(node).plan();
  }

  @Override
  public void begin() {
    cluster.node(node).kill();
    cluster.addElsewhere(node).start();
    cluster.awaitReady(node);
  }

  @Override
  public boolean isSeen() {
    return !cluster.node(node).address().equals(usual.address()) && isKnown();
  }

  /** Returns true if the cluster metadata has the node's current address. */
  private boolean isKnown() {
    String now = cluster.node(node).address();
    return client.cluster().toCompletableFuture().join().toProto().getNodesList().stream()
        .anyMatch(each -> each.getId().equals(node) && each.getAddress().equals(now));
  }

  @Override
  public void end() {
    cluster.node(node).kill();
    cluster.add(usual).start();
    cluster.awaitReady(node);
    var unused =
        Await.system().until(() -> node + " is known at its old address", KNOWN_MAX, this::isKnown);
  }

  @Override
  public String evidence() {
    return "the cluster knows the node's new address";
  }
}
