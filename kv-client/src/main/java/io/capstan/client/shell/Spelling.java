package io.capstan.client.shell;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;

/** Spelling suggestions for mistyped words. */
public final class Spelling {
  private static final int DISTANCE_MAX = 2;

  private Spelling() {}

  /** Returns the closest known word, or empty if none is within the maximum edit distance. */
  public static Optional<String> nearest(String word, Collection<String> known) {
    return known.stream()
        .filter(candidate -> distance(word, candidate) <= DISTANCE_MAX)
        .min(Comparator.comparingInt(candidate -> distance(word, candidate)));
  }

  /** Returns the Levenshtein distance, keeping only one row of the matrix. */
  static int distance(String from, String to) {
    int[] row = new int[to.length() + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j <= to.length(); j++) {
        int replace = diagonal + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replace, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[to.length()];
  }
}
