package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.store.ScalingChange;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.runtime.Ticker;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/**
 * The injection of a {@link ScalingFault}, which heals only if its change completes. Not
 * thread-safe.
 */
final class ScalingAction implements Action {
  private final Ticker ticker;
  private final ScalingFault fault;
  private final ScalingChange change;
  private final Function<String, Action> failureOf;
  private Optional<Action> failure = Optional.empty();
  private OptionalLong begun = OptionalLong.empty();
  private OptionalLong finished = OptionalLong.empty();

  /** Creates the action. {@code failureOf} returns the kill or partition of a given node. */
  ScalingAction(
      Ticker ticker, ScalingFault fault, ScalingChange change, Function<String, Action> failureOf) {
    this.ticker = ticker;
    this.fault = fault;
    this.change = change;
    this.failureOf = failureOf;
  }

  @Override
  public String what() {
    return failure.map(Action::what).orElse("the cluster");
  }

  @Override
  public List<Set<String>> sides() {
    return failure.map(Action::sides).orElse(List.of());
  }

  @Override
  public void inject() {
    begun = OptionalLong.of(ticker.nanos());
    try {
      change.begin();
      if (fault.hitsNode()) {
        failure = Optional.of(failureOf.apply(change.victim()));
        failure.get().inject();
      }
    } finally {
      change.resume();
    }
  }

  @Override
  public OptionalLong activeSince() {
    return failure.map(Action::activeSince).orElse(begun);
  }

  @Override
  public void end() {
    failure.ifPresent(Action::end);
    change.finish();
    finished = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return finished.isEmpty() ? finished : failure.map(Action::healedSince).orElse(finished);
  }

  @Override
  public String evidence() {
    return change.evidence() + failure.map(action -> "; " + action.evidence()).orElse("");
  }
}
