package io.capstan.jepsen.report;

import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The operations of the clients at one node, packed into timeline rows so that they do not overlap.
 * With more than {@link #ROWS_MAX} concurrent operations, the excess overlaps in the last row.
 *
 * @param node the node id, or an empty string if unknown
 */
record TimelineRows(String node, List<List<Operation>> rows) {
  private static final int ROWS_MAX = 10;

  TimelineRows {
    rows = List.copyOf(rows);
  }

  /**
   * Groups operations by node and packs them into rows.
   *
   * @param nodes the nodes to list first; those without operations are omitted
   * @param operations the operations, sorted by start time
   */
  static List<TimelineRows> of(List<String> nodes, List<Operation> operations) {
    Map<String, List<Operation>> byNode = new LinkedHashMap<>();
    nodes.forEach(node -> byNode.put(node, new ArrayList<>()));
    for (Operation operation : operations) {
      byNode.computeIfAbsent(operation.invoke().node(), added -> new ArrayList<>()).add(operation);
    }
    List<TimelineRows> rows = new ArrayList<>();
    byNode.forEach((node, atNode) -> rows.add(new TimelineRows(node, packed(atNode))));
    return rows.stream().filter(one -> !one.rows().isEmpty()).toList();
  }

  private static List<List<Operation>> packed(List<Operation> operations) {
    List<List<Operation>> rows = new ArrayList<>();
    for (Operation operation : operations) {
      int free = 0;
      while (free < rows.size() && !isFree(rows.get(free), operation)) {
        free++;
      }
      if (free == rows.size() && free < ROWS_MAX) {
        rows.add(new ArrayList<>());
      }
      rows.get(Math.min(free, ROWS_MAX - 1)).add(operation);
    }
    return rows;
  }

  private static boolean isFree(List<Operation> row, Operation next) {
    return row.get(row.size() - 1).end().nanos() <= next.invoke().nanos();
  }
}
