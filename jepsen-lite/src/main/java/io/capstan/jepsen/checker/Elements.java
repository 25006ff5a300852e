package io.capstan.jepsen.checker;

import io.capstan.jepsen.history.foreign.Datum;
import io.capstan.jepsen.history.foreign.EdnReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A parser for set and list values. */
public final class Elements {
  private Elements() {}

  /** Returns true if the value parses as a sequence. */
  public static boolean isParsable(String value) {
    try {
      var unused = of(value);
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Returns the elements of a sequence such as {@code [a b c]}, or an empty list for null.
   *
   * @throws IllegalArgumentException if the value is not a sequence
   */
  public static List<String> of(@Nullable String value) {
    if (value == null) {
      return List.of();
    }
    if (!(EdnReader.parse(value) instanceof Datum.Items items)) {
      throw new IllegalArgumentException("a list or set must be a sequence, not " + value);
    }
    return items.items().stream().map(item -> String.valueOf(item.plain())).toList();
  }
}
