package io.capstan.jepsen.checker.transaction;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Predicate;

/** The strongly connected components of a subgraph (Tarjan 1972), computed without recursion. */
final class Components {
  private final DependencyGraph graph;
  private final Predicate<Edge> included;
  private final int[] index;
  private final int[] lowLink;
  private final int[] nextEdge;
  private final int[] component;
  private final Deque<Integer> path = new ArrayDeque<>();
  private final Deque<Integer> unassigned = new ArrayDeque<>();
  private int visited;

  Components(DependencyGraph graph, Predicate<Edge> included) {
    this.graph = graph;
    this.included = included;
    index = new int[graph.size()];
    lowLink = new int[graph.size()];
    nextEdge = new int[graph.size()];
    component = new int[graph.size()];
    for (int root = 0; root < graph.size(); root++) {
      if (index[root] == 0) {
        enter(root);
      }
      while (!path.isEmpty()) {
        step(path.element());
      }
    }
  }

  boolean isOnCycle(Edge edge) {
    return component[edge.from()] == component[edge.to()] && included.test(edge);
  }

  private void enter(int node) {
    index[node] = ++visited;
    lowLink[node] = visited;
    path.push(node);
    unassigned.push(node);
  }

  private void step(int node) {
    if (nextEdge[node] == graph.from(node).size()) {
      path.pop();
      while (lowLink[node] == index[node] && component[node] == 0) {
        component[unassigned.pop()] = index[node];
      }
      return;
    }
    Edge edge = graph.from(node).get(nextEdge[node]);
    if (included.test(edge) && component[edge.to()] == 0) {
      if (index[edge.to()] == 0) {
        enter(edge.to()); // The edge is examined again after this visit.
        return;
      }
      lowLink[node] = Math.min(lowLink[node], lowLink[edge.to()]);
    }
    nextEdge[node]++;
  }
}
