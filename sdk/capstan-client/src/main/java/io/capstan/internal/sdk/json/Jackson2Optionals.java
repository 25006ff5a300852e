package io.capstan.internal.sdk.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleDeserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.module.SimpleSerializers;
import com.fasterxml.jackson.databind.type.TypeFactory;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Support for {@link Optional} and its primitive variants in applications without Jackson 2's jdk8
 * module. Like that module and Jackson 3, it stores the content, or null.
 */
public final class Jackson2Optionals extends SimpleModule {
  public Jackson2Optionals() {
    super("capstan-optionals");
    setSerializers(
        new SimpleSerializers() {
          @Override
          public @Nullable JsonSerializer<?> findSerializer(
              SerializationConfig config, JavaType type, BeanDescription bean) {
            return Form.of(type).map(Writer::new).orElse(null);
          }
        });
    setDeserializers(
        new SimpleDeserializers() {
          @Override
          public @Nullable JsonDeserializer<?> findBeanDeserializer(
              JavaType type, DeserializationConfig config, BeanDescription bean) {
            return Form.of(type).map(Reader::new).orElse(null);
          }
        });
  }

  /** The conversion between one optional type and its content. */
  private record Form(JavaType content, Object empty, Function<Object, Object> wrap) {
    static Optional<Form> of(JavaType type) {
      if (type.hasRawClass(Optional.class)) {
        return Optional.of(
            new Form(type.containedTypeOrUnknown(0), Optional.empty(), Optional::ofNullable));
      } else if (type.hasRawClass(OptionalInt.class)) {
        return of(Integer.class, OptionalInt.empty(), OptionalInt::of);
      } else if (type.hasRawClass(OptionalLong.class)) {
        return of(Long.class, OptionalLong.empty(), OptionalLong::of);
      } else if (type.hasRawClass(OptionalDouble.class)) {
        return of(Double.class, OptionalDouble.empty(), OptionalDouble::of);
      }
      return Optional.empty();
    }

    private static <T> Optional<Form> of(Class<T> content, Object empty, Function<T, Object> wrap) {
      JavaType boxed = TypeFactory.defaultInstance().constructType(content);
      return Optional.of(new Form(boxed, empty, wrap.compose(content::cast)));
    }

    static Object contentOf(Object optional) {
      if (optional instanceof OptionalInt number) {
        return number.getAsInt();
      } else if (optional instanceof OptionalLong number) {
        return number.getAsLong();
      } else if (optional instanceof OptionalDouble number) {
        return number.getAsDouble();
      }
      return ((Optional<?>) optional).orElseThrow();
    }
  }

  private static final class Writer extends JsonSerializer<Object> {
    private final Form form;

    Writer(Form form) {
      this.form = form;
    }

    @Override
    public void serialize(Object optional, JsonGenerator json, SerializerProvider context)
        throws IOException {
      if (optional.equals(form.empty())) {
        json.writeNull();
        return;
      }
      Object content = Form.contentOf(optional);
      JavaType type = context.constructSpecializedType(form.content(), content.getClass());
      context.findTypedValueSerializer(type, true, null).serialize(content, json, context);
    }

    @Override
    public boolean isEmpty(SerializerProvider context, Object optional) {
      return optional.equals(form.empty());
    }
  }

  private static final class Reader extends JsonDeserializer<Object> {
    private final Form form;

    Reader(Form form) {
      this.form = form;
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) throws IOException {
      Object content = context.readValue(json, form.content());
      return content == null ? form.empty() : form.wrap().apply(content);
    }

    @Override
    public Object getNullValue(DeserializationContext context) {
      return form.empty();
    }
  }
}
