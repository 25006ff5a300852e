package io.capstan.server.frontend.rest.call;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.tuple.Tuple;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The parser of a tuple's JSON form, such as {@code [["acme"],"web app",1]}. A nested first array
 * is the hash tag, in which null stands for a missing component. Because the form ends with a
 * bracket, a tuple from a URL that was cut is malformed. {@link KeyForm} writes it.
 */
public final class TupleParser {
  private static final Pattern DOUBLE =
      Pattern.compile("NaN|-?(Infinity|[0-9]+(\\.[0-9]+)?([eE][-+]?[0-9]+)?)");
  private static final Pattern STANDARD_UUID =
      Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}");
  private static final String ARRAY = "expected an array, as in [\"ann\",7]";
  private static final String COMPONENTS =
      "a component is a string, a 64-bit integer, or an object with one string named int, double, time or uuid";

  private final String name;
  private final JsonParser json;
  private final List<Object> components = new ArrayList<>();
  private int tagged;
  private int bytesMin;

  private TupleParser(String name, JsonParser json) {
    this.name = name;
    this.json = json;
  }

  /** Returns the stored key of the array at the parser's current token, or throws. */
  public static String read(String name, JsonParser json) throws IOException {
    return new TupleParser(name, json).tuple().text();
  }

  /** Returns the stored key of a query parameter, or throws. */
  static ByteString parse(String name, ByteString text) {
    require(name, text.isValidUtf8(), "it is not UTF-8");
    require(name, text.toStringUtf8().stripLeading().startsWith("["), ARRAY);
    try (JsonParser json = JsonWriter.FACTORY.createParser(text.toStringUtf8())) {
      json.nextToken();
      String key = read(name, json);
      require(name, json.nextToken() == null, "it continues after the array");
      return ByteString.copyFromUtf8(key);
    } catch (IOException e) {
      throw invalid(name, "it is not complete JSON; percent-encode it, because # ends a URL");
    }
  }

  private Tuple tuple() throws IOException {
    require(name, json.hasToken(JsonToken.START_ARRAY), ARRAY);
    if (json.nextToken() == JsonToken.START_ARRAY) {
      readTag();
      json.nextToken();
    }
    for (; !json.hasToken(JsonToken.END_ARRAY); json.nextToken()) {
      add(Math.max(tagged, components.size()));
    }
    require(name, !components.isEmpty(), "it needs at least one component");
    return new Tuple(components, tagged);
  }

  private void readTag() throws IOException {
    for (; json.nextToken() != JsonToken.END_ARRAY; tagged++) {
      if (!json.hasToken(JsonToken.VALUE_NULL)) {
        add(tagged);
      }
    }
    require(name, tagged > 0, "its hash tag is empty");
  }

  private void add(int position) throws IOException {
    require(name, position == components.size(), "no component may follow a null");
    bytesMin += 1 + (json.hasToken(JsonToken.VALUE_STRING) ? json.getTextLength() : 0);
    Limits.checkKey(bytesMin); // Escaping could triple the size of a huge body.
    components.add(
        switch (json.currentToken()) {
          case VALUE_STRING -> text(json.getText());
          case VALUE_NUMBER_INT -> typed("int", json.getText());
          case START_OBJECT -> object();
          default -> throw invalid(name, COMPONENTS);
        });
  }

  private String text(String text) {
    require(name, !Scalars.hasUnpairedSurrogate(text), "it has an unpaired surrogate");
    return text;
  }

  private Object object() throws IOException {
    String type = json.nextFieldName();
    require(name, type != null && json.nextToken() == JsonToken.VALUE_STRING, COMPONENTS);
    Object value = typed(String.valueOf(type), json.getText());
    require(name, json.nextToken() == JsonToken.END_OBJECT, COMPONENTS);
    return value;
  }

  private Object typed(String type, String text) {
    try {
      return switch (type) {
        case "int" -> Long.valueOf(text);
        case "double" -> Double.valueOf(matching(DOUBLE, text));
        case "time" -> Instant.parse(text);
        case "uuid" -> UUID.fromString(matching(STANDARD_UUID, text));
        default -> throw invalid(name, COMPONENTS);
      };
    } catch (IllegalArgumentException | DateTimeException e) {
      throw invalid(name, Scalars.quoted(text) + " is not a valid " + type);
    }
  }

  /** Rejects the unusual spellings that the JDK's parsers would accept. */
  private static String matching(Pattern pattern, String text) {
    if (!pattern.matcher(text).matches()) {
      throw new IllegalArgumentException();
    }
    return text;
  }

  private static void require(String name, boolean condition, String problem) {
    if (!condition) {
      throw invalid(name, problem);
    }
  }

  private static CapstanException invalid(String name, String problem) {
    return Errors.invalid(name + " is not a tuple: " + problem);
  }
}
