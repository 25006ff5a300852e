package io.capstan.spring.codec;

import java.lang.reflect.Method;
import java.util.Objects;
import org.springframework.aop.framework.AopProxyUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The proxies of Spring and Hibernate, whose own fields are empty. */
final class Proxies {
  private Proxies() {}

  /** Returns the target of a proxy, or any other value itself. */
  static Object target(Object value) {
    if (value.getClass().getName().contains("$HibernateProxy")) {
      return call(call(value, "getHibernateLazyInitializer"), "getImplementation");
    }
    Object target = AopProxyUtils.getSingletonTarget(value);
    return target == null ? value : target(target);
  }

  private static Object call(Object target, String name) {
    Method method = ClassUtils.getMethod(target.getClass(), name);
    return Objects.requireNonNull(ReflectionUtils.invokeMethod(method, target));
  }
}
