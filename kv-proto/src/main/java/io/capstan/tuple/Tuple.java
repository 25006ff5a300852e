package io.capstan.tuple;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A key of several components. It is stored as text, so that it stays legible in {@code kv},
 * exports and the console.
 *
 * <p>Order is preserved because the terminator sorts before every character within a component, and
 * because each escape character lies within the run of characters that it replaces.
 *
 * @param tagged the number of leading components in the hash tag, or 0 for no tag. It may exceed
 *     the number of components
 */
public record Tuple(List<Object> components, int tagged) {
  private static final char TERMINATOR = '#';
  private static final Pattern ESCAPE = Pattern.compile("[%|]([0-7][0-9a-f])");

  /** The markers of components other than text. No escape sequence starts like one. */
  private static final Map<String, OrderedText<?>> TYPES =
      Map.of(
          "%n", OrderedText.NUMBERS,
          "%r", OrderedText.DOUBLES,
          "%t", OrderedText.INSTANTS,
          "%u", OrderedText.UUIDS);

  /** Throws IllegalArgumentException unless a tuple can contain the component. */
  public static void checkType(Object component) {
    if (!(component instanceof String)) {
      var unused = typeOf(component);
    }
  }

  private static Map.Entry<String, OrderedText<?>> typeOf(Object component) {
    for (Map.Entry<String, OrderedText<?>> type : TYPES.entrySet()) {
      if (type.getValue().type().isInstance(component)) {
        return type;
      }
    }
    throw new IllegalArgumentException(
        "a key cannot contain a %s; convert it to a String, Long, Double, Instant or UUID"
            .formatted(component.getClass().getTypeName()));
  }

  /**
   * Returns the stored key. An incomplete tag stays open, so that it is a prefix of longer keys.
   */
  public String text() {
    StringBuilder text = new StringBuilder(tagged > 0 ? "{" : "");
    for (int i = 0; i < components.size(); i++) {
      Object component = components.get(i);
      if (component instanceof String string) {
        escape(string, text);
      } else {
        Map.Entry<String, OrderedText<?>> type = typeOf(component);
        text.append(type.getKey()).append(type.getValue().format(component));
      }
      text.append(TERMINATOR).append(i + 1 == tagged ? "}" : "");
    }
    return text.toString();
  }

  private static void escape(String component, StringBuilder text) {
    for (int i = 0; i < component.length(); i++) {
      char c = component.charAt(i);
      if (c <= '%' || (c >= '{' && c <= '}')) {
        text.append(c <= '%' ? '%' : '|').append(HexFormat.of().toHexDigits((byte) c));
      } else {
        text.append(c);
      }
    }
  }

  /** Returns the tuple that is stored under a key, or empty if the key is not a tuple's. */
  public static Optional<Tuple> parse(ByteString key) {
    return key.isValidUtf8() ? parse(key.toStringUtf8()) : Optional.empty();
  }

  /** Returns the tuple whose {@link #text} this is. An open tag lacks one component. */
  public static Optional<Tuple> parse(String text) {
    String untagged = text.replace("{", "").replace("}", "");
    List<Object> components = new ArrayList<>();
    for (int start = 0, end; (end = untagged.indexOf(TERMINATOR, start)) >= 0; start = end + 1) {
      components.add(component(untagged.substring(start, end)));
    }
    int close = text.indexOf('}');
    int tagged =
        close < 0
            ? components.size() + 1
            : (int) text.chars().limit(close).filter(c -> c == TERMINATOR).count();
    return Optional.of(new Tuple(components, text.startsWith("{") ? tagged : 0))
        .filter(tuple -> !components.isEmpty() && tuple.text().equals(text));
  }

  /** Parses a component. A malformed one becomes text, whose encoding then differs from the key. */
  private static Object component(String component) {
    OrderedText<?> type = component.length() < 2 ? null : TYPES.get(component.substring(0, 2));
    if (type != null) {
      return type.parse(component.substring(2)).map(Object.class::cast).orElse(component);
    }
    return ESCAPE
        .matcher(component)
        .replaceAll(escape ->
            Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(escape.group(1)))));
  }
}
