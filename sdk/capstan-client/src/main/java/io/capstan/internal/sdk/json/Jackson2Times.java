package io.capstan.internal.sdk.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.type.WritableTypeId;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.KeyDeserializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.ContextualSerializer;
import com.fasterxml.jackson.databind.ser.std.StdSerializer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link TimeFormat}s for Jackson 2, whose time module cannot be bundled because it must match
 * the application's version. A module on the class path still handles the properties with a
 * {@code @JsonFormat}, and reads the forms that only it knows.
 */
public final class Jackson2Times {
  private Jackson2Times() {}

  /** Returns the module to register before all others, which may replace its parts. */
  public static SimpleModule defaults() {
    SimpleModule module = new SimpleModule("capstan-time-defaults");
    for (TimeFormat format : TimeFormat.ALL) {
      addDefaults(module, format.type(), format);
    }
    return module;
  }

  @SuppressWarnings("unchecked") // the format parses values of its type
  private static <T> void addDefaults(SimpleModule module, Class<T> type, TimeFormat format) {
    module.addSerializer(type, new Writer(format, null));
    module.addDeserializer(type, (JsonDeserializer<T>) new Reader(format, null, false));
  }

  /** Returns the module to register after all others, which wraps their replacements. */
  public static SimpleModule overrides() {
    SimpleModule module = new SimpleModule("capstan-time");
    for (TimeFormat format : TimeFormat.ALL) {
      module.addKeySerializer(format.type(), new KeyWriter());
      module.addKeyDeserializer(format.type(), new KeyReader(format));
    }
    return module.setSerializerModifier(new Writers()).setDeserializerModifier(new Readers());
  }

  private static final class Writers extends BeanSerializerModifier {
    @Override
    public JsonSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription bean, JsonSerializer<?> found) {
      if (DateText.covers(bean.getBeanClass())) {
        return new DateWriter(found);
      }
      TimeFormat format = TimeFormat.of(bean.getBeanClass()).orElse(null);
      return format == null ? found : new Writer(format, found);
    }
  }

  private static final class Readers extends BeanDeserializerModifier {
    @Override
    public JsonDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> found) {
      if (DateText.covers(bean.getBeanClass())) {
        return new DateReader(bean.getBeanClass(), found);
      }
      TimeFormat format = TimeFormat.of(bean.getBeanClass()).orElse(null);
      return format == null || found instanceof Reader ? found : new Reader(format, found, false);
    }
  }

  private static final class Writer extends StdSerializer<Object> implements ContextualSerializer {
    private final TimeFormat format;
    private final @Nullable JsonSerializer<?> other;

    Writer(TimeFormat format, @Nullable JsonSerializer<?> other) {
      super(Object.class);
      this.format = format;
      this.other = other;
    }

    @Override
    public JsonSerializer<?> createContextual(SerializerProvider context, BeanProperty property)
        throws JsonMappingException {
      return other != null
              && TimeFormat.isCustom(findFormatOverrides(context, property, format.type()))
          ? context.handlePrimaryContextualization(other, property)
          : this;
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializerProvider context)
        throws IOException {
      json.writeString(value.toString());
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializerProvider context, TypeSerializer types)
        throws IOException {
      WritableTypeId id =
          types.writeTypePrefix(json, types.typeId(value, format.type(), JsonToken.VALUE_STRING));
      serialize(value, json, context);
      types.writeTypeSuffix(json, id);
    }
  }

  private static final class Reader extends StdScalarDeserializer<Object>
      implements ContextualDeserializer {
    private final TimeFormat format;
    private final @Nullable JsonDeserializer<?> other;
    private final boolean isCustom;

    Reader(TimeFormat format, @Nullable JsonDeserializer<?> other, boolean isCustom) {
      super(format.type());
      this.format = format;
      this.other = other;
      this.isCustom = isCustom;
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) throws JsonMappingException {
      return other == null
          ? this
          : new Reader(
              format,
              context.handlePrimaryContextualization(
                  other, property, context.constructType(format.type())),
              TimeFormat.isCustom(findFormatOverrides(context, property, format.type())));
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) throws IOException {
      if (!json.hasToken(JsonToken.VALUE_STRING)) {
        // The module that wrote a number knows its unit.
        return other != null ? other.deserialize(json, context) : format.parse(numbers(json));
      }
      String text = json.getText();
      return other == null
          ? format.fromText().apply(text)
          : format.parse(text, () -> other.deserialize(json, context), isCustom);
    }

    private static List<String> numbers(JsonParser json) throws IOException {
      if (!json.hasToken(JsonToken.START_ARRAY)) {
        return List.of(json.getText());
      }
      List<String> elements = new ArrayList<>();
      while (json.nextToken() != JsonToken.END_ARRAY) {
        elements.add(json.getText());
      }
      return Collections.unmodifiableList(elements);
    }
  }

  private static final class DateWriter extends StdSerializer<Object>
      implements ContextualSerializer {
    private final JsonSerializer<Object> other;

    @SuppressWarnings("unchecked") // both get the same values
    DateWriter(JsonSerializer<?> other) {
      super(Object.class);
      this.other = (JsonSerializer<Object>) other;
    }

    @Override
    public JsonSerializer<?> createContextual(SerializerProvider context, BeanProperty property)
        throws JsonMappingException {
      JsonSerializer<?> own = context.handlePrimaryContextualization(other, property);
      return DateText.isCustom(findFormatOverrides(context, property, handledType()))
          ? own
          : new DateWriter(own);
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializerProvider context)
        throws IOException {
      String text = DateText.of(value).orElse(null);
      if (text == null) {
        other.serialize(value, json, context);
      } else {
        json.writeString(text);
      }
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializerProvider context, TypeSerializer types)
        throws IOException {
      WritableTypeId id = types.typeId(value, JsonToken.VALUE_STRING);
      types.writeTypePrefix(json, id);
      serialize(value, json, context);
      types.writeTypeSuffix(json, id);
    }
  }

  private static final class DateReader extends StdScalarDeserializer<Object>
      implements ContextualDeserializer {
    private final JsonDeserializer<?> other;

    DateReader(Class<?> type, JsonDeserializer<?> other) {
      super(type);
      this.other = other;
    }

    @Override
    public JsonDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) throws JsonMappingException {
      JsonDeserializer<?> own =
          context.handlePrimaryContextualization(
              other, property, context.constructType(handledType()));
      return DateText.isCustom(findFormatOverrides(context, property, handledType()))
          ? own
          : new DateReader(handledType(), own);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) throws IOException {
      Object exact =
          json.hasToken(JsonToken.VALUE_STRING)
              ? DateText.parse(handledType(), json.getText()).orElse(null)
              : null;
      return exact != null ? exact : other.deserialize(json, context);
    }
  }

  private static final class KeyWriter extends JsonSerializer<Object> {
    @Override
    public void serialize(Object key, JsonGenerator json, SerializerProvider context)
        throws IOException {
      json.writeFieldName(key.toString());
    }
  }

  private static final class KeyReader extends KeyDeserializer {
    private final TimeFormat format;

    KeyReader(TimeFormat format) {
      this.format = format;
    }

    @Override
    public Object deserializeKey(String key, DeserializationContext context) {
      return format.fromText().apply(key);
    }
  }
}
