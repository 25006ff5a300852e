package io.capstan.spring.codec;

import java.lang.reflect.Array;
import org.jspecify.annotations.Nullable;
import org.springframework.util.NumberUtils;

/** A source of values with which to test whether a field matters to {@code equals}. */
final class OtherValue {
  private OtherValue() {}

  /** Returns a different value of the same class if there is one to be had, or else the value. */
  static @Nullable Object than(@Nullable Object value) {
    try {
      return value == null ? null : different(value);
    } catch (RuntimeException | LinkageError notInstantiable) {
      return value;
    }
  }

  private static Object different(Object value) {
    if (value instanceof String text) {
      return text + "?";
    } else if (value instanceof Boolean flag) {
      return !flag;
    } else if (value instanceof Character letter) {
      return letter == '0' ? '1' : '0';
    } else if (value instanceof Number number
        && NumberUtils.STANDARD_NUMBER_TYPES.contains(number.getClass())) {
      return NumberUtils.convertNumberToTargetClass(
          number.intValue() == 1 ? 2 : 1, number.getClass());
    } else if (value instanceof Enum<?> constant) {
      Object[] all = constant.getDeclaringClass().getEnumConstants();
      return all[0].equals(constant) ? all[all.length - 1] : all[0];
    } else if (value.getClass().isArray()) {
      return Array.newInstance(
          value.getClass().getComponentType(), Array.getLength(value) == 1 ? 2 : 1);
    }
    // An object whose fields are all zero. Services and other objects without a value are spared.
    return KeyForm.declarerOfEquals(value) == Object.class
        ? value
        : KeyFields.INSTANCES.newInstance(value.getClass(), /* useCache= */ true);
  }
}
