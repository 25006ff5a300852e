package io.capstan.sim.strong.model;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The sequential execution of actions on a copy of one state. */
final class Execution {
  /** The values with a TTL that the actions require to be live, and to have expired. */
  final List<Cell> live = new ArrayList<>();

  final List<Cell> expired = new ArrayList<>();

  private final Call call;
  private final long nowNanos;
  private Map<Key, Cell> rows;
  private boolean copied;

  Execution(Map<Key, Cell> rows, Call call, long nowNanos) {
    this.rows = rows;
    this.call = call;
    this.nowNanos = nowNanos;
  }

  Map<Key, Cell> rows() {
    return rows;
  }

  /** Runs the actions, and returns the first one that contradicts the state. */
  Optional<Action> run(List<? extends Action> actions) {
    for (Action action : actions) {
      if (!run(action, rows.get(action.key()))) {
        return Optional.of(action);
      }
    }
    return Optional.empty();
  }

  private boolean run(Action action, @Nullable Cell cell) {
    if (action instanceof Action.Read read) {
      return has(cell, read.value());
    }
    if (action instanceof Action.Match match) {
      return (cell != null && match.span().contains(match.key(), cell.value))
          ? has(cell, match.isFound() ? cell.value : null)
          : !match.isFound();
    }
    if (action instanceof Action.Mismatch mismatch) {
      return differs(cell, mismatch.value());
    }
    if (action instanceof Action.Write write) {
      set(write.key(), write.value(), write.ttlMillis());
      return true;
    }
    if (action instanceof Action.Touch touch) {
      set(touch.key(), cell == null ? null : cell.value, touch.ttlMillis());
      return differs(cell, null);
    }
    long number = cell == null ? 0 : Long.parseLong(cell.value);
    if (action instanceof Action.Add add) {
      set(add.key(), Long.toString(number + add.delta()), 0);
      return add.allows(number);
    }
    return !((Action.OutOfBounds) action).refused().allows(number);
  }

  private boolean has(@Nullable Cell cell, @Nullable String value) {
    if (cell == null) {
      return value == null;
    }
    if (cell.expires()) {
      (value == null ? expired : live).add(cell);
    }
    return value == null ? cell.expires() : cell.value.equals(value);
  }

  private boolean differs(@Nullable Cell cell, @Nullable String value) {
    if (value == null) {
      return cell != null && has(cell, cell.value);
    }
    return cell == null || !cell.value.equals(value) || has(cell, null);
  }

  private void set(Key key, @Nullable String value, long ttlMillis) {
    if (!copied) {
      rows = new HashMap<>(rows);
      copied = true;
    }
    if (value == null) {
      rows.remove(key);
    } else {
      rows.put(key, new Cell(value, call, ttlMillis, nowNanos));
    }
  }
}
