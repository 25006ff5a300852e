package io.capstan.jepsen.checker;

import java.util.List;

/**
 * The result of a checker.
 *
 * @param reason a human-readable explanation, present for every kind
 */
public record Verdict(Kind kind, String reason) {
  /** The possible results, from best to worst. */
  public enum Kind {
    VALID,
    /** Inconclusive: the history has too few operations, or the analysis hit a resource limit. */
    UNKNOWN,
    INVALID
  }

  /** Returns the first verdict of the worst kind, or VALID if the list is empty. */
  public static Verdict worst(List<Verdict> verdicts) {
    Verdict worst = new Verdict(Kind.VALID, "nothing to judge");
    for (int i = verdicts.size() - 1; i >= 0; i--) {
      boolean asBad = verdicts.get(i).kind().compareTo(worst.kind()) >= 0;
      worst = asBad ? verdicts.get(i) : worst;
    }
    return worst;
  }

  public boolean isValid() {
    return kind == Kind.VALID;
  }
}
