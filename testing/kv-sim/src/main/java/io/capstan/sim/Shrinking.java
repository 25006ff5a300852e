package io.capstan.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Takes steps away from a plan for as long as the rest breaks a promise too. */
final class Shrinking {
  private static final int TRIES_MAX = 400;

  private final Predicate<Plan> fails;
  private int tries;

  private Shrinking(Predicate<Plan> fails) {
    this.fails = fails;
  }

  /**
   * A shorter plan that fails, or the same.
   *
   * @param fails whether a plan breaks a promise, as this one does
   */
  static Plan of(Plan plan, Predicate<Plan> fails) {
    Shrinking shrinking = new Shrinking(fails);
    Plan left = plan;
    for (int part = (plan.steps().size() + 1) / 2; part > 0; part /= 2) {
      left = shrinking.without(left, part);
    }
    return left;
  }

  /** Takes away what can go, so many steps at a time. */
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
