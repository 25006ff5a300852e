package io.capstan.backup;

import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.index.IndexDefinitions;
import io.capstan.protocol.Feature;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The indexes that a restored keyspace gets: those of the live keyspace of its name, on which
 * running applications depend, and then those of the backup.
 *
 * @param leftOut the indexes that it does not get, each with the reason
 */
record IndexPlan(List<IndexDefinition> indexes, List<String> leftOut) {
  /** Plans the restore of {@code source} to the keyspace {@code name} of a cluster. */
  static IndexPlan of(Keyspace source, String name, GetClusterResponse cluster) {
    List<IndexDefinition> indexes = new ArrayList<>();
    List<String> leftOut = new ArrayList<>();
    boolean indexable = source.getMode() == Mode.MODE_STRONG && !source.hasHistory();
    for (IndexDefinition live : liveIndexes(name, cluster)) {
      if (indexable) {
        indexes.add(live);
      } else {
        leftOut.add(describe(live, "the backup's kind of keyspace cannot have indexes"));
      }
    }
    for (IndexDefinition recorded : source.getIndexes().getIndexesList()) {
      Optional<IndexDefinition> namesake =
          indexes.stream().filter(each -> each.getName().equals(recorded.getName())).findFirst();
      if (namesake.isPresent()) {
        if (!namesake.get().getFieldsList().equals(recorded.getFieldsList())) {
          leftOut.add(describe(recorded, "the keyspace keeps its index of that name"));
        }
      } else if (!Feature.INDEXES.isIn(cluster)) {
        leftOut.add(describe(recorded, "the cluster's upgrade from release 4 is not finished"));
      } else if (indexes.size() >= IndexDefinitions.INDEXES_MAX) {
        leftOut.add(describe(recorded, "the keyspace has no room for another index"));
      } else {
        indexes.add(recorded);
      }
    }
    if (Manifests.lostIndexes(source)) {
      leftOut.add("the backup's indexes, because the kv that made it was too old to record them");
    }
    return new IndexPlan(List.copyOf(indexes), List.copyOf(leftOut));
  }

  private static List<IndexDefinition> liveIndexes(String name, GetClusterResponse cluster) {
    return cluster.getKeyspacesList().stream()
        .filter(keyspace -> keyspace.getName().equals(name))
        .flatMap(keyspace -> keyspace.getIndexes().getIndexesList().stream())
        .toList();
  }

  private static String describe(IndexDefinition index, String reason) {
    return "index %s, because %s".formatted(IndexText.definition(index), reason);
  }
}
