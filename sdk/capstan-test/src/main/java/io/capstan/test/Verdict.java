package io.capstan.test;

/**
 * The result of {@link ApplicationHistory#check}.
 *
 * @param kind whether the history is linearizable
 * @param reason a human-readable explanation, present for every kind
 */
public record Verdict(Kind kind, String reason) {
  /** The possible results, from best to worst. */
  public enum Kind {
    VALID,
    /** Inconclusive: no operation observed any state, or the check hit a resource limit. */
    UNKNOWN,
    INVALID
  }
}
