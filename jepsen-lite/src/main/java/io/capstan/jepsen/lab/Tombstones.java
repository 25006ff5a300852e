package io.capstan.jepsen.lab;

import io.capstan.jepsen.cluster.Await;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** The deleted EVENTUAL rows of a cluster, as the metrics of its nodes show them. */
record Tombstones(LabCluster cluster) {
  /** The least that a node takes: its longest request and twice the skew. */
  static final Map<String, String> PURGED_SOON =
      Map.of(
          "eventual-purge-after", "5s",
          "eventual-purge-start-delay", "5s",
          "timeout-request-max", "3s",
          "eventual-clock-skew-max", "1s",
          "eventual-compare-interval", "5s");

  private static final String DELETED = "capstan_eventual_deleted_rows";
  private static final String PURGED = "capstan_eventual_purged_rows_total";
  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(250);

  /** How many the nodes that run have, added up. */
  long left() {
    return cluster.total(DELETED);
  }

  /** How many the nodes that run have removed since their start, added up. */
  long purged() {
    return cluster.total(PURGED);
  }

  /** Whether every node runs, and has removed at least so many. */
  boolean arePurgedByAll(long rows) {
    return cluster.nodes().nodes().stream()
        .allMatch(node -> node.isAlive() && cluster.metric(node, PURGED) >= rows);
  }

  /**
   * Waits until every node shows so many, less those that it has removed already, and at least one.
   * False when the time is over first.
   */
  boolean awaitShown(long rows, Duration limit) {
    return await(limit, () -> areShown(rows));
  }

  private boolean areShown(long rows) {
    return cluster.nodes().nodes().stream()
        .allMatch(
            node -> {
              long shown = cluster.metric(node, DELETED);
              return shown > 0 && shown + cluster.metric(node, PURGED) >= rows;
            });
  }

  /** Waits until none is left; false when the time is over first. */
  boolean awaitGone(Duration limit) {
    return await(limit, () -> left() == 0);
  }

  private static boolean await(Duration limit, BooleanSupplier condition) {
    try {
      var unused = new Await(Ticker.system(), BETWEEN_LOOKS).until(() -> DELETED, limit, condition);
      return true;
    } catch (IllegalStateException late) {
      return false;
    }
  }
}
