package io.capstan.jepsen.history.foreign;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import io.capstan.jepsen.history.MalformedHistoryException;
import io.capstan.jepsen.history.Position;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A reader of JSON objects that are concatenated or enclosed in one array. Not thread-safe. */
public final class JsonForms implements Forms {

  private final JsonParser json;
  private boolean started;

  public JsonForms(Reader in) throws IOException {
    json = JsonWriter.FACTORY.createParser(in);
  }

  @Override
  public @Nullable Form next() throws IOException {
    try {
      JsonToken token = json.nextToken();
      if (!started && token == JsonToken.START_ARRAY) {
        token = json.nextToken();
      }
      started = true;
      if (token == JsonToken.END_ARRAY) {
        token = json.nextToken();
      }
      return token == null ? null : new Form(position(json.currentTokenLocation()), datum(token));
    } catch (JsonProcessingException e) {
      throw new MalformedHistoryException(
          position(e.getLocation()), "not JSON: " + e.getOriginalMessage());
    }
  }

  private static Position position(@Nullable JsonLocation location) {
    return location == null
        ? new Position(1, 1)
        : new Position(Math.max(1, location.getLineNr()), Math.max(1, location.getColumnNr()));
  }

  /** Reads a value recursively. Jackson limits the nesting depth. */
  private Datum datum(JsonToken token) throws IOException {
    return switch (token) {
      case START_OBJECT -> new Datum.Table(fields());
      case START_ARRAY -> new Datum.Items(items());
      case VALUE_STRING -> new Datum.Text(json.getText());
      case VALUE_NULL -> Datum.Atom.NIL;
      default -> new Datum.Atom(json.getText());
    };
  }

  private Map<String, Datum> fields() throws IOException {
    Map<String, Datum> fields = new HashMap<>();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String name = json.currentName();
      fields.put(name, datum(json.nextToken()));
    }
    return fields;
  }

  private List<Datum> items() throws IOException {
    List<Datum> items = new ArrayList<>();
    for (JsonToken token = json.nextToken();
        token != JsonToken.END_ARRAY;
        token = json.nextToken()) {
      items.add(datum(token));
    }
    return items;
  }
}
