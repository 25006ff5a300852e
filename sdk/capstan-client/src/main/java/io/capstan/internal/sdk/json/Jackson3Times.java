package io.capstan.internal.sdk.json;

import java.time.Month;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.type.WritableTypeId;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.StdSerializer;

/** The counterpart of {@link Jackson2Times}. Jackson 3 has its time module built in. */
public final class Jackson3Times {
  private Jackson3Times() {}

  /** Returns the module to register after all others. */
  public static SimpleModule overrides() {
    SimpleModule module = new SimpleModule("capstan-time");
    for (TimeFormat format : TimeFormat.ALL) {
      module.addKeySerializer(format.type(), new KeyWriter());
      module.addKeyDeserializer(format.type(), new KeyReader(format));
    }
    return module.setSerializerModifier(new Writers()).setDeserializerModifier(new Readers());
  }

  private static final class Writers extends ValueSerializerModifier {
    @Override
    public ValueSerializer<?> modifySerializer(
        SerializationConfig config, BeanDescription.Supplier bean, ValueSerializer<?> found) {
      if (DateText.covers(bean.getBeanClass())) {
        return new DateWriter(found);
      }
      Class<?> type = bean.getBeanClass();
      TimeFormat format = type == Month.class ? TimeFormat.MONTH : TimeFormat.of(type).orElse(null);
      return format == null ? found : new Writer(format, found);
    }
  }

  private static final class Readers extends ValueDeserializerModifier {
    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config, BeanDescription.Supplier bean, ValueDeserializer<?> found) {
      if (DateText.covers(bean.getBeanClass())) {
        return new DateReader(bean.getBeanClass(), found);
      }
      TimeFormat format = TimeFormat.of(bean.getBeanClass()).orElse(null);
      return format == null ? found : new Reader(format, found, false);
    }
  }

  private static final class Writer extends StdSerializer<Object> {
    private final TimeFormat format;
    private final ValueSerializer<?> other;

    Writer(TimeFormat format, ValueSerializer<?> other) {
      super(Object.class);
      this.format = format;
      this.other = other;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      return TimeFormat.isCustom(findFormatOverrides(context, property, format.type()))
          ? context.handlePrimaryContextualization(other, property)
          : this;
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializationContext context) {
      json.writeString(value.toString());
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializationContext context, TypeSerializer types) {
      WritableTypeId id = types.typeId(value, format.type(), JsonToken.VALUE_STRING);
      types.writeTypePrefix(json, context, id);
      serialize(value, json, context);
      types.writeTypeSuffix(json, context, id);
    }
  }

  private static final class Reader extends StdScalarDeserializer<Object> {
    private final TimeFormat format;
    private final ValueDeserializer<?> other;
    private final boolean isCustom;

    Reader(TimeFormat format, ValueDeserializer<?> other, boolean isCustom) {
      super(format.type());
      this.format = format;
      this.other = other;
      this.isCustom = isCustom;
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      return new Reader(
          format,
          context.handlePrimaryContextualization(
              other, property, context.constructType(format.type())),
          TimeFormat.isCustom(findFormatOverrides(context, property, format.type())));
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      return json.hasToken(JsonToken.VALUE_STRING)
          ? format.parse(json.getString(), () -> other.deserialize(json, context), isCustom)
          : other.deserialize(json, context);
    }
  }

  private static final class DateWriter extends StdSerializer<Object> {
    private final ValueSerializer<Object> other;

    @SuppressWarnings("unchecked") // both get the same values
    DateWriter(ValueSerializer<?> other) {
      super(Object.class);
      this.other = (ValueSerializer<Object>) other;
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      ValueSerializer<?> own = context.handlePrimaryContextualization(other, property);
      return DateText.isCustom(findFormatOverrides(context, property, handledType()))
          ? own
          : new DateWriter(own);
    }

    @Override
    public void serialize(Object value, JsonGenerator json, SerializationContext context) {
      String text = DateText.of(value).orElse(null);
      if (text == null) {
        other.serialize(value, json, context);
      } else {
        json.writeString(text);
      }
    }

    @Override
    public void serializeWithType(
        Object value, JsonGenerator json, SerializationContext context, TypeSerializer types) {
      WritableTypeId id = types.typeId(value, JsonToken.VALUE_STRING);
      types.writeTypePrefix(json, context, id);
      serialize(value, json, context);
      types.writeTypeSuffix(json, context, id);
    }
  }

  private static final class DateReader extends StdScalarDeserializer<Object> {
    private final ValueDeserializer<?> other;

    DateReader(Class<?> type, ValueDeserializer<?> other) {
      super(type);
      this.other = other;
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      ValueDeserializer<?> own =
          context.handlePrimaryContextualization(
              other, property, context.constructType(handledType()));
      return DateText.isCustom(findFormatOverrides(context, property, handledType()))
          ? own
          : new DateReader(handledType(), own);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      Object exact =
          json.hasToken(JsonToken.VALUE_STRING)
              ? DateText.parse(handledType(), json.getString()).orElse(null)
              : null;
      return exact != null ? exact : other.deserialize(json, context);
    }
  }

  private static final class KeyWriter extends ValueSerializer<Object> {
    @Override
    public void serialize(Object key, JsonGenerator json, SerializationContext context) {
      json.writeName(key.toString());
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
