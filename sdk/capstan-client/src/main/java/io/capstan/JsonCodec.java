package io.capstan;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.capstan.internal.sdk.json.Jackson2Numbers;
import io.capstan.internal.sdk.json.Jackson2Optionals;
import io.capstan.internal.sdk.json.Jackson2Times;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A codec that stores values as JSON, using Jackson 2. For Jackson 3, see {@link Jackson3Codec}.
 *
 * <p>A fractional number without a declared type, as in a {@code Map<String, Object>}, is read as a
 * {@code Double} if writing that reproduces its text, and otherwise as a {@code BigDecimal}.
 *
 * @param <T> the type of the encoded objects
 */
public final class JsonCodec<T> implements Codec<T> {
  private final ObjectReader reader;
  private final ObjectWriter writer;
  private final ObjectWriter fields;
  private final Codec<T> keys;

  private JsonCodec(ObjectMapper mapper, ObjectMapper keyMapper, JavaType type) {
    this.reader = keepingScales(mapper.readerFor(type));
    this.writer = mapper.writerFor(type);
    this.fields = mapper.writer().withoutRootName();
    this.keys =
        keyMapper.equals(mapper)
            ? this
            : Codec.of(new JsonCodec<T>(keyMapper, keyMapper, type)::encode, this::decode);
  }

  /** Keeps trees from turning 1.50 into 1.5, in a way that Jackson before 2.15 supports too. */
  private static ObjectReader keepingScales(ObjectReader reader) {
    return reader.getConfig().getNodeFactory().getClass() == JsonNodeFactory.class
        ? reader.with(new JsonNodeFactory(/* bigDecimalExact= */ true))
        : reader;
  }

  /**
   * Returns a codec whose mapper registers every Jackson module on the class path and ignores
   * unknown fields. Whichever modules those are, it stores times as ISO 8601 text with their zones.
   */
  public static <T> JsonCodec<T> of(Class<T> type) {
    return new JsonCodec<>(
        SharedMapper.MAPPER, SharedMapper.KEYS, SharedMapper.MAPPER.constructType(type));
  }

  /** Returns a codec that uses the given mapper, such as that of your web framework. */
  public static <T> JsonCodec<T> of(Class<T> type, ObjectMapper mapper) {
    return new JsonCodec<>(mapper, mapper, mapper.constructType(type));
  }

  /** Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}. */
  public static <T> JsonCodec<T> of(TypeReference<T> type) {
    return new JsonCodec<>(
        SharedMapper.MAPPER, SharedMapper.KEYS, SharedMapper.MAPPER.constructType(type));
  }

  /** Returns a codec for a generic type that uses the given mapper. */
  public static <T> JsonCodec<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new JsonCodec<>(mapper, mapper, mapper.constructType(type));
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
    try (JsonParser json = reader.createParser(bytes)) {
      boolean isText = JsonFactory.FORMAT_NAME_JSON.equals(reader.getFactory().getFormatName());
      return reader.readValue(isText ? new Jackson2Numbers(json) : json);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public Codec<T> forKeys() {
    return keys;
  }

  @Override
  public Object fieldValue(Object value) {
    try (JsonParser json = reader.createParser(fields.writeValueAsBytes(value))) {
      return switch (json.nextToken()) {
        case VALUE_STRING -> json.getText();
        case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.getDecimalValue();
        case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
        default -> throw IndexValues.unusable(value, null);
      };
    } catch (IOException e) {
      throw IndexValues.unusable(value, e);
    }
  }

  /** Compares values, ignoring the order in which JSON lists a set's or a map's entries. */
  @Override
  public boolean isSameValue(T first, T second) {
    return Codec.super.isSameValue(first, second)
        || (Objects.deepEquals(first, second)
            && unordered(tree(first)).equals(unordered(tree(second))));
  }

  private JsonNode tree(T value) {
    try {
      return reader.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).readTree(encode(value));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Converts objects to maps, and arrays to multisets. */
  private static Object unordered(JsonNode node) {
    if (node.isArray()) {
      Map<Object, Integer> counts = new HashMap<>();
      node.forEach(element -> counts.merge(unordered(element), 1, Integer::sum));
      return List.of(counts);
    }
    Map<String, Object> fields = new HashMap<>();
    node.fieldNames().forEachRemaining(name -> fields.put(name, unordered(node.get(name))));
    return node.isObject() ? fields : node;
  }

  private static final class SharedMapper {
    /** Writes the bytes of release 4, in which a module on the class path formats the times. */
    static final ObjectMapper KEYS = builder().build();

    static final ObjectMapper MAPPER = builder().addModule(Jackson2Times.overrides()).build();

    private static JsonMapper.Builder builder() {
      return JsonMapper.builder()
          .addModules(Jackson2Times.defaults(), new Jackson2Optionals())
          .findAndAddModules()
          .disable(
              DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES,
              DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
    }
  }
}
