package io.capstan.spring;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.capstan.Codec;
import io.capstan.Jackson3Codec;
import io.capstan.JsonCodec;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.json.JsonMapper;

/**
 * A factory of JSON codecs that use the application's mapper bean: Jackson 3 if there is one, and
 * otherwise Jackson 2. Without such a bean, {@link #codec} is {@link Codec#json}. Thread-safe.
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

  // Separate classes, because either library may be absent.
  private static final class Jackson3 {
    static <T> @Nullable Codec<T> codec(BeanFactory beans, Class<T> type) {
      JsonMapper mapper = beans.getBeanProvider(JsonMapper.class).getIfAvailable();
      return mapper == null ? null : Jackson3Codec.of(type, mapper);
    }
  }

  private static final class Jackson2 {
    static <T> @Nullable Codec<T> codec(BeanFactory beans, Class<T> type) {
      ObjectMapper mapper = beans.getBeanProvider(ObjectMapper.class).getIfAvailable();
      return mapper == null ? null : JsonCodec.of(type, mapper);
    }
  }
}
