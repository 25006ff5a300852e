package io.capstan.tuple;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The decoded forms of a tuple key: one for people, and one in JSON. */
public final class TupleNotation {
  /** The greatest integer that no JSON parser rounds. */
  private static final long EXACT_MAX = (1L << 53) - 1;

  /** The placeholder for the rest of a hash tag that a key leaves open. */
  private static final String OPEN = "...";

  private static final Pattern INVISIBLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}]");

  /** Matches text that could be mistaken for punctuation, a number, a time or a UUID. */
  private static final Pattern AMBIGUOUS =
      Pattern.compile(
          String.join(
              "|",
              "^$|^\\p{Z}|\\p{Z}$|[\",{}()\\\\]|^\\.\\.\\.$",
              INVISIBLE.pattern(),
              "^(0|-?[1-9]\\d*|NaN|-?(Infinity|\\d+\\.\\d+([eE][-+]?\\d+)?))$",
              "^[-+]?\\d{4,10}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d(\\.\\d{1,9})?Z$",
              "^\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}$"));

  private TupleNotation() {}

  /**
   * Returns one line that is safe to print, such as {@code (acme, web app, 1)}. Braces surround a
   * hash tag, and ambiguous text is quoted. The console's tuple.js writes the same notation.
   */
  public static String readable(Tuple tuple) {
    List<String> parts = new ArrayList<>();
    tuple.components().forEach(each -> parts.add(readableComponent(each)));
    if (tuple.tagged() > parts.size()) {
      parts.add(OPEN);
    }
    if (tuple.tagged() > 0) {
      int last = Math.min(tuple.tagged(), parts.size()) - 1;
      parts.set(last, parts.get(last) + "}");
      parts.set(0, "{" + parts.get(0));
    }
    return "(" + String.join(", ", parts) + ")";
  }

  private static String readableComponent(Object value) {
    return value instanceof String text && AMBIGUOUS.matcher(text).find()
        ? INVISIBLE
            .matcher(quoted(text))
            .replaceAll(found -> Matcher.quoteReplacement(escaped(found.group())))
        : value.toString();
  }

  private static String escaped(String text) {
    return text.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining());
  }

  private static String quoted(String text) {
    return '"' + String.valueOf(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
  }

  /** Returns the array that the HTTP API uses, whose first element is an array for a hash tag. */
  public static String json(Tuple tuple) {
    List<String> all = tuple.components().stream().map(TupleNotation::jsonComponent).toList();
    String tag =
        IntStream.range(0, tuple.tagged())
            .mapToObj(i -> i < all.size() ? all.get(i) : "null")
            .collect(Collectors.joining(",", "[", "]"));
    return Stream.concat(
            tuple.tagged() == 0 ? Stream.of() : Stream.of(tag), all.stream().skip(tuple.tagged()))
        .collect(Collectors.joining(",", "[", "]"));
  }

  private static String jsonComponent(Object value) {
    if (value instanceof String text) {
      return quoted(text);
    }
    if (value instanceof Long number) {
      return number >= -EXACT_MAX && number <= EXACT_MAX ? number.toString() : typed("int", value);
    }
    if (value instanceof Double) {
      return typed("double", value);
    }
    return typed(value instanceof Instant ? "time" : "uuid", value);
  }

  private static String typed(String type, Object value) {
    return "{\"" + type + "\":\"" + value + "\"}";
  }
}
