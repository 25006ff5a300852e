package io.capstan.spring.codec;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * The state of an object, from which copies can be made to experiment with its {@code equals}.
 *
 * @param values the values of the fields, in the order of their names
 */
record KeyFields(Class<?> type, Map<Field, @Nullable Object> values) {
  static final SpringObjenesis INSTANCES = new SpringObjenesis();

  private static final List<UnaryOperator<String>> STRING_NORMALIZATIONS =
      List.of(
          String::trim,
          String::strip,
          text -> text.toUpperCase(Locale.ROOT),
          text -> text.toLowerCase(Locale.ROOT),
          text -> text.toLowerCase(Locale.getDefault()),
          KeyFields::foldCase);

  private static final ClassValue<List<Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          ReflectionUtils.doWithFields(
              type, fields::add, field -> !Modifier.isStatic(field.getModifiers()));
          return fields.stream().sorted(Comparator.comparing(Field::getName)).toList();
        }
      };

  /** Returns false if a module hides some fields of the class, as the JDK's modules do. */
  static boolean isOpen(Class<?> type) {
    return FIELDS.get(type).stream().allMatch(Field::trySetAccessible);
  }

  /** Reads the accessible fields of an object. */
  static KeyFields of(Object object) {
    return of(object, object.getClass());
  }

  private static KeyFields of(Object object, Class<?> type) {
    Map<Field, @Nullable Object> values = new LinkedHashMap<>();
    for (Field field : FIELDS.get(type)) {
      if (field.trySetAccessible()) {
        values.put(field, ReflectionUtils.getField(field, object));
      }
    }
    return new KeyFields(type, values);
  }

  /**
   * Returns the simplest state that equals a key: it has the most general class, the fields that do
   * not matter are null or zero, and strings and decimals are normalized where that does not matter
   * either. The result is empty if the key equals no copy of itself, like an entity without an ID.
   */
  static Optional<KeyFields> simplest(Object key) {
    if (!of(key).isEqualTo(key)) {
      return Optional.empty();
    }
    KeyFields state = mostGeneral(key);
    EqualsCode code = EqualsCode.of(state.type);
    // A field that is not final may be derived from the others, so it is dropped first.
    Comparator<Field> finalLast = Comparator.comparing(f -> Modifier.isFinal(f.getModifiers()));
    for (Field field : state.values.keySet().stream().sorted(finalLast).toList()) {
      state = code.mayRead(field.getName()) ? state.simplify(field, key) : state;
    }
    return Optional.of(state.without(field -> !code.mayRead(field.getName())));
  }

  private static KeyFields mostGeneral(Object key) {
    KeyFields state = of(key); // A comparison may have filled lazily computed fields.
    for (Class<?> type = key.getClass().getSuperclass();
        type != Object.class;
        type = type.getSuperclass()) {
      if (!Modifier.isAbstract(type.getModifiers())) {
        KeyFields general = of(key, type);
        if (!general.isEqualTo(key)) {
          general = general.fromOverridingGetters(key);
          state = general.isEqualTo(key) ? general : state;
        } else if (!general.hidesFieldOf(state, key)) {
          state = general;
        }
      }
    }
    return state;
  }

  private boolean hidesFieldOf(KeyFields subclass, Object key) {
    return subclass.values.keySet().stream()
        .anyMatch(field -> !values.containsKey(field) && alsoMatches(subclass.altered(field), key));
  }

  /**
   * Returns whether this state equals a variant that the key does not equal. Such an {@code equals}
   * is not transitive, as when a missing ID matches any ID, so this state cannot stand for the key.
   */
  private boolean alsoMatches(KeyFields variant, Object key) {
    Object other;
    try {
      other = variant.newInstance();
    } catch (ReflectiveOperationException | RuntimeException rejected) {
      return true; // Nothing rules it out.
    }
    try {
      return hashedInstance().equals(other) && !variant.isEqualTo(key);
    } catch (ReflectiveOperationException | RuntimeException | AssertionError rejected) {
      return false;
    }
  }

  /** Fills a cached hash code, which {@code equals} may compare only if it is present. */
  private Object hashedInstance() throws ReflectiveOperationException {
    Object copy = newInstance();
    try {
      int unused = copy.hashCode();
      return copy;
    } catch (RuntimeException rejected) {
      return newInstance();
    }
  }

  private KeyFields altered(Field field) {
    return with(field, OtherValue.than(values.get(field)));
  }

  /** Returns the state that a proxy presents, which overrides getters and leaves fields empty. */
  private KeyFields fromOverridingGetters(Object proxy) {
    var presented = new KeyFields(type, new LinkedHashMap<>(values));
    for (Field field : values.keySet()) {
      String name = "get" + StringUtils.capitalize(field.getName());
      Method getter = ReflectionUtils.findMethod(proxy.getClass(), name);
      if (getter != null
          && !getter.getDeclaringClass().isAssignableFrom(type)
          && getter.getReturnType() == field.getType()
          && EqualsCode.of(type).mayRead(field.getName())
          && getter.trySetAccessible()) {
        presented.values.put(field, ReflectionUtils.invokeMethod(getter, proxy));
      }
    }
    return presented;
  }

  private KeyFields simplify(Field field, Object key) {
    KeyFields state = withIfEqual(field, zero(field), key);
    if (state.isSet(field) != isSet(field) && state.alsoMatches(altered(field), key)) {
      state = this;
    }
    if (state.values.get(field) instanceof BigDecimal decimal) {
      return state.withIfEqual(field, decimal.stripTrailingZeros(), key);
    }
    for (UnaryOperator<String> normalization : STRING_NORMALIZATIONS) {
      if (state.values.get(field) instanceof String text) {
        state = state.withIfEqual(field, normalization.apply(text), key);
      }
    }
    return state;
  }

  private KeyFields withIfEqual(Field field, @Nullable Object value, Object key) {
    if (Objects.equals(value, values.get(field))) {
      return this;
    }
    KeyFields changed = with(field, value);
    return changed.isEqualTo(key) ? changed : this;
  }

  private KeyFields with(Field field, @Nullable Object value) {
    var changed = new KeyFields(type, new LinkedHashMap<>(values));
    changed.values.put(field, value);
    return changed;
  }

  /** Returns this state with some fields set to null or zero. */
  KeyFields without(Predicate<Field> dropped) {
    var changed = new KeyFields(type, new LinkedHashMap<>(values));
    changed.values.replaceAll((field, value) -> dropped.test(field) ? zero(field) : value);
    return changed;
  }

  boolean isSet(Field field) {
    Object value = values.get(field);
    return value != null && !(field.getType().isPrimitive() && value.equals(zero(field)));
  }

  /** Returns the hash code of an object with this state, unless its class rejects the state. */
  OptionalInt hash() {
    try {
      return OptionalInt.of(newInstance().hashCode());
    } catch (ReflectiveOperationException | RuntimeException | AssertionError rejected) {
      return OptionalInt.empty();
    }
  }

  boolean isEqualTo(Object key) {
    try {
      Object copy = newInstance();
      return copy.equals(key) && key.equals(copy);
    } catch (ReflectiveOperationException | RuntimeException | AssertionError rejected) {
      return false;
    }
  }

  private Object newInstance() throws ReflectiveOperationException {
    if (type.isRecord()) {
      RecordComponent[] components = type.getRecordComponents();
      List<@Nullable Object> arguments = new ArrayList<>();
      for (RecordComponent component : components) {
        arguments.add(values.get(type.getDeclaredField(component.getName())));
      }
      Class<?>[] types =
          Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
      return ReflectionUtils.accessibleConstructor(type, types).newInstance(arguments.toArray());
    }
    Object copy = INSTANCES.newInstance(type, /* useCache= */ true);
    values.forEach((field, value) -> ReflectionUtils.setField(field, copy, value));
    return copy;
  }

  private static @Nullable Object zero(Field field) {
    Class<?> type = field.getType();
    return type.isPrimitive() ? Array.get(Array.newInstance(type, 1), 0) : null;
  }

  /** Returns the same text for all strings that {@link String#equalsIgnoreCase} accepts. */
  private static String foldCase(String text) {
    int[] folded =
        text.codePoints().map(Character::toUpperCase).map(Character::toLowerCase).toArray();
    return new String(folded, 0, folded.length);
  }
}
