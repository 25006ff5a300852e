package io.capstan.util;

import java.util.Collection;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;

/** Spelling suggestions by Levenshtein distance, with an adjacent transposition as one edit. */
public final class Spelling {
  private Spelling() {}

  /**
   * Returns the known word closest to the given one. Ties are broken alphabetically.
   *
   * @return the word, or empty if every distance exceeds both two and a third of the longer word's
   *     length
   */
  public static Optional<String> nearest(String word, Collection<String> known) {
    return known.stream()
        // The difference in length is a lower bound of the distance, which takes quadratic time.
        .filter(each -> Math.abs(word.length() - each.length()) <= tolerance(word, each))
        .filter(each -> distance(word, each) <= tolerance(word, each))
        .min(
            Comparator.comparingInt((String each) -> distance(word, each))
                .thenComparing(Comparator.naturalOrder()));
  }

  /**
   * Escapes the characters that make a name differ from how it looks, such as a carriage return, a
   * byte-order mark or a non-breaking space. Line feeds stay, so a whole message can be passed.
   */
  public static String visible(String text) {
    var shown = new StringBuilder(text.length());
    for (int i = 0; i < text.length(); i++) {
      char each = text.charAt(i);
      if (each == '\r') {
        shown.append("\\r");
      } else if (each != ' ' && each != '\n' && SettingText.isBlank(each)) {
        shown.append("\\u").append(HexFormat.of().toHexDigits(each));
      } else {
        shown.append(each);
      }
    }
    return shown.toString();
  }

  private static int tolerance(String a, String b) {
    return Math.max(2, Math.max(a.length(), b.length()) / 3);
  }

  static int distance(String a, String b) {
    int[][] d = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        d[i][j] = i == 0 || j == 0 ? i + j : cheapest(d, a, b, i, j);
      }
    }
    return d[a.length()][b.length()];
  }

  private static int cheapest(int[][] d, String a, String b, int i, int j) {
    int replace = d[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
    int best = Math.min(replace, 1 + Math.min(d[i - 1][j], d[i][j - 1]));
    return swapped(a, b, i, j) ? Math.min(best, d[i - 2][j - 2] + 1) : best;
  }

  private static boolean swapped(String a, String b, int i, int j) {
    return i > 1
        && j > 1
        && a.charAt(i - 1) == b.charAt(j - 2)
        && a.charAt(i - 2) == b.charAt(j - 1);
  }
}
