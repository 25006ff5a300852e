package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Directories;
import io.capstan.jepsen.cluster.Members;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.cluster.ServerProcess;
import io.capstan.jepsen.store.NodeChange;
import java.io.IOException;
import java.io.UncheckedIOException;

/** A change in which a node loses its disk and rejoins empty under the same id. */
record Rejoin(CapstanClient client, ProcessCluster cluster, String node) implements NodeChange {

  @Override
  public void begin() {
    loseDisk(cluster.node(node));
    new Members(client).allowRejoin(node);
  }

  @Override
  public boolean isSeen() {
    return client.cluster().toCompletableFuture().join().node(node).orElseThrow().getMayRejoin();
  }

  @Override
  public void end() {
    cluster.node(node).start();
    cluster.awaitReady(node);
  }

  @Override
  public String evidence() {
    return "the cluster waits for the node to rejoin";
  }

  /** Kills a node and deletes its data directory. */
  static void loseDisk(ServerProcess lost) {
    lost.kill();
    try {
      Directories.remove(lost.plan().data());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
