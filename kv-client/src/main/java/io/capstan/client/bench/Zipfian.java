package io.capstan.client.bench;

/**
 * A generator of Zipf-distributed ranks (Gray et al., <em>Quickly Generating Billion-Record
 * Synthetic Databases</em>, SIGMOD 1994). Only the first two ranks are exact. Immutable.
 */
final class Zipfian {
  private static final double THETA = 0.99;

  /** Terms of the zeta sum beyond this count are approximated by an integral. */
  private static final int EXACT_TERMS = 10_000;

  private static final double ZETA_OF_TWO = zeta(2);

  private final int ranks;
  private final double zeta;
  private final double eta;

  Zipfian(int ranks) {
    this.ranks = ranks;
    this.zeta = zeta(ranks);
    this.eta = (1 - Math.pow(2.0 / ranks, 1 - THETA)) / (1 - ZETA_OF_TWO / zeta);
  }

  /** Returns the zero-based rank for a uniform number in [0, 1). */
  int rank(double uniform) {
    double scaled = uniform * zeta;
    if (scaled < ZETA_OF_TWO) {
      return scaled < 1 ? 0 : 1;
    }
    return Math.min(ranks - 1, (int) (ranks * Math.pow(eta * uniform - eta + 1, 1 / (1 - THETA))));
  }

  private static double zeta(int terms) {
    int exact = Math.min(terms, EXACT_TERMS);
    double sum = 0;
    for (int i = 1; i <= exact; i++) {
      sum += Math.pow(i, -THETA);
    }
    return sum
        + (Math.pow(terms + 0.5, 1 - THETA) - Math.pow(exact + 0.5, 1 - THETA)) / (1 - THETA);
  }
}
