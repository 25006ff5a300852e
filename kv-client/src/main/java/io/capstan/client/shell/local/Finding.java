package io.capstan.client.shell.local;

import io.capstan.util.JsonWriter;
import java.util.Locale;

/**
 * The result of one {@code kv doctor} check.
 *
 * @param found the observed value, with the limit if there is one
 * @param advice the suggested fix, or empty if the check passed
 */
record Finding(String check, Grade grade, String found, String advice) {
  /** The severity, in the order of the output. Only a FAIL changes the exit code. */
  enum Grade {
    FAIL,
    WARN,
    NOTE,
    SKIPPED,
    OK
  }

  static Finding ok(String check, String found) {
    return new Finding(check, Grade.OK, found, "");
  }

  static Finding warn(String check, String found, String advice) {
    return new Finding(check, Grade.WARN, found, advice);
  }

  static Finding fail(String check, String found, String advice) {
    return new Finding(check, Grade.FAIL, found, advice);
  }

  void writeTo(JsonWriter json) {
    json.field("check", check)
        .field("result", grade.name().toLowerCase(Locale.ROOT))
        .field("found", found)
        .field("advice", advice);
  }
}
