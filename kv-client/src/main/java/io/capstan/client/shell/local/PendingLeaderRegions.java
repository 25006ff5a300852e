package io.capstan.client.shell.local;

import io.capstan.client.CapstanClient;
import io.capstan.util.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The leader preference of {@code kv up --regions}. It is kept in a file until the cluster has
 * accepted it, so that the next {@code kv up} finishes an interrupted start, but a restart does not
 * undo {@code kv admin leaders}.
 */
record PendingLeaderRegions(ClusterDirectory directory) {
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  void save(RegionLayout layout) {
    ClusterDirectory.replace(file(), String.join("\n", layout.regions()));
  }

  /** Sends the preference, if there is one, to the running cluster. */
  void apply(LocalCluster cluster) throws IOException {
    if (!Files.exists(file())) {
      return;
    }
    // A start that was refused may have named regions that were never created.
    List<String> regions =
        Files.readAllLines(file()).stream().filter(cluster.regionNames()::contains).toList();
    if (!regions.isEmpty()) {
      var builder = CapstanClient.builder().seeds(directory.seeds(null)).deadline(TIMEOUT);
      directory.administrator().ifPresent(builder::tls);
      try (CapstanClient client = builder.clusterId(cluster.clusterId()).build()) {
        client.admin().setLeaderRegions(regions).toCompletableFuture().join();
      }
    }
    DurableFiles.delete(file());
  }

  private Path file() {
    return directory.root().resolve("pending-leader-regions");
  }
}
