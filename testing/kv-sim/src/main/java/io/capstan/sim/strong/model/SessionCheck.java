package io.capstan.sim.strong.model;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * The checker of one session's guarantees. Its floors are positions in the commit order. Order
 * across keys is promised within a shard, so it is checked within slices, which no split divides.
 */
public final class SessionCheck {
  private final History history;
  private final Verdict verdict;
  private final Map<Key, Integer> keyFloors = new HashMap<>();
  private final Map<Integer, Integer> sliceFloors = new HashMap<>();

  public SessionCheck(History history, Verdict verdict) {
    this.history = history;
    this.verdict = verdict;
  }

  public void wrote(Call call) {
    for (Key key : call.writtenKeys()) {
      keyFloors.merge(key, call.committedAt(), Math::max);
      if (call.actions().stream().map(Action::key).allMatch(key::equals)) {
        sliceFloors.merge(key.slice(), call.committedAt(), Math::max);
      }
    }
  }

  /** Checks the rows of one read at level SESSION or STRONG. */
  public void read(Call call, List<? extends Action> reads) {
    for (Action read : reads) {
      Key key = read.key();
      int floor =
          Math.max(keyFloors.getOrDefault(key, 0), sliceFloors.getOrDefault(key.slice(), 0));
      keyFloors.put(key, history.observedSince(floor, call, read));
    }
  }

  /** Checks a get, whose row also orders later reads after the earlier writes of its slice. */
  public void get(Call call, Action.Read read) {
    read(call, List.of(read));
    sliceFloors.merge(read.key().slice(), history.observedSince(0, call, read), Math::max);
  }

  /** Checks that consecutive reads, once they show a write of unknown outcome, show all of it. */
  public void readInDoubt(Call write, List<Action.Read> reads) {
    boolean seen = false;
    for (Action.Read read : reads) {
      verdict.require(
          !seen
              || IntStream.rangeClosed(write.committedAt(), history.position())
                  .anyMatch(position -> history.holdsAt(position, write, List.of(read))),
          () -> "a session saw half of its own transaction: " + reads + " after " + write);
      seen |=
          read.value() != null
              && write.actions().stream()
                  .anyMatch(action ->
                      action instanceof Action.Write own
                          && Objects.equals(own.value(), read.value()));
    }
  }
}
