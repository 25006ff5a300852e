package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.internal.sdk.request.RawFailures;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.testing.ThreeNodes;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Retention;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The node settings and keyspaces that the tests of the client library have in common. */
final class Fixtures {
  private Fixtures() {}

  /** Starts a single node with four shards, and blocks until it is ready. */
  static TestNode startNode(Path directory) throws IOException {
    return startNode(directory, Seams.system());
  }

  static TestNode startNode(Path directory, Seams seams) throws IOException {
    return startNode(directory, seams, 4);
  }

  static TestNode startNode(Path directory, Seams seams, int shards) throws IOException {
    TestNode node = new TestNode(directory);
    node.start(seams, "--strong-shards=" + shards, "--eventual-clock-skew-max=1h");
    return node;
  }

  /** Returns the number of the node that leads the first shard. */
  static int leader(ThreeNodes cluster) {
    try (CapstanClient operator = CapstanClient.builder().seeds(cluster.addresses()).build()) {
      List<String> named = new ArrayList<>();
      Await.until(
          "a node names the leader",
          () -> {
            String id = operator.cluster().toCompletableFuture().join().shards().get(0).getLeader();
            return !id.isEmpty() && named.add(id);
          });
      return Integer.parseInt(named.get(0).substring(1));
    }
  }

  /** Creates a keyspace with hash tags. */
  static void createTagged(String address, String keyspace) {
    try (CapstanClient operator = CapstanClient.builder().seeds(address).build()) {
      operator
          .admin()
          .createTaggedKeyspace(keyspace, KeyspaceOptions.getDefaultInstance())
          .toCompletableFuture()
          .join();
    }
  }

  /** Creates a keyspace that keeps all its history. */
  static void createWithHistory(String address, String keyspace, boolean hashTags) {
    createWithHistory(CapstanClient.builder().seeds(address), keyspace, hashTags);
  }

  static void createWithHistory(CapstanClient.Builder client, String keyspace, boolean hashTags) {
    try (CapstanClient operator = client.build()) {
      Retention all = Retention.getDefaultInstance();
      Await.until(
          "all members support history keyspaces",
          () ->
              operator
                  .admin()
                  .createHistoryKeyspace(
                      keyspace, all, hashTags, KeyspaceOptions.getDefaultInstance())
                  .handle((made, failure) ->
                      made != null
                          || RawFailures.isFor(io.capstan.error.Failure.KEYSPACE_EXISTS, failure))
                  .toCompletableFuture()
                  .join());
    }
  }
}
