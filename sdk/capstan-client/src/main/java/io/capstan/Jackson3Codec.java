package io.capstan;

import io.capstan.internal.sdk.json.Jackson2Naming;
import io.capstan.internal.sdk.json.Jackson3Numbers;
import io.capstan.internal.sdk.json.Jackson3Times;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The counterpart of {@link JsonCodec} for Jackson 3, which Spring Boot 4 uses. It is a separate
 * class so that an application compiles with only one version of Jackson.
 *
 * @param <T> the type of the encoded objects
 */
public final class Jackson3Codec<T> implements Codec<T> {
  private final ObjectReader reader;
  private final ObjectWriter writer;
  private final ObjectWriter fields;
  private final Codec<T> keys;

  private Jackson3Codec(ObjectMapper mapper, ObjectMapper keyMapper, JavaType type) {
    this.reader = mapper.readerFor(type).without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES);
    this.writer = mapper.writerFor(type);
    this.fields = mapper.writer().withoutRootName();
    this.keys =
        keyMapper.equals(mapper)
            ? this
            : Codec.of(new Jackson3Codec<T>(keyMapper, keyMapper, type)::encode, this::decode);
  }

  /** Returns a codec that reads the rows of {@link JsonCodec#of(Class)}, and the reverse. */
  public static <T> Jackson3Codec<T> of(Class<T> type) {
    return new Jackson3Codec<>(
        SharedMapper.MAPPER, SharedMapper.KEYS, SharedMapper.MAPPER.constructType(type));
  }

  /** Returns a codec that uses the given mapper, such as that of your web framework. */
  public static <T> Jackson3Codec<T> of(Class<T> type, ObjectMapper mapper) {
    return new Jackson3Codec<>(mapper, mapper, mapper.constructType(type));
  }

  /** Returns a codec for a generic type, such as {@code new TypeReference<List<Order>>() {}}. */
  public static <T> Jackson3Codec<T> of(TypeReference<T> type) {
    return new Jackson3Codec<>(
        SharedMapper.MAPPER, SharedMapper.KEYS, SharedMapper.MAPPER.constructType(type));
  }

  /** Returns a codec for a generic type that uses the given mapper. */
  public static <T> Jackson3Codec<T> of(TypeReference<T> type, ObjectMapper mapper) {
    return new Jackson3Codec<>(mapper, mapper, mapper.constructType(type));
  }

  @Override
  public byte[] encode(T value) {
    return writer.writeValueAsBytes(value);
  }

  @Override
  public T decode(byte[] bytes) {
    try (JsonParser json = reader.createParser(bytes)) {
      boolean isText = reader.parserFactory() instanceof JsonFactory;
      return reader.readValue(isText ? new Jackson3Numbers(json) : json);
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
        case VALUE_STRING -> json.getString();
        case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> json.getDecimalValue();
        case VALUE_TRUE, VALUE_FALSE -> json.getBooleanValue();
        default -> throw IndexValues.unusable(value, null);
      };
    } catch (JacksonException e) {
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
    return reader.with(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS).readTree(encode(value));
  }

  /** Converts objects to maps, and arrays to multisets. */
  private static Object unordered(JsonNode node) {
    if (node.isArray()) {
      Map<Object, Integer> counts = new HashMap<>();
      node.forEach(element -> counts.merge(unordered(element), 1, Integer::sum));
      return List.of(counts);
    }
    Map<String, Object> fields = new HashMap<>();
    node.propertyNames().forEach(name -> fields.put(name, unordered(node.get(name))));
    return node.isObject() ? fields : node;
  }

  /** Jackson 2's defaults keep stored rows readable when an application changes versions. */
  private static final class SharedMapper {
    /** Writes the bytes of release 4. */
    static final JsonMapper KEYS =
        JsonMapper.builderWithJackson2Defaults()
            .accessorNaming(new Jackson2Naming())
            .findAndAddModules()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(
                DateTimeFeature.WRITE_DATES_AS_TIMESTAMPS,
                DateTimeFeature.WRITE_DURATIONS_AS_TIMESTAMPS,
                DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE)
            .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
            .build();

    static final ObjectMapper MAPPER = KEYS.rebuild().addModule(Jackson3Times.overrides()).build();
  }
}
