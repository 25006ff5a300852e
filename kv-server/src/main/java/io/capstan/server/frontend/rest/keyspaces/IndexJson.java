package io.capstan.server.frontend.rest.keyspaces;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.capstan.index.IndexDefinitions;
import io.capstan.server.frontend.rest.call.Errors;
import io.capstan.util.JsonWriter;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.IndexStatus;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The JSON forms of an index's definition and status. The parsers throw for invalid input. */
public final class IndexJson {
  public static final List<String> FIELDS = List.of("name", "fields");

  private static final String SHAPE =
      "an index is a JSON object with an array of JSON pointers, such as {\"fields\":[\"/status\"]}";

  private IndexJson() {}

  static void definition(JsonWriter json, IndexDefinition index) {
    json.field("name", index.getName()).array("fields", index.getFieldsList());
  }

  public static void status(JsonWriter json, IndexStatus status) {
    definition(json, status.getDefinition());
    json.field("id", status.getDefinition().getId())
        .field("ready", status.getReady())
        .field("shards", status.getShards())
        .field("ready_shards", status.getReadyShards())
        .array("silent_shards", status.getSilentShardsList())
        .field("indexed_rows", status.getIndexedRows())
        .field("skipped_rows", status.getSkippedRows())
        .field("oversized_rows", status.getOversizedRows())
        .field("entry_bytes", status.getEntryBytes());
  }

  /** Parses a body that defines the index with this name. */
  static IndexDefinition parse(String name, ByteString body) {
    try (JsonParser json = JsonWriter.FACTORY.createParser(body.newInput())) {
      json.nextToken();
      IndexDefinition index = read(json, name);
      Errors.require(json.nextToken() == null, "the body continues after the JSON object");
      Errors.require(index.getName().equals(name), "name differs from the path");
      return index;
    } catch (IOException e) {
      throw Errors.notJson(e);
    }
  }

  /** Reads the array of definitions that begins at the current token. */
  static List<IndexDefinition> readAll(JsonParser json) throws IOException {
    Errors.require(json.hasToken(JsonToken.START_ARRAY), "indexes must be an array");
    List<IndexDefinition> indexes = new ArrayList<>();
    Set<String> names = new HashSet<>();
    while (json.nextToken() != JsonToken.END_ARRAY) {
      IndexDefinition index = read(json, "");
      Errors.require(names.add(index.getName()), "the index " + index.getName() + " appears twice");
      indexes.add(index);
    }
    IndexDefinitions.checkCount(indexes.size());
    return indexes;
  }

  private static IndexDefinition read(JsonParser json, String defaultName) throws IOException {
    Errors.require(json.hasToken(JsonToken.START_OBJECT), SHAPE);
    IndexDefinition.Builder index = IndexDefinition.newBuilder().setName(defaultName);
    Set<String> given = new HashSet<>();
    while (json.nextToken() == JsonToken.FIELD_NAME) {
      String field = json.currentName();
      Errors.require(given.add(field), field + " appears twice");
      switch (field) {
        case "name" -> {
          Errors.require(json.nextToken() == JsonToken.VALUE_STRING, "name must be a string");
          index.setName(json.getText());
        }
        case "fields" -> readFields(json, index);
        default -> throw Errors.unknown("field", field, FIELDS);
      }
    }
    IndexDefinitions.check(index.getName(), index.getFieldsList());
    return index.build();
  }

  private static void readFields(JsonParser json, IndexDefinition.Builder index)
      throws IOException {
    Errors.require(json.nextToken() == JsonToken.START_ARRAY, SHAPE);
    while (json.nextToken() != JsonToken.END_ARRAY) {
      Errors.require(json.hasToken(JsonToken.VALUE_STRING), SHAPE);
      index.addFields(json.getText());
    }
  }
}
