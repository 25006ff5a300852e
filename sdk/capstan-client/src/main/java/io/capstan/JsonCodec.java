package io.capstan;

import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * A codec that stores values as JSON, using Jackson.
 *
 * @param <T> the type of the encoded objects
 */
public final class JsonCodec<T> implements Codec<T> {
  private final ObjectReader reader;
  private final ObjectWriter writer;

  private JsonCodec(ObjectMapper mapper, JavaType type) {
    this.reader = mapper.readerFor(type);
    this.writer = mapper.writerFor(type);
  }

  /**
   * Returns a codec whose mapper registers every Jackson module on the class path and ignores
   * unknown fields.
   */
  public static <T> JsonCodec<T> of(Class<T> type) {
    return of(type, SharedMapper.MAPPER);
  }

  /** Returns a codec that uses the given mapper, such as that of your web framework. */
  public static <T> JsonCodec<T> of(Class<T> type, ObjectMapper mapper) {
    return new JsonCodec<>(mapper, mapper.constructType(type));
  }

  /** Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}. */
  public static <T> JsonCodec<T> of(TypeReference<T> type) {
    return of(type, SharedMapper.MAPPER);
  }

  /** Returns a codec for a generic type that uses the given mapper. */
  public static <T> JsonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new JsonCodec<>(mapper, mapper.constructType(type));
  }

  @Override
  public byte[] encode(T value) {
    try {
      return writer.writeValueAsBytes(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public T decode(byte[] bytes) {
    try {
      return reader.readValue(bytes);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class SharedMapper {
    static final ObjectMapper MAPPER =
        JsonMapper.builder()
            .findAndAddModules()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .build();
  }
}
