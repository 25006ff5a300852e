package io.capstan.jepsen.report;

import io.capstan.client.html.Markup;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Operation;
import java.util.Locale;
import java.util.Objects;

/** Text and symbols for verdicts and operations, so that no information depends on color alone. */
final class Marks {
  private Marks() {}

  /** Returns the name used in files: {@code valid}, {@code unknown} or {@code invalid}. */
  static String word(Verdict.Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  /** Returns the name used in files: {@code ok}, {@code fail} or {@code info}. */
  static String word(Event.Type type) {
    return type.name().toLowerCase(Locale.ROOT);
  }

  static String symbol(Verdict.Kind kind) {
    return switch (kind) {
      case VALID -> "✓";
      case UNKNOWN -> "?";
      case INVALID -> "✗";
    };
  }

  /** Writes a verdict's name with its symbol. */
  static void writeBadge(Markup html, Verdict.Kind kind) {
    html.open("span.badge." + word(kind)).element("b", symbol(kind), "aria-hidden", "true");
    html.text(" " + kind.name()).close();
  }

  /** Formats a request and its response, for example {@code read → 5}. */
  static String requestAndResponse(Operation operation) {
    Event invoke = operation.invoke();
    String value = invoke.value();
    String request = invoke.operation() + (value == null ? "" : " " + value);
    String result = operation.end().value();
    boolean showsResult =
        operation.acknowledged() && (value == null || !Objects.equals(result, value));
    return PlainText.abbreviate(
        showsResult ? request + " → " + (result == null ? "nil" : result) : request);
  }

  /** Formats an operation as a single line. */
  static String line(Operation operation, RunClock clock) {
    Event invoke = operation.invoke();
    String node = invoke.node().isEmpty() ? "" : " at " + PlainText.abbreviate(invoke.node());
    String key = invoke.key().isEmpty() ? "" : ", key " + PlainText.abbreviate(invoke.key());
    return "process "
        + invoke.process()
        + node
        + key
        + ": "
        + requestAndResponse(operation)
        + " ("
        + word(operation.end().type())
        + "), "
        + Numbers.seconds(clock.seconds(invoke.nanos()))
        + " to "
        + Numbers.seconds(clock.seconds(operation.end().nanos()));
  }
}
