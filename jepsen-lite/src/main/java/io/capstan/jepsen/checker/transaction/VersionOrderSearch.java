package io.capstan.jepsen.checker.transaction;

import io.capstan.jepsen.checker.linear.Budget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An exact search for a serial order of register transactions whose dependency graph is acyclic.
 * The problem is NP-complete (Papadimitriou 1979), but the order of completions is a good first
 * guess.
 *
 * <p>The search extends a prefix of the order. A node waits for its predecessors in the graph, and
 * a writer also waits for the readers of the versions that it would overwrite. When nodes deadlock,
 * the search learns a nogood and backjumps to the latest placement that caused the deadlock. A
 * deadlock without such a cause proves that there is no order. Not thread-safe.
 */
final class VersionOrderSearch {
  private static final int WITNESSES_MAX = 10;

  /** The approximate size of one node in a nogood, in 8-byte words. */
  private static final int WORDS_PER_NODE = 2;

  /** No valid prefix contains all of {@code placed} and none of {@code missing}. */
  private record Nogood(List<Integer> placed, List<Integer> missing, List<Integer> witnesses) {}

  /**
   * While all {@code causes} are placed, the node cannot be placed before one of {@code awaited}.
   */
  private record Wait(
      int node,
      List<Integer> causes,
      List<Integer> awaited,
      List<Integer> witnesses,
      boolean inGraph) {}

  private final class Node {
    final Awaited predecessors = new Awaited();
    final List<Version> versions = new ArrayList<>();
    final List<Nogood> nogoods = new ArrayList<>();
    int rank;
    boolean placed;
  }

  /** A list of nodes that remembers, until the next backjump, how many leading ones are placed. */
  private final class Awaited {
    final List<Integer> members = new ArrayList<>();
    private int placedCount;
    private int countedAt;

    /** Returns the first member other than {@code except} that is not placed, or -1. */
    int firstMissing(int except) {
      placedCount = countedAt == backjumps ? placedCount : 0;
      countedAt = backjumps;
      for (int i = placedCount; i < members.size(); i++) {
        int member = members.get(i);
        if (nodes[member].placed) {
          placedCount += i == placedCount ? 1 : 0;
        } else if (member != except) {
          return member;
        }
      }
      return -1;
    }
  }

  private record Version(String key, int writer, int knownAt, Awaited readers) {}

  private final DependencyGraph graph;
  private final Budget budget;
  private final Node[] nodes;
  private final List<Integer> guess = new ArrayList<>();
  private final Deque<Integer> prefix = new ArrayDeque<>();
  private final Map<String, Deque<Version>> written = new HashMap<>();

  /** Nodes that each wait only for the one above, so that a long chain is walked once. */
  private final Deque<Integer> chain = new ArrayDeque<>();

  private int backjumps;
  private int nextRank;
  private long learnedWords;

  VersionOrderSearch(
      DependencyGraph graph, List<RegisterDependencies.Version> versions, Budget budget) {
    this.graph = graph;
    this.budget = budget;
    this.nodes = Stream.generate(Node::new).limit(graph.size()).toArray(Node[]::new);
    graph.edges().forEach(edge -> nodes[edge.to()].predecessors.members.add(edge.from()));
    for (RegisterDependencies.Version version : versions) {
      Awaited readers = new Awaited();
      version.readers().forEach(reader -> readers.members.add(reader.id()));
      int writer = version.write().txn().id();
      nodes[writer].versions.add(new Version(version.key(), writer, version.knownAt(), readers));
    }
  }

  /**
   * Returns transactions that contradict each other, or none if an order exists or the budget is
   * exhausted.
   */
  List<Txn> conflict() {
    sortTopologically();
    while (nextRank < guess.size()
        && budget.exceededLimit().isEmpty()
        && budget.allowsWords(learnedWords)) {
      if (nodes[guess.get(nextRank)].placed) {
        nextRank++;
        continue;
      }
      int target = chain.isEmpty() ? guess.get(nextRank) : chain.pop();
      List<Wait> deadlock = nodes[target].placed ? List.of() : advance(target);
      if (!deadlock.isEmpty()) {
        Nogood nogood = nogood(deadlock);
        if (nogood.placed.isEmpty()) {
          return nogood.witnesses.stream().sorted().map(graph.txns()::get).toList();
        }
        backjump(nogood);
      }
    }
    return List.of();
  }

  private void sortTopologically() {
    int[] waiting =
        Arrays.stream(nodes).mapToInt(node -> node.predecessors.members.size()).toArray();
    int[] due = IntStream.range(0, nodes.length).map(this::due).toArray();
    Queue<Integer> ready = new PriorityQueue<>(Comparator.comparingInt(node -> due[node]));
    IntStream.range(0, nodes.length).filter(node -> waiting[node] == 0).forEach(ready::add);
    while (!ready.isEmpty()) {
      int node = ready.remove();
      nodes[node].rank = guess.size();
      guess.add(node);
      for (Edge edge : graph.from(node)) {
        if (--waiting[edge.to()] == 0) {
          ready.add(edge.to());
        }
      }
    }
  }

  private int due(int node) {
    return graph.isJunction(node)
        ? -1
        : nodes[node].versions.stream()
            .mapToInt(Version::knownAt)
            .reduce(graph.txns().get(node).finish(), Math::min);
  }

  /**
   * Places the target or a node that it transitively waits for, or else returns a deadlock: the
   * first strongly connected component of the wait-for graph (Gabow 2000).
   */
  private List<Wait> advance(int target) {
    List<Wait> visited = new ArrayList<>();
    Map<Integer, Integer> indexes = new HashMap<>();
    Deque<Integer> roots = new ArrayDeque<>();
    // A negative entry marks the end of the visit whose index is its complement.
    Deque<Integer> pending = new ArrayDeque<>(List.of(target));
    while (budget.step()) {
      int node = pending.pop();
      Integer index = indexes.get(node);
      if (node < 0) {
        if (roots.element() == ~node) {
          return visited.subList(~node, visited.size());
        }
      } else if (index != null) {
        while (roots.element() > index) {
          roots.pop();
        }
      } else {
        Wait wait = waitOf(node);
        if (wait == null) {
          place(node);
          extendChain(visited, node);
          return List.of();
        }
        indexes.put(node, visited.size());
        roots.push(visited.size());
        pending.push(~visited.size());
        wait.awaited.forEach(pending::push);
        visited.add(wait);
      }
    }
    return List.of();
  }

  private void extendChain(List<Wait> visited, int placed) {
    int from = visited.size();
    int awaited = placed;
    while (from > 0 && visited.get(from - 1).awaited.equals(List.of(awaited))) {
      awaited = visited.get(--from).node;
    }
    visited.subList(from, visited.size()).forEach(wait -> chain.push(wait.node));
  }

  private @Nullable Wait waitOf(int node) {
    int predecessor = nodes[node].predecessors.firstMissing(node);
    if (predecessor >= 0) {
      return new Wait(node, List.of(), List.of(predecessor), List.of(node), true);
    }
    for (Nogood nogood : nodes[node].nogoods) {
      if (nogood.placed.stream().allMatch(other -> other == node || nodes[other].placed)
          && nogood.missing.stream().noneMatch(other -> nodes[other].placed)) {
        List<Integer> causes = nogood.placed.stream().filter(other -> other != node).toList();
        return new Wait(node, causes, nogood.missing, nogood.witnesses, false);
      }
    }
    return waitForReader(node);
  }

  private @Nullable Wait waitForReader(int node) {
    for (Version version : nodes[node].versions) {
      Version current = stack(version.key()).peek();
      if (current != null) {
        int reader = current.readers.firstMissing(node);
        if (reader >= 0) {
          List<Integer> witnesses = List.of(current.writer, node, reader);
          return new Wait(node, List.of(current.writer), List.of(reader), witnesses, false);
        }
      }
    }
    return null;
  }

  /** Omits the nodes that wait in the graph, which are missing whenever their predecessors are. */
  private Nogood nogood(List<Wait> deadlock) {
    return new Nogood(
        deadlock.stream().flatMap(wait -> wait.causes.stream()).distinct().toList(),
        deadlock.stream().filter(wait -> !wait.inGraph).map(Wait::node).toList(),
        deadlock.stream()
            .flatMap(wait -> wait.witnesses.stream())
            .filter(node -> !graph.isJunction(node))
            .distinct()
            .limit(WITNESSES_MAX)
            .toList());
  }

  private void place(int node) {
    nodes[node].placed = true;
    nodes[node].versions.forEach(version -> stack(version.key()).push(version));
    prefix.push(node);
  }

  private void backjump(Nogood nogood) {
    backjumps++;
    chain.clear();
    nogood.placed.forEach(node -> nodes[node].nogoods.add(nogood));
    learnedWords +=
        (long) WORDS_PER_NODE * (nogood.placed.size() + nogood.missing.size() + WITNESSES_MAX);
    int node;
    do {
      node = prefix.pop();
      nodes[node].placed = false;
      nodes[node].versions.forEach(version -> stack(version.key()).pop());
      nextRank = Math.min(nextRank, nodes[node].rank);
    } while (!nogood.placed.contains(node));
  }

  private Deque<Version> stack(String key) {
    return written.computeIfAbsent(key, added -> new ArrayDeque<>());
  }
}
