package io.capstan.jepsen.checker.linear;

import io.capstan.jepsen.checker.model.Model;
import io.capstan.jepsen.checker.model.Spec;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.List;

/**
 * A depth-first search for a linearization of the calls on one key.
 *
 * <p>This is the algorithm of Wing and Gong: linearize any call that starts before the earliest
 * remaining completion and whose step the model allows, and backtrack if there is none. Following
 * Lowe, visited configurations are memoized ({@link Configurations}).
 *
 * <p>Four more rules prune the search without changing its result:
 *
 * <ul>
 *   <li>A read-only call is linearized as early as possible, without branching. If any valid order
 *       has it later, another has it now.
 *   <li>Among calls with the same step, only the one that completes first is tried, because they
 *       are interchangeable. Indeterminate calls come last.
 *   <li>An indeterminate call that would not change the state is skipped.
 *   <li>A configuration is skipped if it differs from a visited one only by having used more
 *       indeterminate calls, because it allows no additional continuation.
 * </ul>
 *
 * <p>Thread safety: not thread-safe. Each instance is used once.
 */
final class Search<S, T> {
  /** The number of operations before the blocked one to include in a counterexample. */
  private static final int SHOWN_BEFORE = 2;

  private final List<Call<T>> calls;
  private final Budget budget;
  private final Transitions<S, T> transitions;
  private final Timeline timeline;
  private final Placed placed;
  private final Choices choices;
  private final int[] stepOf;
  private int requiredLeft;

  /** The linearized calls, in order. */
  private final int[] taken;

  private int takenCount;

  // The configuration that got furthest in the history.
  private int furthest = -1;
  private int blockedCall = -1;
  private int blockedState;
  private List<Operation> beforeBlocked = List.of();

  private Search(List<Call<T>> calls, Model<S, T> model, Budget budget) {
    this.transitions = new Transitions<>(model);
    this.calls =
        calls.stream().filter(call -> call.required() || !model.observes(call.step())).toList();
    this.budget = budget;
    this.timeline = new Timeline(this.calls);
    this.stepOf =
        this.calls.stream().mapToInt(call -> transitions.internStep(call.step())).toArray();
    this.placed = new Placed(this.calls, budget);
    this.choices = new Choices(this.calls, transitions.stepCount());
    this.requiredLeft = (int) this.calls.stream().filter(Call::required).count();
    this.taken = new int[this.calls.size()];
  }

  /** Runs the search on calls that are sorted in invocation order. */
  static <T> Finding run(List<Call<T>> calls, Spec<T> spec, Budget budget) {
    return run(calls, spec.model(calls.stream().map(Call::step).toList()), budget);
  }

  static <S, T> Finding run(List<Call<T>> calls, Model<S, T> model, Budget budget) {
    return new Search<>(calls, model, budget).find();
  }

  private Finding find() {
    enter(Transitions.INITIAL, 0);
    while (requiredLeft > 0) {
      int call = choices.next();
      if (!budget.exceededLimit().isEmpty()) {
        return Finding.unknown("gave up: " + budget.exceededLimit());
      } else if (call >= 0 && budget.step() && budget.allowsWords(transitions.sizeInWords())) {
        int before = takenCount;
        int state = transitions.next(choices.state(), stepOf[call]);
        take(call);
        enter(state, before);
      } else if (call < 0 && !backtrack()) {
        return invalid();
      }
    }
    return Finding.valid();
  }

  /** Opens a search level in the state reached by the calls linearized so far. */
  private void enter(int state, int takenBefore) {
    int node = takeObservers(state);
    if (requiredLeft == 0) {
      return;
    }
    recordBlocked(timeline.call(node), state);
    choices.open(state, takenBefore);
    if (placed.isNew(state)) {
      collect(state);
    }
  }

  /** Linearizes all eligible read-only calls. Returns the node of the earliest completion left. */
  private int takeObservers(int state) {
    int node = timeline.first();
    while (requiredLeft > 0 && timeline.isInvocation(node)) {
      int call = timeline.call(node);
      node = timeline.after(node);
      if (transitions.observes(stepOf[call]) && transitions.peek(state, stepOf[call]) == state) {
        boolean own = !timeline.isInvocation(node) && timeline.call(node) == call;
        node = own ? timeline.after(node) : node;
        take(call);
      }
    }
    return node;
  }

  private void collect(int state) {
    for (int node = timeline.first(); timeline.isInvocation(node); node = timeline.after(node)) {
      int call = timeline.call(node);
      int step = stepOf[call];
      if (!transitions.observes(step)) {
        int after = transitions.peek(state, step);
        boolean useless = after == state && !calls.get(call).required();
        if (after != Transitions.REFUSED && !useless) {
          choices.offer(call, step);
        }
      }
    }
    choices.sort();
  }

  private void take(int call) {
    timeline.takeOut(call);
    placed.flip(call);
    taken[takenCount++] = call;
    requiredLeft -= calls.get(call).required() ? 1 : 0;
  }

  /** Backtracks one level. Returns false if no level remains. */
  private boolean backtrack() {
    int takenBefore = choices.close();
    while (takenCount > takenBefore) {
      int call = taken[--takenCount];
      timeline.putBack(call);
      placed.flip(call);
      requiredLeft += calls.get(call).required() ? 1 : 0;
    }
    return !choices.isEmpty();
  }

  private void recordBlocked(int call, int state) {
    if (calls.get(call).finish() > furthest) {
      furthest = calls.get(call).finish();
      blockedCall = call;
      blockedState = state;
      List<Operation> before = new ArrayList<>();
      for (int i = Math.max(0, takenCount - SHOWN_BEFORE); i < takenCount; i++) {
        before.add(calls.get(taken[i]).operation());
      }
      beforeBlocked = before;
    }
  }

  private Finding invalid() {
    Call<T> blocked = calls.get(blockedCall);
    List<Operation> conflict = new ArrayList<>(beforeBlocked);
    conflict.add(blocked.operation());
    for (Call<T> call : calls) {
      boolean overlaps = call.start() < blocked.finish() && call.finish() > blocked.start();
      if (overlaps && call.required() && !conflict.contains(call.operation())) {
        conflict.add(call.operation());
      }
    }
    String reason =
        "cannot linearize %s; the state at that point was %s"
            .formatted(blocked.operation(), transitions.describe(blockedState));
    return Finding.invalid(reason, conflict, furthest);
  }
}
