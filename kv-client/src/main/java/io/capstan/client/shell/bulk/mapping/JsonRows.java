package io.capstan.client.shell.bulk.mapping;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonEOFException;
import io.capstan.client.shell.bulk.input.JsonSyntax;
import io.capstan.client.shell.bulk.input.TextRecord;
import io.capstan.client.shell.bulk.mapping.RowAssembly.Component;
import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A converter from JSON objects to rows. A member is looked up by its name, or its name plus {@code
 * _base64} for binary data. If neither exists, the name is a path with dots. Strings are encoded as
 * UTF-8; numbers, objects and arrays are taken verbatim.
 *
 * @param origin the store whose conventions apply, if any
 */
public record JsonRows(Columns columns, @Nullable Origin origin) implements RowMaker {
  /** The member in which exports store a row's expiry time. */
  public static final String EXPIRY = "capstan_expires_at";

  private static final String BASE64 = "_base64";

  /** Selects members by name. A null {@code value} selects the whole record. */
  public JsonRows(String key, @Nullable String value) {
    this(new Columns(key, value, Columns.By.NAME), null);
  }

  /** A selected member. It is {@code binary} if it was found with the suffix. */
  private record Field(JsonValue value, boolean binary) {}

  @Override
  public boolean isBlank(TextRecord record) {
    return record.isBlank();
  }

  @Override
  public LoadedLine rowOf(TextRecord record) {
    if (!record.problem().isEmpty()) {
      return LoadedLine.rejected(record, record.problem());
    }
    try {
      return row(record, JsonValue.membersOf(record.text(), this::isWanted));
    } catch (JsonEOFException e) {
      return LoadedLine.rejected(
          record,
          "bad JSON: the object does not end on this line; it is truncated, or needs --format json");
    } catch (JsonProcessingException e) {
      return LoadedLine.rejected(record, JsonSyntax.describe(e));
    } catch (InvalidRecordException e) {
      return e.reject(record);
    } catch (IOException e) {
      return LoadedLine.rejected(record, "bad JSON: the line is not UTF-8 text");
    }
  }

  /** Returns true if the record has an object at the path. */
  public static boolean hasObject(TextRecord record, String path) {
    try {
      Field field = find(JsonValue.membersOf(record.text(), name -> leadsTo(name, path)), path);
      return field != null && field.value().kind() == JsonToken.START_OBJECT;
    } catch (IOException | InvalidRecordException malformed) {
      return false;
    }
  }

  private LoadedLine row(TextRecord record, Map<String, JsonValue> members)
      throws IOException, InvalidRecordException {
    List<byte[]> components = new ArrayList<>(columns.keys().size());
    for (String key : columns.keys()) {
      components.add(select(members, key, Component.KEY));
    }
    String name = columns.valueColumn();
    byte[] value = name == null ? record.text() : select(members, name, Component.VALUE);
    RowAssembly assembly = columns.assembly();
    return LoadedLine.of(
        record,
        assembly.key(components),
        assembly.decode(Component.VALUE, value),
        expiry(members.get(EXPIRY)));
  }

  private boolean isWanted(String name) {
    for (String key : columns.keys()) {
      if (leadsTo(name, key)) {
        return true;
      }
    }
    String value = columns.valueColumn();
    return name.equals(EXPIRY) || (value != null && leadsTo(name, value));
  }

  private static boolean leadsTo(String name, String path) {
    return path.startsWith(name) || (name.endsWith(BASE64) && name.startsWith(path));
  }

  private byte[] select(Map<String, JsonValue> members, String path, Component part)
      throws IOException, InvalidRecordException {
    Field field = find(members, path);
    boolean absent = field == null || field.value().kind() == JsonToken.VALUE_NULL;
    if (absent && part == Component.VALUE && origin != null && origin.hasBase64Values()) {
      return new byte[0];
    }
    if (field == null) {
      throw new InvalidRecordException("no member \"" + path + "\"");
    }
    JsonValue value = field.value();
    if (!absent && columns.assembly().base64().contains(part)) {
      if (value.kind() != JsonToken.VALUE_STRING) {
        throw new InvalidRecordException("\"" + path + "\" is not a base64 string");
      }
      return value.bytes(path);
    }
    if (field.binary()) {
      return value.fromBase64(path + BASE64);
    }
    // A compound key must not depend on whether the export was pretty-printed.
    return origin == null
        ? value.bytes(path)
        : origin.unwrap(part == Component.KEY ? value.minified() : value, path);
  }

  /** Resolves a path. At each level the longest matching name wins, so names may contain dots. */
  private static @Nullable Field find(Map<String, JsonValue> members, String path)
      throws IOException, InvalidRecordException {
    JsonValue text = members.get(path);
    JsonValue binary = members.get(path + BASE64);
    if (text != null && binary != null) {
      throw new InvalidRecordException(
          "\"" + path + BASE64 + "\" is given both as text and as base64");
    }
    Field found =
        text != null ? new Field(text, false) : binary != null ? new Field(binary, true) : null;
    for (int dot = path.lastIndexOf('.');
        found == null && dot > 0;
        dot = path.lastIndexOf('.', dot - 1)) {
      JsonValue parent = members.get(path.substring(0, dot));
      String rest = path.substring(dot + 1);
      found = parent == null ? null : find(parent.children(name -> leadsTo(name, rest)), rest);
    }
    return found;
  }

  private static Optional<Instant> expiry(@Nullable JsonValue member)
      throws InvalidRecordException {
    try {
      return member == null ? Optional.empty() : Optional.of(Instant.parse(member.text()));
    } catch (DateTimeParseException e) {
      throw new InvalidRecordException(
          "\"" + EXPIRY + "\" is not a timestamp such as 2030-01-31T12:00:00Z");
    }
  }
}
