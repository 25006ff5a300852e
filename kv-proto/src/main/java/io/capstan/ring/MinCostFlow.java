package io.capstan.ring;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;

/**
 * A minimum-cost flow with convex edge costs, computed by successive shortest paths. After each
 * {@link #send}, the flow is the cheapest one for the units sent so far. Not thread-safe.
 */
final class MinCostFlow {
  private final List<List<Edge>> edgesOfVertex = new ArrayList<>();

  /**
   * A directed edge whose first unit costs {@code cost}, and each further one {@code slope} more.
   */
  static final class Edge {
    private final int from;
    private final int to;
    private final int capacity;
    private final long cost;
    private final long slope;
    private int flow;

    private Edge(int from, int to, int capacity, long cost, long slope) {
      this.from = from;
      this.to = to;
      this.capacity = capacity;
      this.cost = cost;
      this.slope = slope;
    }

    boolean isUsed() {
      return flow > 0;
    }

    private int opposite(int vertex) {
      return vertex == from ? to : from;
    }

    private boolean isOpenFrom(int vertex) {
      return vertex == from ? flow < capacity : flow > 0;
    }

    private long costFrom(int vertex) {
      return vertex == from ? cost + slope * flow : -(cost + slope * (flow - 1));
    }
  }

  int addVertex() {
    edgesOfVertex.add(new ArrayList<>());
    return edgesOfVertex.size() - 1;
  }

  /** Adds an edge. All edges must be added before the first unit is sent. */
  Edge addEdge(int from, int to, int capacity, long cost, long slope) {
    Edge edge = new Edge(from, to, capacity, cost, slope);
    edgesOfVertex.get(from).add(edge);
    edgesOfVertex.get(to).add(edge);
    return edge;
  }

  /** Sends one unit to the sink, which must be reachable. Earlier units may be rerouted. */
  void send(int source, int sink) {
    Edge[] reachedBy = shortestPaths(source, sink);
    for (int vertex = sink; vertex != source; vertex = reachedBy[vertex].opposite(vertex)) {
      reachedBy[vertex].flow += vertex == reachedBy[vertex].to ? 1 : -1;
    }
  }

  /** Runs Bellman-Ford on the residual graph, and returns the last edge of each shortest path. */
  private Edge[] shortestPaths(int source, int sink) {
    Edge[] reachedBy = new Edge[edgesOfVertex.size()];
    boolean[] queued = new boolean[reachedBy.length];
    long[] distance = new long[reachedBy.length];
    Arrays.fill(distance, Long.MAX_VALUE);
    distance[source] = 0;
    Queue<Integer> queue = new ArrayDeque<>(List.of(source));
    while (!queue.isEmpty()) {
      int vertex = queue.remove();
      queued[vertex] = false;
      for (Edge edge : edgesOfVertex.get(vertex)) {
        int next = edge.opposite(vertex);
        if (edge.isOpenFrom(vertex) && distance[vertex] + edge.costFrom(vertex) < distance[next]) {
          distance[next] = distance[vertex] + edge.costFrom(vertex);
          reachedBy[next] = edge;
          if (next != sink && !queued[next]) {
            queued[next] = true;
            queue.add(next);
          }
        }
      }
    }
    return reachedBy;
  }
}
