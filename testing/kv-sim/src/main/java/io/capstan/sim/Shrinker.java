package io.capstan.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** A shrinker that removes steps from a failing plan as long as the plan still fails. */
final class Shrinker {
  private static final int TRIES_MAX = 400;

  private final Predicate<Plan> fails;
  private int tries;

  private Shrinker(Predicate<Plan> fails) {
    this.fails = fails;
  }

  /** Returns a shorter plan that still fails, or the same plan if none is found. */
  static Plan of(Plan plan, Predicate<Plan> fails) {
    Shrinker shrinking = new Shrinker(fails);
    Plan left = plan;
    for (int part = (plan.steps().size() + 1) / 2; part > 0; part /= 2) {
      left = shrinking.without(left, part);
    }
    return left;
  }

  /** Removes {@code part} steps at a time, wherever the plan still fails without them. */
  private Plan without(Plan plan, int part) {
    Plan left = plan;
    for (int from = 0; from < left.steps().size() && tries < TRIES_MAX; ) {
      List<Step> steps = new ArrayList<>(left.steps());
      steps.subList(from, Math.min(steps.size(), from + part)).clear();
      Plan shorter = left.with(steps);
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
