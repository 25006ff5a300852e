package io.capstan;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The codec of {@link Key}. It writes text, so that keys stay legible in {@code kv}, exports and
 * the console. Applications store this encoding, so it must never change; docs/guide/keys.md
 * specifies it.
 *
 * <p>Order is preserved because the terminator sorts before every character within a component, and
 * because each escape character lies within the run of characters that it replaces.
 */
final class TupleCodec implements Codec<Key> {
  private static final char TERMINATOR = '#';
  private static final Pattern ESCAPE = Pattern.compile("[%|]([0-7][0-9a-f])");

  /** The markers of components other than text. No escape sequence starts like one. */
  private static final Map<String, OrderedCodec<?>> TYPES =
      Map.of(
          "%n", OrderedCodec.NUMBERS,
          "%r", OrderedCodec.DOUBLES,
          "%t", OrderedCodec.INSTANTS,
          "%u", OrderedCodec.UUIDS);

  /** The number of leading components in the hash tag, or 0 for no tag. */
  private final int tagged;

  TupleCodec(int tagged) {
    if (tagged < 0) {
      throw new IllegalArgumentException("the number of components is negative: " + tagged);
    }
    this.tagged = tagged;
  }

  static void checkType(Object component) {
    if (!(component instanceof String)) {
      var unused = typeOf(component);
    }
  }

  private static Map.Entry<String, OrderedCodec<?>> typeOf(Object component) {
    for (Map.Entry<String, OrderedCodec<?>> type : TYPES.entrySet()) {
      if (type.getValue().accepts(component)) {
        return type;
      }
    }
    throw new IllegalArgumentException(
        "a key cannot contain a %s; convert it to a String, Long, Double, Instant or UUID"
            .formatted(component.getClass().getTypeName()));
  }

  @Override
  public byte[] encode(Key key) {
    return TextCodec.UTF_8.encode(format(key.components()));
  }

  /** Leaves the tag of a shorter key open, so that it is still a prefix of the longer keys. */
  private String format(List<Object> components) {
    StringBuilder text = new StringBuilder(tagged > 0 ? "{" : "");
    for (int i = 0; i < components.size(); i++) {
      Object component = components.get(i);
      if (component instanceof String string) {
        escape(string, text);
      } else {
        Map.Entry<String, OrderedCodec<?>> type = typeOf(component);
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

  @Override
  public Key decode(byte[] bytes) {
    String text = TextCodec.UTF_8.decode(bytes);
    String untagged = text.replace("{", "").replace("}", "");
    List<Object> components = new ArrayList<>();
    for (int start = 0, end; (end = untagged.indexOf(TERMINATOR, start)) >= 0; start = end + 1) {
      components.add(parse(untagged.substring(start, end)));
    }
    if (components.isEmpty() || !format(components).equals(text)) {
      throw new IllegalArgumentException(
          "'%s' is not a key of Codec.tuple(%s); read it with the codec that wrote it"
              .formatted(Failures.printed(text), tagged == 0 ? "" : tagged));
    }
    return Key.of(components.toArray());
  }

  private static Object parse(String component) {
    OrderedCodec<?> type = component.length() < 2 ? null : TYPES.get(component.substring(0, 2));
    if (type != null) {
      return type.parse(component.substring(2));
    }
    return ESCAPE
        .matcher(component)
        .replaceAll(
            escape ->
                Matcher.quoteReplacement(
                    Character.toString(HexFormat.fromHexDigits(escape.group(1)))));
  }
}
