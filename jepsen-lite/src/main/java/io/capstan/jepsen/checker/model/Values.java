package io.capstan.jepsen.checker.model;

import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parsers for structured event values. */
final class Values {
  private Values() {}

  /**
   * Returns the elements of a sequence value, with null for nil.
   *
   * @throws IllegalArgumentException if the value is not a sequence
   */
  static List<@Nullable String> items(Event event) {
    List<@Nullable String> texts = new ArrayList<>();
    sequence(event).forEach(item -> texts.add(item.plain()));
    return texts;
  }

  static List<Datum> sequence(Event event) {
    String value = event.value();
    if (value == null || !(EdnReader.parse(value) instanceof Datum.Items items)) {
      throw new IllegalArgumentException(
          event.operation() + " needs a sequence, not " + (value == null ? "nil" : value));
    }
    return items.items();
  }

  static long number(Event event) {
    try {
      return Long.parseLong(String.valueOf(event.value()));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          event.operation() + " needs an integer, not " + event.value(), e);
    }
  }

  static IllegalArgumentException unknownOperation(String model, String operation) {
    return new IllegalArgumentException(
        "operation \"" + operation + "\" is not supported by the " + model + " model");
  }
}
