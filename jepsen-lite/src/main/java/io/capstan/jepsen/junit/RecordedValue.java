package io.capstan.jepsen.junit;

import io.capstan.jepsen.history.foreign.Datum;
import java.util.Collection;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The conversion of application values to the text stored in events. */
final class RecordedValue {
  private RecordedValue() {}

  /**
   * Returns a value's text, quoted if it would otherwise look like a sequence.
   *
   * @param value the value; an {@code Optional} is unwrapped
   * @return the text, or null if the value is null or an empty {@code Optional}
   * @throws IllegalArgumentException if the value is an array, whose {@code toString} omits its
   *     content
   */
  static @Nullable String text(@Nullable Object value) {
    if (value instanceof Optional<?> optional) {
      return text(optional.orElse(null));
    } else if (value == null) {
      return null;
    } else if (value.getClass().isArray()) {
      throw new IllegalArgumentException(
          "an array cannot be recorded: values are compared by toString(); pass a String");
    }
    String text = value.toString();
    return text.startsWith("[") ? new Datum.Text(text).edn() : text;
  }

  /** Encodes values as a sequence of strings. Elements may be null. */
  static String sequence(Collection<? extends @Nullable Object> values) {
    return new Datum.Items(values.stream().map(RecordedValue::datum).toList()).edn();
  }

  private static Datum datum(@Nullable Object value) {
    String text = text(value);
    return text == null ? Datum.Atom.NIL : new Datum.Text(text);
  }
}
