package io.capstan.jepsen.analyze;

import io.capstan.client.shell.CommandFailed;
import io.capstan.jepsen.workload.Guarantee;

/** A parser for guarantee names on the command line. */
final class GuaranteeWord {
  private GuaranteeWord() {}

  /** Returns the named guarantee, or throws {@link CommandFailed} if there is none. */
  static Guarantee of(String word) {
    try {
      return Guarantee.of(word);
    } catch (IllegalArgumentException e) {
      throw CommandFailed.usage(String.valueOf(e.getMessage()), "choose one of these");
    }
  }
}
