package io.capstan.sim.strong.model;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The checker of strict serializability. It executes each call on a sequential model at its commit
 * point, and keeps every state, so it needs no search for an order.
 */
public final class History {
  private final Verdict verdict;
  private final Expiries expiries;
  private final List<State> states = new ArrayList<>(List.of(new State(Map.of(), 0)));
  private final Map<String, Call> calls = new HashMap<>();

  private final Map<Key, List<Mutation>> mutations = new HashMap<>();

  private record State(Map<Key, Cell> rows, long sinceNanos) {}

  /** Creates an empty history of a cluster whose clocks differ by at most {@code skew}. */
  public History(Verdict verdict, Duration skew) {
    this.verdict = verdict;
    this.expiries = new Expiries(verdict, skew);
  }

  public Call begin(String client) {
    Call call = new Call(client + "-" + calls.size(), verdict.nowNanos(), position());
    calls.put(call.id(), call);
    return call;
  }

  Call call(String id) {
    return requireNonNull(calls.get(id), id);
  }

  /** Returns the number of commits so far. */
  public int position() {
    return states.size() - 1;
  }

  /** Applies the only commit of a call. */
  void commit(Call call, List<Action> actions) {
    verdict.require(call.committed() == null, () -> "applied twice: " + call);
    verdict.require(!call.isRefused(), () -> "applied after it was refused: " + call);
    apply(call, actions);
    call.markCommitted(actions, position());
  }

  void apply(Call call, List<? extends Action> actions) {
    long now = verdict.nowNanos();
    Execution execution = at(position(), call);
    execution
        .run(actions)
        .ifPresent(wrong ->
            verdict.violated(
                "committed although %s did not hold: %s; %s"
                    .formatted(wrong, call, describe(List.of(wrong), position(), position()))));
    execution.live.forEach(cell -> expiries.wasLive(cell, now, call));
    execution.expired.forEach(cell -> expiries.hadExpired(cell, now, call));
    Map<Key, Cell> before = states.get(position()).rows();
    states.add(new State(execution.rows(), now));
    for (Action action : actions) {
      if (action.writes()) {
        Key key = action.key();
        mutations(key)
            .add(
                new Mutation(
                    call, action, before.get(key), execution.rows().get(key), position(), now));
      }
    }
    verdict.trace(() -> "commit #" + position() + " " + call.id() + " " + actions);
  }

  /** Returns a key's writes in commit order. The list grows. No call writes a key twice. */
  List<Mutation> mutations(Key key) {
    return mutations.computeIfAbsent(key, unused -> new ArrayList<>());
  }

  /** Returns true if a touch has changed the expiry of a value. */
  public boolean wasTouched(Key key, String value) {
    return mutations(key).stream()
        .filter(write -> write.action() instanceof Action.Touch)
        .map(Mutation::after)
        .anyMatch(cell -> cell != null && cell.value.equals(value));
  }

  /** Checks a reported success, and the values that the response says the call has left. */
  public void acknowledged(Call call, List<Action.Read> results) {
    verdict.require(
        call.actions().equals(call.committed()), () -> "acknowledged but not applied: " + call);
    verdict.require(
        holdsAt(call.committedAt(), call, results),
        () ->
            "wrong result %s: %s; %s"
                .formatted(
                    results, call, describe(results, call.committedAt(), call.committedAt())));
  }

  /** Checks a report that a call has had no effect and never will. */
  public void refused(Call call) {
    call.markRefused();
    verdict.require(call.committed() == null, () -> "refused but applied: " + call);
  }

  /** Checks that the actions fit one state between the start of the call and now. */
  public void observed(Call call, List<? extends Action> actions) {
    observed(call, actions, position(), verdict.nowNanos());
  }

  /** Checks that the actions fit one state between the start of the call and an earlier return. */
  public void observed(Call call, List<? extends Action> actions, int endedAt, long endedNanos) {
    List<Cell> live = null;
    List<Cell> expired = null;
    long earliest = 0;
    long latest = 0;
    for (int position = call.beganAt; position <= endedAt; position++) {
      Execution execution = at(position, call);
      if (execution.run(actions).isPresent()) {
        continue;
      }
      if (live == null || expired == null) {
        live = execution.live;
        expired = execution.expired;
        earliest = Math.max(call.beganNanos, states.get(position).sinceNanos());
      }
      // Only what all fitting states require is certain.
      live.retainAll(execution.live);
      expired.retainAll(execution.expired);
      latest = position == endedAt ? endedNanos : states.get(position + 1).sinceNanos();
    }
    if (live == null || expired == null) {
      verdict.violated(
          "no state during %s fits %s; %s"
              .formatted(call.id(), actions, describe(actions, call.beganAt, endedAt)));
      return;
    }
    for (Cell cell : live) {
      expiries.wasLive(cell, earliest, call);
    }
    for (Cell cell : expired) {
      expiries.hadExpired(cell, latest, call);
    }
  }

  /**
   * Checks that a read fits a state at or after a position, and returns the first such position.
   */
  public int observedSince(int floor, Call call, Action read) {
    List<Action> actions = List.of(read);
    for (int position = floor; position <= position(); position++) {
      if (holdsAt(position, call, actions)) {
        return position;
      }
    }
    boolean isStale = IntStream.range(0, floor).anyMatch(old -> holdsAt(old, call, actions));
    verdict.violated(
        "%s: %s %s; %s"
            .formatted(
                isStale ? "a session read backward" : "a read returned an uncommitted value",
                call.id(),
                read,
                describe(actions, floor, position())));
    return floor;
  }

  /** Checks that a read is no staler than its level allows, or than its receipt claims. */
  public void observedWithin(Duration bound, Duration claimed, Call call, Action read) {
    int position = positionWithin(bound, call, read);
    verdict.require(
        position >= 0,
        () ->
            "a read was staler than its bound of %d ms: %s %s"
                .formatted(bound.toMillis(), call.id(), read));
    verdict.require(
        positionWithin(claimed, call, read) >= 0,
        () ->
            "a read was staler than the %d ms in its receipt: %s %s"
                .formatted(claimed.toMillis(), call.id(), read));
    verdict.count(Count.STALE_BOUNDED_READS, position < call.beganAt ? 1 : 0);
  }

  /** Returns the latest state that fits a read, or -1 if that ended too long before its call. */
  private int positionWithin(Duration bound, Call call, Action read) {
    long since = call.beganNanos - bound.toNanos();
    int position = position();
    while (!holdsAt(position, call, List.of(read)) || showsExpired(position, read, since)) {
      if (position == 0 || states.get(position).sinceNanos() < since) {
        return -1;
      }
      position--;
    }
    return position;
  }

  private boolean showsExpired(int position, Action read, long nanos) {
    Cell cell = states.get(position).rows().get(read.key());
    return read instanceof Action.Read row
        && row.value() != null
        && cell != null
        && cell.expires()
        && expiries.isOverdue(cell, nanos);
  }

  /** Returns how many values must have expired, if a call's actions fit the latest state. */
  public int expiriesIn(Call call) {
    Execution execution = at(position(), call);
    return execution.run(call.actions()).isEmpty() ? execution.expired.size() : 0;
  }

  public Expiries expiries() {
    return expiries;
  }

  boolean holdsAt(int position, Call call, List<? extends Action> actions) {
    return at(position, call).run(actions).isEmpty();
  }

  private Execution at(int position, Call call) {
    return new Execution(states.get(position).rows(), call, verdict.nowNanos());
  }

  /** Lists the values of the actions' keys at the first position, and then their changes. */
  private String describe(List<? extends Action> actions, int first, int last) {
    StringBuilder text = new StringBuilder("the model has");
    List<Key> keys = actions.stream().map(Action::key).distinct().toList();
    for (int position = first; position <= last; position++) {
      for (Key key : keys) {
        Cell cell = states.get(position).rows().get(key);
        if (position == first || !Objects.equals(cell, states.get(position - 1).rows().get(key))) {
          text.append(" #%d %s=%s".formatted(position, key, cell));
        }
      }
    }
    return text.toString();
  }
}
