package io.capstan.etcd.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.capstan.server.frontend.http.BodyBuffer;
import io.capstan.util.JsonWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * An incremental printer of etcd's JSON: original field names, no default values, and 64-bit
 * integers as strings. The text of a large response never exists as a whole. Not thread-safe.
 */
final class JsonPrinter {

  /** The bytes of a large value that one step prints. A multiple of 3 needs no padding. */
  private static final int SLICE_BYTES = 48 << 10;

  private final BodyBuffer output = new BodyBuffer();
  private final JsonGenerator json;

  /** The remaining members of each open object or array, innermost first. */
  private final Deque<Iterator<?>> open = new ArrayDeque<>();

  /** The unprinted part of a large value. */
  private ByteString rest = ByteString.EMPTY;

  /** Creates a printer for a message, or for a map whose values may be messages. */
  JsonPrinter(Object root) {
    try {
      json = JsonWriter.FACTORY.createGenerator(output);
      write(root, false);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ByteString print(Object root) {
    return new JsonPrinter(root).next(Integer.MAX_VALUE);
  }

  /** Returns an object with the given alternating names and values, in that order. */
  static Map<Object, Object> object(Object... namesAndValues) {
    Map<Object, Object> object = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      object.put(namesAndValues[i], namesAndValues[i + 1]);
    }
    return object;
  }

  boolean hasNext() {
    return !open.isEmpty();
  }

  /** Returns the next piece, which ends soon after it reaches the given size. */
  ByteString next(int bytes) {
    try {
      while (hasNext() && output.size() + json.getOutputBuffered() < bytes) {
        step();
      }
      json.flush();
      if (!hasNext()) {
        json.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    ByteString piece = output.toByteString();
    output.reset();
    return piece;
  }

  private void writeSlice() throws IOException {
    int size = Math.min(rest.size(), SLICE_BYTES);
    json.writeRaw(Base64.getEncoder().encodeToString(rest.substring(0, size).toByteArray()));
    rest = rest.substring(size);
    if (rest.isEmpty()) {
      json.writeRaw('"');
    }
  }

  private void step() throws IOException {
    if (!rest.isEmpty()) {
      writeSlice();
      return;
    }
    if (open.element().hasNext()) {
      write(open.element().next(), false);
      return;
    }
    open.pop();
    if (json.getOutputContext().inArray()) {
      json.writeEndArray();
    } else {
      json.writeEndObject();
    }
  }

  private void write(Object value, boolean unsigned) throws IOException {
    if (value instanceof Message message) {
      write(message.getAllFields(), false);
    } else if (value instanceof Map<?, ?> fields) {
      json.writeStartObject();
      open.push(fields.entrySet().iterator());
    } else if (value instanceof List<?> elements) {
      json.writeStartArray();
      open.push(elements.iterator());
    } else if (value instanceof Map.Entry<?, ?> field) {
      writeField(field.getKey(), field.getValue());
    } else {
      writeScalar(value, unsigned);
    }
  }

  private void writeField(Object key, Object value) throws IOException {
    if (key instanceof FieldDescriptor field) {
      json.writeFieldName(field.getName());
      write(
          value,
          field.getType() == FieldDescriptor.Type.UINT64
              || field.getType() == FieldDescriptor.Type.UINT32);
    } else {
      json.writeFieldName(key.toString());
      write(value, false);
    }
  }

  private void writeScalar(Object value, boolean unsigned) throws IOException {
    if (value instanceof ByteString bytes && bytes.size() > SLICE_BYTES) {
      json.writeRawValue("\"");
      rest = bytes;
    } else if (value instanceof ByteString bytes) {
      json.writeBinary(bytes.newInput(), bytes.size());
    } else if (value instanceof Long number && unsigned) {
      json.writeString(Long.toUnsignedString(number));
    } else if (value instanceof Integer number) {
      json.writeNumber(unsigned ? Integer.toUnsignedLong(number) : number);
    } else if (value instanceof Boolean flag) {
      json.writeBoolean(flag);
    } else {
      json.writeString(value.toString());
    }
  }
}
