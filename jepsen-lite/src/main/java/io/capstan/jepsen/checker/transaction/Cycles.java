package io.capstan.jepsen.checker.transaction;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The search for short dependency cycles of each class. A cyclic graph always yields at least one
 * cycle; the work limit affects only its length and which further classes are found. Not
 * thread-safe.
 */
final class Cycles {
  /** The number of visited edges after which no further search for one class is started. */
  private static final int WORK_MAX = 3_000_000;

  /** A class of cycles, defined by one required edge and the strongest kind among the others. */
  private enum Phenomenon {
    G0("G0", "a cycle of writes", Edge.Kind.WW, Edge.Kind.WW),
    G1C("G1c", "circular information flow", Edge.Kind.WR, Edge.Kind.WR),
    G_SINGLE("G-single", "a cycle with one anti-dependency", Edge.Kind.RW, Edge.Kind.WR),
    G2("G2", "a cycle with several anti-dependencies", Edge.Kind.RW, Edge.Kind.RW);

    final String label;
    final String meaning;
    final Edge.Kind required;
    final Edge.Kind others;

    Phenomenon(String label, String meaning, Edge.Kind required, Edge.Kind others) {
      this.label = label;
      this.meaning = meaning;
      this.required = required;
      this.others = others;
    }

    static Phenomenon of(List<Edge> cycle) {
      long antiDependencies = cycle.stream().filter(edge -> edge.kind() == Edge.Kind.RW).count();
      if (antiDependencies > 0) {
        return antiDependencies == 1 ? G_SINGLE : G2;
      }
      return cycle.stream().anyMatch(edge -> edge.kind() == Edge.Kind.WR) ? G1C : G0;
    }
  }

  /** A path, whose length does not count links. */
  private record Path(@Nullable Path before, Edge last, int length) {}

  private final DependencyGraph graph;
  private final Anomalies anomalies;

  /** The number of the latest search that reached each node. */
  private final int[] reachedBy;

  private int searches;
  private long work;

  Cycles(DependencyGraph graph, Anomalies anomalies) {
    this.graph = graph;
    this.anomalies = anomalies;
    this.reachedBy = new int[graph.size()];
  }

  /** Reports one cycle per class, preferring those that do not depend on real time. */
  void find() {
    Components all = new Components(graph, edge -> true);
    if (graph.edges().noneMatch(all::isOnCycle)) {
      return;
    }
    for (boolean timed : List.of(false, true)) {
      for (Phenomenon phenomenon : Phenomenon.values()) {
        if (!anomalies.has(phenomenon.label)) {
          shortest(phenomenon, timed).map(this::dependencies).ifPresent(this::report);
        }
      }
    }
  }

  private Optional<Path> shortest(Phenomenon phenomenon, boolean timed) {
    Components components =
        new Components(
            graph, edge -> (timed || !edge.timed()) && isAtMost(edge, phenomenon.required));
    Iterator<Edge> candidates =
        graph
            .edges()
            .filter(edge -> edge.kind() == phenomenon.required && components.isOnCycle(edge))
            .sorted(Comparator.comparingInt(this::distance))
            .iterator();
    Path best = null;
    int length = Integer.MAX_VALUE;
    work = 0;
    while (candidates.hasNext() && work < WORK_MAX && length > 2) {
      Path cycle =
          close(
              candidates.next(),
              edge -> components.isOnCycle(edge) && isAtMost(edge, phenomenon.others),
              length - 1);
      if (cycle != null) {
        best = cycle;
        length = cycle.length;
      }
    }
    return Optional.ofNullable(best);
  }

  private static boolean isAtMost(Edge edge, Edge.Kind strongest) {
    return switch (edge.kind()) {
      case WW, REALTIME, LINK -> true;
      case WR -> strongest != Edge.Kind.WW;
      case RW -> strongest == Edge.Kind.RW;
    };
  }

  /**
   * Returns how far an edge points forward in the history. Backward edges are the likely culprits.
   */
  private int distance(Edge edge) {
    return (graph.isJunction(edge.to()) ? graph.from(edge.to()).get(0) : edge).to() - edge.from();
  }

  /** Returns the shortest cycle that starts with the edge, by 0-1 breadth-first search. */
  private @Nullable Path close(Edge first, Predicate<Edge> allowed, int lengthMax) {
    searches++;
    Deque<Path> queue = new ArrayDeque<>(List.of(new Path(null, first, 1)));
    while (!queue.isEmpty()) {
      Path path = queue.remove();
      int node = path.last.to();
      if (node == first.from()) {
        return path;
      } else if (reachedBy[node] != searches) {
        reachedBy[node] = searches;
        for (Edge edge : graph.from(node)) {
          work++;
          if (edge.kind() == Edge.Kind.LINK && allowed.test(edge)) {
            queue.addFirst(new Path(path, edge, path.length));
          } else if (path.length < lengthMax && allowed.test(edge)) {
            queue.addLast(new Path(path, edge, path.length + 1));
          }
        }
      }
    }
    return null;
  }

  /** Returns the edges between the transactions of a cycle, starting at the earliest. */
  private List<Edge> dependencies(Path cycle) {
    Deque<Edge> edges = new ArrayDeque<>();
    for (Path path = cycle; path != null; path = path.before) {
      edges.push(graph.isJunction(path.last.to()) ? path.last.through(edges.pop()) : path.last);
    }
    List<Edge> direct = new ArrayList<>(edges);
    direct.replaceAll(this::simplest);
    Collections.rotate(
        direct, -direct.indexOf(Collections.min(direct, Comparator.comparingInt(Edge::from))));
    return direct;
  }

  /** Chooses among parallel edges, so that one cycle is not reported under several names. */
  private Edge simplest(Edge edge) {
    return graph.from(edge.from()).stream()
        .filter(other -> other.to() == edge.to() && !other.timed() && other.kind() != Edge.Kind.RW)
        .min(Comparator.comparing(Edge::kind))
        .orElse(edge);
  }

  private void report(List<Edge> cycle) {
    Phenomenon phenomenon = Phenomenon.of(cycle);
    if (anomalies.has(phenomenon.label)) {
      return;
    }
    List<Txn> txns = cycle.stream().map(edge -> graph.txns().get(edge.from())).toList();
    anomalies.add(
        phenomenon.label + (cycle.stream().anyMatch(Edge::timed) ? "-realtime" : ""),
        txns,
        "%s, in which each of %d transactions must precede the next"
            .formatted(phenomenon.meaning, txns.size()),
        cycle.stream().map(edge -> edge.explain(graph.txns())).toList());
  }
}
