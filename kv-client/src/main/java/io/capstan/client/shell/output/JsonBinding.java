package io.capstan.client.shell.output;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.exc.InvalidNullException;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.exc.UnrecognizedPropertyException;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.StdConverter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Strict binding of a JSON object to a record, whose components become fields in snake case.
 *
 * <p>A component is required unless it is {@link Nullable}, in which case null means that the field
 * is omitted. Reading rejects JSON nulls, duplicate or unknown fields, trailing content and values
 * of another type.
 *
 * <p>This class is slow to initialize, so commands that must start quickly use {@link
 * io.capstan.util.JsonWriter}.
 */
public final class JsonBinding<T extends Record> {
  private final Class<T> type;
  private final JsonMapper mapper;

  /** Creates a binding, with {@link #asString} modules for types that Jackson does not support. */
  public JsonBinding(Class<T> type, SimpleModule... stringTypes) {
    this.type = type;
    this.mapper =
        JsonMapper.builder()
            .annotationIntrospector(new Constraints())
            .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
            .defaultPropertyInclusion(
                JsonInclude.Value.construct(
                    JsonInclude.Include.NON_NULL, JsonInclude.Include.NON_NULL))
            .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
            .withCoercionConfig(
                String.class,
                text ->
                    text.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                        .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                        .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
            .addModules(stringTypes)
            .build();
  }

  /** Returns a module that stores a type as a string. The parser throws if a string is invalid. */
  public static <V> SimpleModule asString(
      Class<V> type, Function<String, V> parser, Function<V, String> formatter) {
    return new SimpleModule(type.getName())
        .addSerializer(
            type,
            new JsonSerializer<V>() {
              @Override
              public void serialize(V value, JsonGenerator json, SerializerProvider unused)
                  throws IOException {
                json.writeString(formatter.apply(value));
              }
            })
        .addDeserializer(
            type,
            new JsonDeserializer<V>() {
              @Override
              public V deserialize(JsonParser json, DeserializationContext context)
                  throws IOException {
                return parser.apply(context.readValue(json, String.class));
              }
            });
  }

  /** The inclusive range that a {@code long} component must be in when it is read. */
  @Retention(RetentionPolicy.RUNTIME)
  public @interface Range {
    long min();

    long max() default Long.MAX_VALUE;
  }

  /** Thrown if text does not match the record. The message names the field and the cause. */
  public static final class MalformedException extends IOException {
    private final JsonLocation location;

    private MalformedException(JsonLocation location, String problem) {
      super(problem);
      this.location = location;
    }

    public JsonLocation location() {
      return location;
    }
  }

  public String write(T value, boolean indent) {
    try {
      return (indent ? mapper.writerWithDefaultPrettyPrinter() : mapper.writer())
          .writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Parses exactly one object that matches the record, or throws {@link MalformedException}. */
  public T read(String text) throws IOException {
    checkSyntax(text);
    try (JsonParser json = mapper.createParser(text)) {
      try {
        return mapper.readValue(json, type);
      } catch (JsonMappingException e) {
        throw new MalformedException(json.currentTokenLocation(), describe(e));
      }
    }
  }

  /** Checks the syntax and rejects nulls, which binding cannot distinguish from missing fields. */
  private void checkSyntax(String text) throws IOException {
    try (JsonParser json = mapper.createParser(text)) {
      try {
        if (json.nextToken() != JsonToken.START_OBJECT) {
          throw new MalformedException(json.currentTokenLocation(), "expected an object");
        }
        while (!json.getParsingContext().inRoot()) {
          if (json.nextToken() == JsonToken.VALUE_NULL) {
            String path = json.getParsingContext().pathAsPointer().toString().substring(1);
            throw new MalformedException(json.currentTokenLocation(), '"' + path + "\" is null");
          }
        }
        if (json.nextToken() != null) {
          throw new MalformedException(json.currentTokenLocation(), "more than one object");
        }
      } catch (JsonProcessingException e) {
        throw new MalformedException(json.currentLocation(), "not JSON: " + e.getOriginalMessage());
      }
    }
  }

  private static String describe(JsonMappingException e) {
    String field =
        e.getPath().stream()
            .map(step -> Objects.toString(step.getFieldName(), String.valueOf(step.getIndex())))
            .collect(Collectors.joining("/", "\"", "\""));
    if (e instanceof InvalidNullException) {
      return field + " is missing";
    } else if (e instanceof UnrecognizedPropertyException) {
      return "unknown field " + field;
    } else if (e instanceof MismatchedInputException) {
      return field + " has the wrong type";
    }
    return field + ": " + e.getOriginalMessage();
  }

  /** Applies {@link Nullable} and {@link Range} to the components of records. */
  private static final class Constraints extends JacksonAnnotationIntrospector {
    @Override
    public JsonSetter.Value findSetterInfo(Annotated member) {
      boolean optional =
          member instanceof AnnotatedParameter parameter
              && parameter.getDeclaringClass().isRecord()
              && parameter
                  .getDeclaringClass()
                  .getRecordComponents()[parameter.getIndex()]
                  .getAnnotatedType()
                  .isAnnotationPresent(Nullable.class);
      return JsonSetter.Value.forValueNulls(optional ? Nulls.SET : Nulls.FAIL);
    }

    @Override
    public @Nullable Object findDeserializationConverter(Annotated member) {
      Range range = member.getAnnotation(Range.class);
      if (range == null) {
        return super.findDeserializationConverter(member);
      }
      return new StdConverter<Long, Long>() {
        @Override
        public Long convert(Long value) {
          if (value < range.min() || value > range.max()) {
            throw new IllegalArgumentException(
                value + " is not in the range " + range.min() + " to " + range.max());
          }
          return value;
        }
      };
    }
  }
}
