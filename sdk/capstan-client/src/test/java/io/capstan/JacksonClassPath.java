package io.capstan;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import com.fasterxml.jackson.datatype.jsr310.JavaTimeModule;
import com.fasterxml.jackson.module.paramnames.ParameterNamesModule;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URL;
import java.net.URLClassLoader;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An application's class path, with its own copy of the client's classes and of Jackson. */
enum JacksonClassPath {
  JACKSON_2(JsonFactory.class, ObjectMapper.class),
  TIME_MODULE(JsonFactory.class, ObjectMapper.class, JavaTimeModule.class),
  OTHER_MODULES(
      JsonFactory.class, ObjectMapper.class, Jdk8Module.class, ParameterNamesModule.class),
  MILLIS_MODULE(JsonFactory.class, ObjectMapper.class, MillisModule.class),
  JACKSON_3(tools.jackson.core.JsonParser.class, tools.jackson.databind.ObjectMapper.class),
  EVERYTHING(
      JsonFactory.class,
      ObjectMapper.class,
      JavaTimeModule.class,
      Jdk8Module.class,
      ParameterNamesModule.class,
      tools.jackson.core.JsonParser.class,
      tools.jackson.databind.ObjectMapper.class);

  /** Some library's module, which rounds instants to milliseconds. */
  public static final class MillisModule extends SimpleModule {
    public MillisModule() {
      addSerializer(
          Instant.class,
          new JsonSerializer<>() {
            @Override
            public void serialize(Instant time, JsonGenerator json, SerializerProvider context)
                throws IOException {
              json.writeNumber(time.toEpochMilli());
            }
          });
      addDeserializer(
          Instant.class,
          new JsonDeserializer<>() {
            @Override
            public Instant deserialize(JsonParser json, DeserializationContext context)
                throws IOException {
              return Instant.ofEpochMilli(json.getLongValue());
            }
          });
    }
  }

  /** A parent that shares only the JDK and Jackson's annotations with the tests. */
  private static final class Annotations extends ClassLoader {
    Annotations() {
      super(getPlatformClassLoader());
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      return name.startsWith(JsonFormat.class.getPackageName())
          ? JsonFormat.class.getClassLoader().loadClass(name)
          : super.findClass(name);
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // only its caches change
  private final ClassLoader classes;

  JacksonClassPath(Class<?>... libraries) {
    List<URL> urls = new ArrayList<>(List.of(location(Codec.class)));
    for (Class<?> library : libraries) {
      urls.add(location(library));
      if (library == MillisModule.class) {
        urls.add(library.getResource("/millis-module/"));
      }
    }
    classes = new URLClassLoader(urls.toArray(URL[]::new), new Annotations());
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  /** Returns this class path's {@link Codec#json}. */
  <T> Codec<T> json(Class<T> type) {
    return adapt(type, call("json", null, List.of(Class.class), type));
  }

  /** Returns the {@link Codec#forKeys} of this class path's {@link Codec#json}. */
  <T> Codec<T> keys(Class<T> type) {
    return adapt(type, call("forKeys", call("json", null, List.of(Class.class), type), List.of()));
  }

  private <T> Codec<T> adapt(Class<T> type, Object codec) {
    return Codec.of(
        value -> (byte[]) call("encode", codec, List.of(Object.class), value),
        bytes -> type.cast(call("decode", codec, List.of(byte[].class), bytes)));
  }

  Class<?> treeType() throws ClassNotFoundException {
    return classes.loadClass(
        (this == JACKSON_3 ? "tools" : "com.fasterxml") + ".jackson.databind.JsonNode");
  }

  private Object call(
      String method, @Nullable Object codec, List<Class<?>> parameters, Object... arguments) {
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    Thread.currentThread().setContextClassLoader(classes); // where Jackson finds its modules
    try {
      return classes
          .loadClass(Codec.class.getName())
          .getMethod(method, parameters.toArray(Class<?>[]::new))
          .invoke(codec, arguments);
    } catch (InvocationTargetException e) {
      throw new IllegalArgumentException(this + ": " + e.getCause(), e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(method, e);
    } finally {
      Thread.currentThread().setContextClassLoader(before);
    }
  }
}
