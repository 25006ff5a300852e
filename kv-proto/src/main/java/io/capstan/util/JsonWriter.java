package io.capstan.util;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A fluent streaming writer of the fields of a JSON object. It needs only jackson-core, because
 * data binding starts too slowly for a command-line tool. I/O failures are thrown as {@link
 * UncheckedIOException}. Not thread-safe.
 *
 * <pre>{@code
 * JsonWriter.text(json -> json
 *     .field("name", name)
 *     .objects("nodes", nodes, (item, node) -> item.field("id", node.id())));
 * }</pre>
 */
public final class JsonWriter {
  /** The shared factory with Jackson's default settings, which parsers may also use. */
  public static final JsonFactory FACTORY = new JsonFactory();

  /** A callback that writes fields of an object. */
  @FunctionalInterface
  public interface Fields {
    void writeTo(JsonWriter json);
  }

  /** Implemented by lambdas that capture nothing, so that a field allocates no callback. */
  private interface Encoder<T> {
    void write(JsonGenerator generator, T value) throws IOException;
  }

  private final JsonGenerator generator;

  /** Creates a writer that adds fields to the object that {@code generator} has open. */
  public JsonWriter(JsonGenerator generator) {
    this.generator = generator;
  }

  /** Returns one object, without a newline. */
  public static String text(Fields fields) {
    var text = new StringWriter();
    try (JsonGenerator generator = FACTORY.createGenerator(text)) {
      new JsonWriter(generator).writeObject(fields);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return text.toString();
  }

  /** Prints one object and a newline atomically. */
  public static void print(PrintStream out, Fields fields) {
    out.println(text(fields));
  }

  /** Streams one object and a newline as UTF-8, without flushing or closing {@code out}. */
  public static void writeLine(OutputStream out, Fields fields) {
    try (JsonGenerator generator = FACTORY.createGenerator(out)) {
      generator.disable(JsonGenerator.Feature.AUTO_CLOSE_TARGET);
      generator.disable(JsonGenerator.Feature.FLUSH_PASSED_TO_STREAM);
      new JsonWriter(generator).writeObject(fields);
      generator.writeRaw('\n');
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes a string, or {@code null}. */
  public JsonWriter field(String name, @Nullable String value) {
    return scalar(name, value);
  }

  public JsonWriter field(String name, boolean value) {
    return write(name, value, JsonGenerator::writeBoolean);
  }

  public JsonWriter field(String name, long value) {
    try {
      generator.writeNumberField(name, value);
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public JsonWriter field(String name, double value) {
    return scalar(name, value);
  }

  /** Writes a string, a boolean, any {@link Number} or {@code null}. */
  public JsonWriter scalar(String name, @Nullable Object value) {
    return value == null ? raw(name, "null") : write(name, value, JsonGenerator::writeObject);
  }

  /** Writes a {@link #scalar}, but omits the field if the value is null. */
  public JsonWriter optional(String name, @Nullable Object value) {
    return value == null ? this : scalar(name, value);
  }

  /** Writes a {@link #scalar} only if the condition holds. */
  public JsonWriter fieldIf(boolean condition, String name, @Nullable Object value) {
    return condition ? scalar(name, value) : this;
  }

  public JsonWriter base64(String name, byte[] value) {
    return write(name, value, JsonGenerator::writeBinary);
  }

  /** Writes valid UTF-8 as a string, and other bytes as Base64 in the field {@code name_base64}. */
  public JsonWriter bytes(String name, ByteString value) {
    if (!value.isValidUtf8()) {
      return base64(name + "_base64", value.toByteArray());
    }
    return generator.getOutputTarget() instanceof OutputStream
        ? write(name, value.toByteArray(), (out, utf8) -> out.writeUTF8String(utf8, 0, utf8.length))
        : field(name, value.toStringUtf8());
  }

  public JsonWriter bytes(String name, byte[] value) {
    return bytes(name, UnsafeByteOperations.unsafeWrap(value));
  }

  /** Writes a value that is already JSON, without checking it. */
  public JsonWriter raw(String name, String json) {
    return write(name, json, JsonGenerator::writeRawValue);
  }

  /** Adds {@code fields} to the current object. */
  public JsonWriter include(Fields fields) {
    fields.writeTo(this);
    return this;
  }

  /** Writes a nested object. */
  public JsonWriter object(String name, Fields fields) {
    try {
      generator.writeFieldName(name);
      writeObject(fields);
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Writes a nested object of {@linkplain #scalar scalars}, in the map's iteration order. */
  public JsonWriter map(String name, Map<?, ?> values) {
    return object(name, json -> values.forEach((key, value) -> json.scalar(key.toString(), value)));
  }

  /** Writes an array of {@linkplain #scalar scalars}, or of such arrays. */
  public JsonWriter array(String name, Iterable<?> values) {
    return write(name, values, JsonWriter::writeArray);
  }

  /** Writes an array with one object for each element. */
  public <T> JsonWriter objects(
      String name, Iterable<? extends T> elements, BiConsumer<JsonWriter, T> fields) {
    try {
      generator.writeArrayFieldStart(name);
      for (T element : elements) {
        generator.writeStartObject();
        fields.accept(this, element);
        generator.writeEndObject();
      }
      generator.writeEndArray();
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void writeObject(Fields fields) throws IOException {
    generator.writeStartObject();
    fields.writeTo(this);
    generator.writeEndObject();
  }

  private static void writeArray(JsonGenerator generator, Iterable<?> values) throws IOException {
    generator.writeStartArray();
    for (Object value : values) {
      if (value instanceof Collection<?> nested) {
        writeArray(generator, nested);
      } else {
        generator.writeObject(value);
      }
    }
    generator.writeEndArray();
  }

  private <T> JsonWriter write(String name, T value, Encoder<T> encoder) {
    try {
      generator.writeFieldName(name);
      encoder.write(generator, value);
      return this;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
