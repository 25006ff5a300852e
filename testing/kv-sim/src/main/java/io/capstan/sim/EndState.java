package io.capstan.sim;

import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins;
import io.capstan.server.eventual.index.IndexCheck;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.RowCodec;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/** The final state of the nodes' disks after all faults have been healed. */
final class EndState {
  private final Plan plan;
  private final Formation formation;
  private final SimulatedMetadata metadata;
  private final Collection<SimulatedNode> nodes;

  EndState(
      Plan plan, Formation formation, SimulatedMetadata metadata, Collection<SimulatedNode> nodes) {
    this.plan = plan;
    this.formation = formation;
    this.metadata = metadata;
    this.nodes = nodes;
  }

  /** Returns true if all replicas are identical and on their planned nodes. */
  boolean isSettled() {
    return nodes.stream().allMatch(node -> node.isReady() && node.hints().isEmpty())
        && nodes.stream().allMatch(this::hasExpectedIndexes)
        && !areMoving()
        && keys().allMatch(key -> leftBehind(key).isEmpty())
        && keys().allMatch(key -> rows(key).values().stream().distinct().count() == 1)
        && !(plan.purges() && hasDeletedRows());
  }

  /** Reports any violations in the final state to the judge. */
  void judge(Judge judge) {
    if (plan.purges() && hasDeletedRows()) {
      judge.violated("tombstones remain after all faults were healed");
    }
    for (SimulatedNode node : nodes) {
      if (!node.isReady()) {
        judge.violated(node.id() + " is not ready after all faults were healed");
      } else if (!node.hints().isEmpty()) {
        judge.violated(node.id() + " still has undelivered hints: " + node.hints());
      } else if (!hasExpectedIndexes(node)) {
        judge.violated(node.id() + " has unfinished indexes, or built them before the upgrade");
      }
      IndexCheck.mismatch(node.disk()).ifPresent(why -> judge.violated(node.id() + ": " + why));
    }
    if (areMoving()) {
      judge.violated(
          "slices have not reached their planned replicas: " + placed().metadata().getSlicesList());
    }
    keys()
        .forEach(key -> {
          if (!leftBehind(key).isEmpty()) {
            judge.violated(
                "key %d is still at %s, which no longer holds its slice"
                    .formatted(key, leftBehind(key)));
          }
          judge.atEnd(key, rows(key));
        });
  }

  private boolean hasExpectedIndexes(SimulatedNode node) {
    return IndexCheck.isComplete(node.disk()) == plan.isUpgraded();
  }

  private IntStream keys() {
    return IntStream.range(0, plan.keys());
  }

  private boolean areMoving() {
    return placed().slicesAreMoving();
  }

  private ClusterState placed() {
    return metadata.state();
  }

  private boolean hasDeletedRows() {
    return keys()
        .mapToObj(this::rows)
        .flatMap(rows -> rows.values().stream().flatMap(Optional::stream))
        .anyMatch(row -> LastWriteWins.removableFromMillis(row) != Long.MAX_VALUE);
  }

  /** Returns the key's row on each node that holds its slice. */
  private Map<String, Optional<Row>> rows(int key) {
    byte[] diskKey = formation.diskKeys().get(key);
    Map<String, Optional<Row>> rows = new LinkedHashMap<>();
    for (SimulatedNode node : nodes) {
      if (holds(node, key)) {
        rows.put(
            node.id(),
            Optional.ofNullable(node.disk().get(diskKey))
                .map(value -> RowCodec.decode(diskKey, value)));
      }
    }
    return rows;
  }

  /** Returns the nodes that have a row for the key but do not hold its slice. */
  private List<String> leftBehind(int key) {
    return nodes.stream()
        .filter(node -> !holds(node, key) && node.disk().get(formation.diskKeys().get(key)) != null)
        .map(SimulatedNode::id)
        .toList();
  }

  private boolean holds(SimulatedNode node, int key) {
    return placed().holdersOfSlice(formation.slice(key)).include(node.id());
  }
}
