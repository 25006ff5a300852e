package io.capstan.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A shrinker that removes steps from a failing plan as long as the plan still fails. */
final class Shrinker<S> {
  private static final int TRIES_MAX = 400;

  private final Predicate<List<S>> fails;
  private int tries;

  private Shrinker(Predicate<List<S>> fails) {
    this.fails = fails;
  }

  /** Returns a shorter plan that still fails, or the same plan if none is found. */
  static <S> List<S> of(List<S> plan, Predicate<List<S>> fails) {
    Shrinker<S> shrinking = new Shrinker<>(fails);
    List<S> left = plan;
    for (int part = (plan.size() + 1) / 2; part > 0; part /= 2) {
      left = shrinking.without(left, part);
    }
    return left;
  }

  /** Removes {@code part} steps at a time, wherever the plan still fails without them. */
  private List<S> without(List<S> plan, int part) {
    List<S> left = plan;
    for (int from = 0; from < left.size() && tries < TRIES_MAX; ) {
      List<S> shorter = new ArrayList<>(left);
      shorter.subList(from, Math.min(shorter.size(), from + part)).clear();

      tries++;
      if (fails.test(shorter)) {
        left = shorter;
      } else {
        from += part;
      }
    }
    return left;
  }
}
