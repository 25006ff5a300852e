package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.ProcessCluster;
import io.capstan.jepsen.store.NodeChange;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** A change that runs {@code kv} to take a backup and restore one keyspace under a new name. */
final class RestoredCopy implements NodeChange {
  private static final String KEYSPACE = "strong";
  private static final String COPY = "restored";

  private static final Duration DROP_MAX = Duration.ofMinutes(1);

  /** The request timeout, which allows for one machine running all nodes and clients. */
  private static final String TIMEOUT = "30s";

  private final CapstanClient client;
  private final ProcessCluster cluster;
  private final String node;

  RestoredCopy(CapstanClient client, ProcessCluster cluster, String node) {
    this.client = client;
    this.cluster = cluster;
    this.node = node;
  }

  @Override
  public void begin() {
    Path backups = cluster.node(node).plan().directory().resolveSibling("backups");
    kv("create", backups);
    kv("restore", backups, "--keyspace", KEYSPACE, "--as", COPY);
  }

  private void kv(String command, Path backups, String... options) {
    List<String> words = new ArrayList<>(List.of("backup", command, backups.toString()));
    words.addAll(List.of(options));
    words.addAll(List.of("--server", cluster.node(node).address(), "--timeout", TIMEOUT));
    cluster.kv(node, words);
  }

  @Override
  public boolean isSeen() {
    return client.cluster().toCompletableFuture().join().keyspace(COPY).isPresent();
  }

  @Override
  public void end() {
    var unused =
        Await.system()
            .until(
                () -> "the keyspace " + COPY + " is dropped",
                DROP_MAX,
                () -> {
                  if (isSeen()) {
                    client.admin().dropKeyspace(COPY).toCompletableFuture().join();
                  }
                  return !isSeen();
                });
  }

  @Override
  public String evidence() {
    return "the cluster has the restored keyspace";
  }
}
