package io.capstan.server.strong.raft;

import java.lang.reflect.Field;
import java.lang.reflect.Method;

/** Access to the members of Ratis that only tests use, and that {@link RatisMember} thus omits. */
final class PrivateMembers {
  private PrivateMembers() {}

  static Object get(Object target, String name) {
    try {
      Field field = target.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(target);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }

  static void call(Object target, String name, boolean argument) {
    try {
      Method method = target.getClass().getDeclaredMethod(name, boolean.class);
      method.setAccessible(true);
      method.invoke(target, argument);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name, e);
    }
  }
}
