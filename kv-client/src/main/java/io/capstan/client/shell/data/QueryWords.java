package io.capstan.client.shell.data;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.google.protobuf.ByteString;
import io.capstan.client.shell.CommandFailed;
import io.capstan.client.shell.output.ShellWords;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** The interpretation of a query's command-line arguments, which have no types. */
final class QueryWords {
  private static final Pattern NUMBER =
      Pattern.compile("-?(0|[1-9]\\d*)(\\.\\d+)?([eE][-+]?\\d+)?");

  private static final Pattern PERIOD = Pattern.compile("\\d{4}-\\d\\d[-\\dT :]*");

  /** The terminator of a tuple's component, which is part of its hash tag. */
  private static final ByteString TERMINATOR = ByteString.copyFromUtf8("#");

  /**
   * Another query that the same arguments may have meant.
   *
   * @param advice the arguments that select it
   */
  record Reading(IndexQuery query, String advice) {}

  private QueryWords() {}

  /** Reads a JSON number, boolean or string. Any other word is text. */
  static IndexValue value(String word) {
    return word.startsWith("\"") ? text(unquoted(word)) : literal(word).orElseGet(() -> text(word));
  }

  private static Optional<IndexValue> literal(String word) {
    if (word.equals("true") || word.equals("false")) {
      return Optional.of(IndexValue.newBuilder().setBoolean(word.equals("true")).build());
    }
    return Optional.of(IndexValue.newBuilder().setNumber(word).build())
        .filter(number -> NUMBER.matcher(word).matches());
  }

  private static IndexValue text(String text) {
    return IndexValue.newBuilder().setText(text).build();
  }

  private static String unquoted(String word) {
    try (JsonParser json = new JsonFactory().createParser(word)) {
      String text = json.nextTextValue();
      if (text != null
          && json.nextToken() == null
          && StandardCharsets.UTF_8.newEncoder().canEncode(text)) {
        return text;
      }
    } catch (IOException e) {
      // Reported below.
    }
    throw CommandFailed.usage(
        "the value " + word + " begins with a quote, but is not a JSON string",
        "close the quote, and write \\\" for a quote within the text");
  }

  /** Removes a tag's braces, if it has them. */
  static ByteString tag(byte[] given) {
    boolean braced = given.length > 1 && given[0] == '{' && given[given.length - 1] == '}';
    return braced ? ByteString.copyFrom(given, 1, given.length - 2) : ByteString.copyFrom(given);
  }

  /**
   * Returns the queries in which one argument has another reading, or all values have. Bounds have
   * none, because a range of another type can find rows without being what the user meant.
   */
  static List<Reading> otherReadings(IndexQuery query) {
    List<Reading> readings = new ArrayList<>();
    IndexQuery.Builder all = query.toBuilder();
    for (int i = 0; i < query.getEqualCount(); i++) {
      Optional<IndexValue> other = other(query.getEqual(i));
      if (other.isPresent()) {
        all.setEqual(i, other.get());
        IndexQuery changed = query.toBuilder().setEqual(i, other.get()).build();
        readings.add(new Reading(changed, advice(query.getEqual(i), other.get())));
      }
    }
    if (readings.size() > 1) {
      var advice = readings.stream().map(Reading::advice).toList();
      readings.add(new Reading(all.build(), String.join(" and ", advice)));
    }
    asPeriod(query).ifPresent(readings::add);
    if (query.hasTag() && !query.getTag().endsWith(TERMINATOR)) {
      IndexQuery ofTuples = query.toBuilder().setTag(query.getTag().concat(TERMINATOR)).build();
      readings.add(new Reading(ofTuples, "a # after the tag, as tuple keys have it"));
    }
    return readings;
  }

  /** Reads the last value as a prefix, if it is a day or another part of a time. */
  private static Optional<Reading> asPeriod(IndexQuery query) {
    int last = query.getEqualCount() - 1;
    if (last < 0 || query.hasStart() || query.hasEnd() || query.hasStartsWith()) {
      return Optional.empty();
    }
    String period = query.getEqual(last).getText();
    IndexQuery changed = query.toBuilder().removeEqual(last).setStartsWith(period).build();
    String advice = "--starts-with %s instead of that value".formatted(ShellWords.quoted(period));
    return Optional.of(new Reading(changed, advice))
        .filter(reading -> PERIOD.matcher(period).matches());
  }

  private static Optional<IndexValue> other(IndexValue value) {
    return switch (value.getKindCase()) {
      case TEXT -> literal(value.getText());
      case NUMBER, BOOLEAN -> Optional.of(text(word(value)));
      case KIND_NOT_SET -> Optional.empty();
    };
  }

  private static String advice(IndexValue given, IndexValue other) {
    return other.hasText()
        ? "the text %s instead of %s".formatted(word(other), word(given))
        : "%s instead of the text %s".formatted(word(other), word(given));
  }

  /** Returns the argument for a literal, or for the text of one. */
  private static String word(IndexValue value) {
    if (value.hasText()) {
      return "'\"" + value.getText() + "\"'";
    }
    return value.hasNumber() ? value.getNumber() : Boolean.toString(value.getBoolean());
  }
}
