package io.capstan.server.frontend.rest;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.server.frontend.http.WebResponse;
import io.capstan.v1.GetResult;
import io.capstan.v1.Receipt;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The JSON forms of rows and receipts. */
public final class Json {
  /** A writer of the fields of one object. */
  @FunctionalInterface
  public interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  @FunctionalInterface
  interface Element<T> {
    void write(JsonGenerator json, T element) throws IOException;
  }

  private static final JsonFactory FACTORY = new JsonFactory();
  private static final int ESCAPE_BYTES = 6;

  private Json() {}

  /** Returns an object as one line, which ends with a newline. */
  public static ByteString line(Fields fields) {
    return line(fields, new BodyBuffer());
  }

  private static ByteString line(Fields fields, BodyBuffer bytes) {
    try (JsonGenerator json = FACTORY.createGenerator(bytes)) {
      json.writeStartObject();
      fields.write(json);
      json.writeEndObject();
      json.writeRaw('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e); // writing to memory never fails
    }
    return bytes.toByteString();
  }

  static WebResponse response(int status, Fields fields) {
    return response(status, fields, new BodyBuffer());
  }

  static WebResponse response(int status, Fields fields, BodyBuffer body) {
    return new WebResponse(status, Map.of("Content-Type", "application/json"), line(fields, body));
  }

  static <T> void objects(JsonGenerator json, String name, List<T> elements, Element<T> fields)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (T element : elements) {
      json.writeStartObject();
      fields.write(json, element);
      json.writeEndObject();
    }
    json.writeEndArray();
  }

  public static void texts(JsonGenerator json, String name, Collection<String> texts)
      throws IOException {
    json.writeArrayFieldStart(name);
    for (String text : texts) {
      json.writeString(text);
    }
    json.writeEndArray();
  }

  /** Writes UTF-8 as a string, and other bytes as Base64 under a name with a suffix. */
  static void bytes(JsonGenerator json, String name, ByteString bytes) throws IOException {
    if (bytes.isValidUtf8()) {
      json.writeFieldName(name);
      json.writeUTF8String(bytes.toByteArray(), 0, bytes.size());
    } else {
      json.writeBinaryField(name + "_base64", bytes.toByteArray());
    }
  }

  /** Returns an upper bound on the size of the string that {@link #bytes} writes. */
  static long encodedSize(ByteString bytes) {
    if (!bytes.isValidUtf8()) {
      return (bytes.size() + 2L) / 3 * 4;
    }
    long size = 0;
    for (var each = bytes.iterator(); each.hasNext(); ) {
      int unit = Byte.toUnsignedInt(each.nextByte());
      size += unit < ' ' || unit == '"' || unit == '\\' ? ESCAPE_BYTES : 1;
    }
    return size;
  }

  static void row(JsonGenerator json, ByteString key, GetResult row) throws IOException {
    bytes(json, "key", key);
    json.writeBooleanField("found", row.getFound());
    if (row.getFound()) {
      bytes(json, "value", row.getValue());
      version(json, row.getVersion());
      expiry(json, row.getExpiresAtMillis());
    }
  }

  static void version(JsonGenerator json, ByteString version) throws IOException {
    if (!version.isEmpty()) {
      json.writeStringField("version", Scalars.hex(version));
    }
  }

  static void expiry(JsonGenerator json, long millis) throws IOException {
    if (millis != 0) {
      json.writeStringField("expires_at", Instant.ofEpochMilli(millis).toString());
    }
  }

  /** Writes the fields of a receipt. */
  public static void receipt(JsonGenerator json, Receipt receipt) throws IOException {
    json.writeStringField("level_asked", word(receipt.getLevelAsked()));
    json.writeStringField("level_given", word(receipt.getLevelGiven()));
    json.writeStringField("served_by", receipt.getServedBy());
    json.writeBooleanField("by_leader", receipt.getByLeader());
    json.writeStringField("path", word(receipt.getPath()));
    texts(json, "replicas", receipt.getReplicasList());
    json.writeNumberField("replicas_needed", receipt.getReplicasNeeded());
    texts(json, "hinted", receipt.getHintedList());
    if (receipt.hasStalenessBoundMillis()) {
      json.writeNumberField("staleness_bound_millis", receipt.getStalenessBoundMillis());
    }
    json.writeNumberField("waited_micros", receipt.getWaitedMicros());
    json.writeNumberField("shard", receipt.getShard());
    json.writeNumberField("log_index", receipt.getLogIndex());
    json.writeNumberField("term", receipt.getTerm());
  }

  /** Returns a protocol constant's name in lower case without its prefix; empty for UNSPECIFIED. */
  public static String word(Enum<?> constant) {
    String name = constant.name().toLowerCase(Locale.ROOT);
    return name.endsWith("_unspecified") ? "" : name.substring(name.indexOf('_') + 1);
  }
}
