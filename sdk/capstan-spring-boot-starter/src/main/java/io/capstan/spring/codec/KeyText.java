package io.capstan.spring.codec;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Currency;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/**
 * An encoding of objects as parts of keys. Unlike {@code toString}, it distinguishes {@code 1} from
 * {@code "1"} and {@code ("a,b", "c")} from {@code ("a", "b,c")}, and is the same in every JVM.
 *
 * <p>The text of an object lists its non-transient fields, whatever its {@code equals} compares.
 * Release 4 named cache entries this way; {@link KeyForm} names them now.
 */
public final class KeyText {
  private static final int LENGTH_MAX = 512;
  static final int DEPTH_MAX = 16;

  /** The JDK types whose {@code toString} identifies a value. */
  private static final List<Class<?>> PRINTABLE =
      List.of(
          Number.class,
          Boolean.class,
          Character.class,
          UUID.class,
          TemporalAccessor.class,
          TemporalAmount.class,
          ZoneId.class,
          Locale.class,
          Currency.class,
          URI.class,
          Class.class);

  private KeyText() {}

  /**
   * Returns the text of a key, or its SHA-256 hash if the text is long.
   *
   * @throws IllegalArgumentException if the key has no value that other processes could reproduce
   */
  public static String of(Object key) {
    return shortened(text(key, 0));
  }

  static String shortened(String text) {
    return text.length() <= LENGTH_MAX ? text : "#" + sha256(text);
  }

  private static String text(@Nullable Object value, int depth) {
    if (value == null) {
      return "null";
    } else if (depth > DEPTH_MAX) {
      throw unsupported(value);
    }
    String scalar = ofScalar(value);
    return scalar != null ? scalar : composite(value, depth + 1);
  }

  /** Returns the text of a value that has no parts, or null for other values. */
  static @Nullable String ofScalar(Object value) {
    if (value instanceof String string) {
      return quote(string);
    } else if (value instanceof Enum<?> constant) {
      return constant.getDeclaringClass().getName() + quote(constant.name());
    } else if (value instanceof Date date) {
      return "Date" + quote(epochText(date));
    } else if (isOfJdk(value.getClass())
        && PRINTABLE.stream().anyMatch(type -> type.isInstance(value))) {
      return value.getClass().getSimpleName() + quote(value.toString());
    }
    return null;
  }

  private static String composite(Object value, int depth) {
    if (value instanceof Set<?> set) {
      return "Set" + texts(set, depth).sorted().toList();
    } else if (value instanceof Map<?, ?> map) {
      return "Map" + texts(map.entrySet(), depth).sorted().toList();
    } else if (value instanceof Map.Entry<?, ?> entry) {
      return texts(Arrays.asList(entry.getKey(), entry.getValue()), depth)
          .collect(Collectors.joining("=", "(", ")"));
    } else if (value instanceof Collection<?> list) {
      return "List" + texts(list, depth).toList();
    } else if (value instanceof Optional<?> optional) {
      return "Optional[" + text(optional.orElse(null), depth) + "]";
    } else if (value.getClass().isArray()) {
      return texts(Arrays.asList(ObjectUtils.toObjectArray(value)), depth).toList().toString();
    }
    return nameOf(value.getClass()) + texts(fields(value), depth).toList();
  }

  static String nameOf(Class<?> type) {
    return type == SimpleKey.class ? "Key" : type.getName();
  }

  private static Stream<String> texts(Collection<?> values, int depth) {
    return values.stream().map(value -> text(value, depth));
  }

  /** Returns the values of the non-transient fields, in the order of their names. */
  private static List<?> fields(Object value) {
    List<Field> fields = new ArrayList<>();
    ReflectionUtils.doWithFields(
        value.getClass(),
        fields::add,
        field -> (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0);
    boolean hasEquals =
        ClassUtils.getMethod(value.getClass(), "equals", Object.class).getDeclaringClass()
            != Object.class;
    if (!hasEquals
        || isOfJdk(value.getClass())
        || !fields.stream().allMatch(Field::trySetAccessible)) {
      throw unsupported(value);
    }
    return fields.stream()
        .sorted(Comparator.comparing(Field::getName))
        .map(field -> ReflectionUtils.getField(field, value))
        .toList();
  }

  @SuppressWarnings("JavaUtilDate") // the application chose the type
  private static String epochText(Date date) {
    // Of the subclasses, only Timestamp has nanoseconds and supports toInstant.
    boolean precise = date.getClass().getName().equals("java.sql.Timestamp");
    return (precise ? date.toInstant() : Instant.ofEpochMilli(date.getTime())).toString();
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getName().startsWith("java.");
  }

  /** Quotes a string. Surrogates are escaped, because UTF-8 cannot encode an unpaired one. */
  static String quote(String string) {
    StringBuilder quoted = new StringBuilder("\"");
    for (int i = 0; i < string.length(); i++) {
      char next = string.charAt(i);
      if (next == '"' || next == '\\' || Character.isSurrogate(next)) {
        quoted.append("\\u").append(HexFormat.of().toHexDigits(next));
      } else {
        quoted.append(next);
      }
    }
    return quoted.append('"').toString();
  }

  /** Returns the SHA-256 hash of a text, in hexadecimal digits. */
  public static String sha256(String text) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  static IllegalArgumentException unsupported(Object value) {
    return new IllegalArgumentException(
        value.getClass().getName()
            + " cannot be part of a cache key: it has no equals method, hides its state, or is nested too deeply; use strings, numbers or records, as in @Cacheable(key = \"#user.id\")");
  }
}
