package io.capstan.server.frontend.rest.rows;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.server.frontend.rest.call.Call;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.frontend.rest.call.Scalars;
import io.capstan.util.JsonWriter;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.IndexValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The parser of the parameters that select the rows of an index. */
final class QueryParser {
  /**
   * A + in a value that no form encoder has written, because an encoder also escapes brackets,
   * quotes and colons. Read as a space, it would silently turn a time with an offset into text.
   */
  private static final Pattern AMBIGUOUS_PLUS =
      Pattern.compile("(?:^|&)(equal|start|end)=[^&\\[\":]*+[\\[\":][^&+]*+\\+");

  private QueryParser() {}

  /** Returns the query without its paging, or throws INVALID_ARGUMENT. */
  static IndexQuery parse(Call call) {
    Matcher plus = AMBIGUOUS_PLUS.matcher(call.request.query());
    if (plus.find()) {
      throw Errors.invalid(
          plus.group(1) + " has an ambiguous +; write a plus sign as %2B, and a space as %20");
    }
    Query given = call.query;
    var query =
        IndexQuery.newBuilder().setIndex(call.indexName()).setReverse(given.flag("reverse"));
    if (given.has("equal")) {
      query.addAllEqual(values(given, "equal", true));
    }
    if (given.has("start")) {
      query.setStart(values(given, "start", false).get(0));
    }
    if (given.has("end")) {
      query.setEnd(values(given, "end", false).get(0));
    }
    if (given.has("starts_with")) {
      query.setStartsWith(text(given, "starts_with"));
    }
    if (given.has("tag")) {
      query.setTag(tag(given));
    }
    return query.build();
  }

  /** Parses one JSON value, or an array of them. Numbers keep their text, and so stay exact. */
  private static List<IndexValue> values(Query given, String name, boolean array) {
    String text = text(given, name);
    List<IndexValue> values = new ArrayList<>();
    try (JsonParser json = JsonWriter.FACTORY.createParser(text)) {
      if ((json.nextToken() == JsonToken.START_ARRAY) != array) {
        throw malformed(name, text);
      }
      if (array) {
        while (json.nextToken() != JsonToken.END_ARRAY) {
          values.add(value(name, text, json));
        }
      } else {
        values.add(value(name, text, json));
      }
      if (json.nextToken() != null) {
        throw malformed(name, text);
      }
      return values;
    } catch (IOException e) {
      throw malformed(name, text);
    }
  }

  private static IndexValue value(String name, String text, JsonParser json) throws IOException {
    IndexValue.Builder value = IndexValue.newBuilder();
    if (json.hasToken(JsonToken.VALUE_STRING)) {
      Errors.require(
          !Scalars.hasUnpairedSurrogate(json.getText()), name + " has an unpaired surrogate");
      return value.setText(json.getText()).build();
    }
    if (json.hasCurrentToken() && json.currentToken().isNumeric()) {
      return value.setNumber(json.getText()).build();
    }
    if (json.hasCurrentToken() && json.currentToken().isBoolean()) {
      return value.setBoolean(json.getBooleanValue()).build();
    }
    throw malformed(name, text);
  }

  private static CapstanException malformed(String name, String text) {
    return Scalars.invalid(
        name,
        text,
        name.equals("equal")
            ? "expected a JSON array of strings, numbers and booleans, such as [\"open\",7]"
            : "expected a JSON string in double quotes, a number or a boolean");
  }

  private static String text(Query given, String name) {
    Errors.require(given.bytes(name).isValidUtf8(), name + " is not UTF-8");
    return given.text(name);
  }

  /** Accepts text or a tuple as the tag alone, or as a key that consists of its complete tag. */
  private static ByteString tag(Query given) {
    ByteString tag = given.bytes("tag");
    String text = given.text("tag");
    if (!text.startsWith("{") || !(given.isText("tag") || given.isTuple("tag"))) {
      return tag;
    }
    Errors.require(
        given.isText("tag") || text.endsWith("}"),
        "tag_tuple must have all components of the hash tag and no others, as in [\"acme\"]");
    return text.endsWith("}") ? tag.substring(1, tag.size() - 1) : tag;
  }
}
