package io.capstan.spring;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.StdKeySerializers;
import io.capstan.Codec;
import io.capstan.Jackson3Codec;
import io.capstan.JsonCodec;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.cfg.DateTimeFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * A factory of JSON codecs that use the application's mapper bean: Jackson 3 if there is one, and
 * otherwise Jackson 2. Without such a bean, {@link #codec} is {@link Codec#json}. Thread-safe.
 *
 * <p>The codecs use a copy of the mapper that keeps the zones and offsets of times. Jackson's
 * defaults would move them to UTC, and possibly to another date. Keys use the mapper itself.
 */
public final class CapstanJson {
  private final BeanFactory beans;

  CapstanJson(BeanFactory beans) {
    this.beans = beans;
  }

  /** Returns a codec that stores values of {@code type} as JSON. */
  public <T> Codec<T> codec(Class<T> type) {
    Codec<T> codec =
        isPresent("tools.jackson.databind.ObjectMapper") ? Jackson3.codec(beans, type) : null;
    if (codec == null && isPresent("com.fasterxml.jackson.databind.ObjectMapper")) {
      codec = Jackson2.codec(beans, type);
    }
    return codec == null ? Codec.json(type) : codec;
  }

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, CapstanJson.class.getClassLoader());
  }

  private record Forms<T>(Codec<T> values, Codec<T> forKeys) implements Codec<T> {
    @Override
    public byte[] encode(T value) {
      return values.encode(value);
    }

    @Override
    public T decode(byte[] bytes) {
      return values.decode(bytes);
    }

    @Override
    public boolean isSameValue(T first, T second) {
      return values.isSameValue(first, second);
    }

    @Override
    public Object fieldValue(Object value) {
      return values.fieldValue(value);
    }
  }

  // Separate classes, because either library may be absent.
  private static final class Zoned {
    static final List<Class<?>> TYPES = List.of(ZonedDateTime.class, OffsetDateTime.class);

    /** Defaults to text, because a number has no zone. */
    static JsonFormat.Value orText(JsonFormat.@Nullable Value configured) {
      return configured == null ? JsonFormat.Value.forShape(JsonFormat.Shape.STRING) : configured;
    }
  }

  private static final class Jackson3 {
    static <T> @Nullable Codec<T> codec(BeanFactory beans, Class<T> type) {
      JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable();
      return mapper == null
          ? null
          : new Forms<>(
              Jackson3Codec.of(type, keepingZones(mapper)), Jackson3Codec.of(type, mapper));
    }

    private static JsonMapper keepingZones(JsonMapper mapper) {
      JsonMapper.Builder copy =
          mapper
              .rebuild()
              .enable(DateTimeFeature.WRITE_DATES_WITH_ZONE_ID)
              .disable(
                  DateTimeFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE,
                  DateTimeFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE);
      for (Class<?> type : Zoned.TYPES) {
        copy.withConfigOverride(type, times -> times.setFormat(Zoned.orText(times.getFormat())));
      }
      return copy.build();
    }
  }

  private static final class Jackson2 {
    static <T> @Nullable Codec<T> codec(BeanFactory beans, Class<T> type) {
      ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class).getIfAvailable();
      return mapper == null
          ? null
          : new Forms<>(JsonCodec.of(type, keepingZones(mapper)), JsonCodec.of(type, mapper));
    }

    private static ObjectMapper keepingZones(ObjectMapper mapper) {
      // The method copy() refuses a subclass that does not override it.
      ObjectMapper copy =
          new ObjectMapper(mapper) {}.enable(SerializationFeature.WRITE_DATES_WITH_ZONE_ID)
              .disable(SerializationFeature.WRITE_DATES_WITH_CONTEXT_TIME_ZONE)
              .disable(DeserializationFeature.ADJUST_DATES_TO_CONTEXT_TIME_ZONE);
      for (Class<?> type : Zoned.TYPES) {
        var times = copy.configOverride(type);
        times.setFormat(Zoned.orText(times.getFormat()));
      }
      return copy.setSerializerFactory(
          copy.getSerializerFactory().withSerializerModifier(new ZonedKeys()));
    }
  }

  /** A replacement for Jackson 2's serializer of these keys, which always drops the zone. */
  private static final class ZonedKeys extends BeanSerializerModifier {
    @Override
    public JsonSerializer<?> modifyKeySerializer(
        SerializationConfig config, JavaType type, BeanDescription bean, JsonSerializer<?> found) {
      return found.getClass().getName().endsWith(".jsr310.ser.key.ZonedDateTimeKeySerializer")
          ? StdKeySerializers.getFallbackKeySerializer(
              config, ZonedDateTime.class, bean.getClassInfo())
          : found;
    }
  }
}
