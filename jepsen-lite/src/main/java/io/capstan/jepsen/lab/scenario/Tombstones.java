package io.capstan.jepsen.lab.scenario;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.lab.LabCluster;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** The tombstones in a cluster's EVENTUAL keyspaces, as reported by the nodes' metrics. */
record Tombstones(LabCluster cluster) {
  /**
   * Settings for fast tombstone GC. The retention is the minimum that a node accepts: the maximum
   * request timeout plus twice the clock skew.
   */
  static final Map<String, String> PURGED_SOON =
      Map.of(
          "eventual-purge-after", "5s",
          "eventual-purge-start-delay", "5s",
          "timeout-request-max", "3s",
          "eventual-clock-skew-max", "1s",
          "eventual-compare-interval", "5s");

  private static final String DELETED = "capstan_eventual_deleted_rows";
  private static final String PURGED = "capstan_eventual_purged_rows_total";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

  /** Returns the total number of tombstones on the running nodes. */
  long remaining() {
    return cluster.total(DELETED);
  }

  /** Returns the number of tombstones that the running nodes have collected since they started. */
  long purged() {
    return cluster.total(PURGED);
  }

  /** Returns true if every node is running and has collected at least {@code rows} tombstones. */
  boolean arePurgedByAll(long rows) {
    return cluster.nodes().nodes().stream()
        .allMatch(node -> node.isAlive() && cluster.metric(node, PURGED) >= rows);
  }

  /**
   * Waits until every node reports at least one tombstone, and at least {@code rows} including
   * those already collected. Returns false on timeout.
   */
  boolean awaitShown(long rows, Duration limit) {
    return await(limit, () -> areShown(rows));
  }

  private boolean areShown(long rows) {
    return cluster.nodes().nodes().stream()
        .allMatch(node -> {
          long shown = cluster.metric(node, DELETED);
          return shown > 0 && shown + cluster.metric(node, PURGED) >= rows;
        });
  }

  /** Waits until no tombstones remain. Returns false on timeout. */
  boolean awaitGone(Duration limit) {
    return await(limit, () -> remaining() == 0);
  }

  private static boolean await(Duration limit, BooleanSupplier condition) {
    try {
      var unused = new Await(Ticker.system(), POLL_INTERVAL).until(() -> DELETED, limit, condition);
      return true;
    } catch (IllegalStateException late) {
      return false;
    }
  }
}
