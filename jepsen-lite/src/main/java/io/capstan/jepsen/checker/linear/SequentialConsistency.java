package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The sequential consistency checker, which looks for a total order of all operations on all keys
 * that respects each process's program order (Lamport 1979). An indeterminate operation may appear
 * anywhere in the order, or not at all.
 *
 * <p>A history is valid if every key is linearizable, and invalid if any single key has no such
 * order. Otherwise all keys must be searched together, which often ends as UNKNOWN. The depth-first
 * search prefers completion order, because a valid order is most likely close to it. As in {@link
 * Search}, read-only operations are taken as early as possible.
 */
public final class SequentialConsistency {
  private SequentialConsistency() {}

  /**
   * Checks a history.
   *
   * @throws io.capstan.jepsen.history.MalformedHistoryException if the history is malformed or has
   *     an operation unknown to the spec
   */
  public static <T> Verdict check(History history, Spec<T> spec, Bounds bounds) {
    return check(history, spec, Linearizability.check(history, spec, bounds), bounds);
  }

  /** Checks a history, reusing the linearizability results of all its keys. */
  public static <T> Verdict check(
      History history, Spec<T> spec, List<KeyFinding> findings, Bounds bounds) {
    Map<String, List<Call<T>>> calls = Linearizability.callsByKey(history, spec);
    boolean oneKeyEach =
        history.operations().stream()
            .filter(one -> one.end().type() != Event.Type.FAIL)
            .allMatch(one -> spec.steps(one).size() < 2);
    if (oneKeyEach && Linearizability.overall(findings).isValid()) {
      return new Verdict(Verdict.Kind.VALID, "every key is linearizable");
    }
    long endNanos = bounds.analysisEndNanos();
    for (String key : calls.keySet()) {
      Verdict alone = searchOrder(history, spec, Map.of(key, calls.get(key)), bounds, endNanos);
      if (alone.kind() == Verdict.Kind.INVALID) {
        return new Verdict(Verdict.Kind.INVALID, "key " + key + ": " + alone.reason());
      }
    }
    return searchOrder(history, spec, calls, bounds, endNanos);
  }

  /** Searches for an order of the operations on the given keys. */
  private static <T> Verdict searchOrder(
      History history,
      Spec<T> spec,
      Map<String, List<Call<T>>> calls,
      Bounds bounds,
      long endNanos) {
    Keys<T> keys = new Keys<>(calls, spec);
    List<List<Move>> lines = new ArrayList<>(keys.lines(history, spec));
    return new Walk(keys.transitions, lines, new Budget(bounds, endNanos)).run();
  }

  /**
   * An operation in numeric form.
   *
   * @param keys the keys that the operation accesses
   * @param steps the step on each of those keys
   */
  private record Move(List<Integer> keys, List<Integer> steps, boolean observes, int finish) {
    boolean required() {
      return finish != Operation.NEVER;
    }
  }

  /** The numbering of the keys and of the steps on each key. */
  private static final class Keys<T> {
    private final Map<String, Integer> numbers = new TreeMap<>();
    private final List<Transitions<?, T>> transitions = new ArrayList<>();

    Keys(Map<String, List<Call<T>>> calls, Spec<T> spec) {
      calls.forEach((key, onKey) -> {
        numbers.put(key, transitions.size());
        transitions.add(new Transitions<>(spec.model(onKey.stream().map(Call::step).toList())));
      });
    }

    /** Returns each process's moves in order, plus one list per indeterminate operation. */
    Collection<List<Move>> lines(History history, Spec<T> spec) {
      Map<Integer, List<Move>> lines = new TreeMap<>();
      for (Operation operation : history.operations()) {
        boolean failed = operation.end().type() == Event.Type.FAIL;
        Map<String, T> steps = new TreeMap<>(failed ? Map.of() : spec.steps(operation));
        steps.keySet().retainAll(numbers.keySet());
        if (!steps.isEmpty()) {
          int line = operation.unknown() ? ~operation.start() : operation.invoke().process();
          lines.computeIfAbsent(line, added -> new ArrayList<>()).add(move(operation, steps));
        }
      }
      return lines.values();
    }

    private Move move(Operation operation, Map<String, T> steps) {
      List<Integer> keys = new ArrayList<>();
      List<Integer> numbered = new ArrayList<>();
      boolean observes = true;
      for (Map.Entry<String, T> step : steps.entrySet()) {
        int key = numbers.getOrDefault(step.getKey(), -1);
        int number = transitions.get(key).internStep(step.getValue());
        observes &= transitions.get(key).observes(number);
        keys.add(key);
        numbered.add(number);
      }
      return new Move(keys, numbered, observes, operation.finish());
    }
  }

  /** A search node: each process's progress and each key's state. The arrays never change. */
  private static final class Node {
    private final int[] next;
    private final int[] states;

    Node(int[] next, int[] states) {
      this.next = next;
      this.states = states;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Node node
          && Arrays.equals(next, node.next)
          && Arrays.equals(states, node.states);
    }

    @Override
    public int hashCode() {
      return 31 * Arrays.hashCode(next) + Arrays.hashCode(states);
    }
  }

  private static final class Walk {
    private final List<? extends Transitions<?, ?>> transitions;
    private final List<List<Move>> lines;
    private final Budget budget;
    private final Deque<Node> toVisit = new ArrayDeque<>();
    private final Set<Node> visited = new HashSet<>();

    Walk(List<? extends Transitions<?, ?>> transitions, List<List<Move>> lines, Budget budget) {
      this.transitions = transitions;
      this.lines = lines;
      this.budget = budget;
    }

    Verdict run() {
      long words = ((long) lines.size() + transitions.size()) / 2 + 8;
      toVisit.push(observed(new int[lines.size()], new int[transitions.size()]));
      while (!toVisit.isEmpty()) {
        Node node = toVisit.pop();
        if (isEnd(node)) {
          return new Verdict(Verdict.Kind.VALID, "all operations have a valid sequential order");
        }
        if (!budget.step() || !budget.allowsWords(words * (visited.size() + toVisit.size()))) {
          return new Verdict(Verdict.Kind.UNKNOWN, "gave up: " + budget.exceededLimit());
        }
        if (visited.add(node)) {
          pushSuccessors(node);
        }
      }
      return new Verdict(
          Verdict.Kind.INVALID, "no order of all operations respects the order of every process");
    }

    private boolean isEnd(Node node) {
      for (int line = 0; line < lines.size(); line++) {
        int next = node.next[line];
        if (next < lines.get(line).size() && lines.get(line).get(next).required()) {
          return false;
        }
      }
      return true;
    }

    /** Pushes the successors of a node so that the move that completed first is visited first. */
    private void pushSuccessors(Node node) {
      List<Integer> order = new ArrayList<>();
      for (int line = 0; line < lines.size(); line++) {
        if (node.next[line] < lines.get(line).size()) {
          order.add(line);
        }
      }
      order.sort((a, b) -> Integer.compare(head(node, b).finish(), head(node, a).finish()));
      for (int line : order) {
        int[] states = after(head(node, line), node.states);
        boolean useless = !head(node, line).required() && Arrays.equals(states, node.states);
        if (states.length > 0 && !useless) {
          int[] next = node.next.clone();
          next[line]++;
          toVisit.push(observed(next, states));
        }
      }
    }

    private Move head(Node node, int line) {
      return lines.get(line).get(node.next[line]);
    }

    /** Advances past all eligible read-only moves, modifying {@code next} in place. */
    private Node observed(int[] next, int[] states) {
      for (int line = 0; line < lines.size(); line++) {
        List<Move> moves = lines.get(line);
        while (next[line] < moves.size()
            && moves.get(next[line]).observes()
            && after(moves.get(next[line]), states).length > 0) {
          next[line]++;
        }
      }
      return new Node(next, states);
    }

    /** Returns the states after a move, or an empty array if the model of any key rejects it. */
    private int[] after(Move move, int[] states) {
      int[] after = states.clone();
      for (int i = 0; i < move.keys().size(); i++) {
        int key = move.keys().get(i);
        after[key] = transitions.get(key).next(after[key], move.steps().get(i));
        if (after[key] == Transitions.REFUSED) {
          return new int[0];
        }
      }
      return after;
    }
  }
}
