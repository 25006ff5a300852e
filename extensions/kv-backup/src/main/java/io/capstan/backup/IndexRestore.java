package io.capstan.backup;

import static io.capstan.backup.Calls.await;

import io.capstan.client.Admin;
import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.admin.index.BuildWait;
import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Keyspace;
import java.util.List;

/** The steps of a restore that create the indexes of an {@link IndexPlan}. All methods block. */
record IndexRestore(CapstanClient client, Retries retries) {
  /**
   * Creates the missing indexes of a filled keyspace, and warns of those that it cannot create.
   *
   * @param live the name that the keyspace has or will take
   */
  void create(Keyspace source, String name, String live) {
    Admin admin = client.admin();
    ClusterView cluster = retries.get(() -> await(admin.latestCluster()));
    IndexPlan plan = IndexPlan.of(source, live, cluster.toProto());
    plan.leftOut().forEach(text -> warn(live, text));
    List<IndexDefinition> present = indexesOf(cluster, name);
    for (IndexDefinition index : plan.indexes()) {
      if (!present.contains(index)) {
        retries
            .get(() ->
                SettingsRestore.refusalOf(
                    admin.createIndex(
                        name, index.getName(), index.getFieldsList(), admin.deadline())))
            .ifPresent(reason ->
                warn(
                    live,
                    "index %s: %s; to add it, run: %s"
                        .formatted(index.getName(), reason, IndexText.creation(live, index))));
      }
    }
  }

  private void warn(String keyspace, String missing) {
    retries.terminal().warn("keyspace \"%s\" is restored without %s".formatted(keyspace, missing));
  }

  /** Waits until all indexes of a keyspace are ready. Returns false if interrupted. */
  boolean awaitBuilds(String name, String live) {
    Admin admin = client.admin();
    if (indexesOf(retries.get(() -> await(admin.latestCluster())), name).isEmpty()) {
      return true;
    }
    var wait = new BuildWait(client, retries.terminal(), retries.timeout(), retries.stopped());
    for (IndexStatus index : retries.get(() -> await(admin.listIndexes(name, admin.deadline())))) {
      if (wait.await(index, live).isEmpty()) {
        return false;
      }
      retries
          .terminal()
          .say("index %s of %s is ready".formatted(index.getDefinition().getName(), live));
    }
    return true;
  }

  private static List<IndexDefinition> indexesOf(ClusterView cluster, String name) {
    return cluster
        .keyspace(name)
        .map(keyspace -> keyspace.getIndexes().getIndexesList())
        .orElse(List.of());
  }
}
