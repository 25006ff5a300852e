package io.capstan.spring.codec;

import java.io.ObjectInputStream;
import java.io.ObjectStreamClass;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The difference between the fields that a stream stores for a class and those that it has now.
 * Java serialization ignores such a difference in records and under a fixed {@code
 * serialVersionUID}, and leaves the added fields zero or null.
 *
 * @param added the fields without a stored value, including inherited ones
 * @param removed the stored fields that no longer exist
 */
record ClassChange(Class<?> type, List<Field> added, List<Field> removed) {
  /** A serialized field. Java itself rejects a stored value that does not fit the field's type. */
  record Field(Class<?> owner, String name) {}

  /** A class as a stream describes it. Only a serializable superclass counts. */
  record Stored(ObjectStreamClass descriptor, boolean hasSuperclass) {}

  /** Compares a class with the descriptions of all classes in a stream. */
  static ClassChange of(Class<?> type, Map<Class<?>, Stored> described) {
    List<Field> stored = new ArrayList<>();
    List<Field> current = new ArrayList<>();
    boolean wasInherited = true;
    for (Class<?> each = type; each != null && !isInJdk(each); each = each.getSuperclass()) {
      current.addAll(fields(each, ObjectStreamClass.lookup(each)));
      Stored before = wasInherited ? described.get(each) : null;
      if (before != null) {
        stored.addAll(fields(each, before.descriptor()));
        wasInherited = before.hasSuperclass();
        if (wasInherited && !hasSuperclass(each)) {
          stored.add(new Field(each, "those of its superclass"));
        }
      }
    }
    return new ClassChange(type, without(current, stored), without(stored, current));
  }

  private static boolean hasSuperclass(Class<?> type) {
    return type.getSuperclass() != null
        && Serializable.class.isAssignableFrom(type.getSuperclass());
  }

  boolean isNone() {
    return added.isEmpty() && removed.isEmpty();
  }

  /**
   * Returns true if no field lacks a value, or the class expects that. A fixed {@code
   * serialVersionUID} promises that added fields may be zero. That does not cover a field that
   * replaces another, because the stored value would be lost.
   */
  boolean isCompatible() {
    boolean onlyExtended = removed.isEmpty() && (!type.isRecord() || declaresVersion());
    return onlyExtended || added.stream().map(Field::owner).allMatch(ClassChange::migratesItself);
  }

  String describe() {
    return "the fields of %s have changed (added: %s, removed: %s)"
        .formatted(type.getName(), names(added), names(removed));
  }

  /** Checks for the field. Java itself does so for changed classes other than records. */
  private boolean declaresVersion() {
    return ReflectionUtils.findField(type, "serialVersionUID") != null;
  }

  /** Includes Spring's classes, so that Spring Security decides which logins survive an upgrade. */
  private static boolean migratesItself(Class<?> type) {
    var reader = ReflectionUtils.findMethod(type, "readObject", ObjectInputStream.class);
    return type.getName().startsWith("org.springframework.")
        || (!type.isRecord() && reader != null && reader.getDeclaringClass() == type);
  }

  /** Identifies the classes whose serialized forms are compatible across Java versions. */
  private static boolean isInJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static List<Field> fields(Class<?> owner, @Nullable ObjectStreamClass descriptor) {
    return Stream.ofNullable(descriptor)
        .flatMap(found -> Stream.of(found.getFields()))
        .map(field -> new Field(owner, field.getName()))
        .toList();
  }

  private static List<Field> without(List<Field> fields, List<Field> others) {
    return fields.stream().filter(field -> !others.contains(field)).toList();
  }

  private static List<String> names(List<Field> fields) {
    return fields.stream().map(Field::name).toList();
  }
}
