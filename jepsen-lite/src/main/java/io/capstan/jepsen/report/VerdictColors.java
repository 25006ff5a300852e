package io.capstan.jepsen.report;

import io.capstan.jepsen.checker.Verdict;

/**
 * A formatter of verdicts for a terminal, with optional color. The escape codes add the same number
 * of characters to every string, so columns stay aligned.
 */
record VerdictColors(boolean colours) {
  private static final String PLAIN = "39";

  String heading(String text) {
    return painted(PLAIN, text);
  }

  String verdict(Verdict.Kind kind) {
    String colour =
        switch (kind) {
          case VALID -> "32";
          case UNKNOWN -> "33";
          case INVALID -> "31";
        };
    return painted(colour, kind.name());
  }

  private String painted(String colour, String text) {
    return colours ? "\033[" + colour + "m" + text + "\033[0m" : text;
  }
}
