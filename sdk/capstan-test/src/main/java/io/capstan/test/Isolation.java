package io.capstan.test;

import java.io.File;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The class loader of jepsen-lite, which shares only the JDK with the application. Its objects are
 * called through the interfaces of {@link Jepsen}. Thread-safe.
 */
final class Isolation {
  private static @Nullable Isolation instance;

  private final String nodeClassPath;
  private final ClassLoader loader;

  private Isolation(List<Path> libraries) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (Path library : libraries) {
      // A second Logback in this process would act on the application's system properties.
      if (!library.getFileName().toString().matches(".*(slf4j|logback).*")) {
        urls.add(library.toUri().toURL());
      }
    }
    this.loader =
        new URLClassLoader(
            "capstan-test", urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
    this.nodeClassPath =
        libraries.stream().map(Path::toString).collect(Collectors.joining(File.pathSeparator));
  }

  static synchronized Isolation get() {
    if (instance == null) {
      try {
        instance = new Isolation(NodeLibraries.locate());
      } catch (IOException | URISyntaxException e) {
        throw new IllegalStateException(
            "cannot unpack the nodes' libraries; check that the build directory is writable and has 200 MB free: "
                + e,
            e);
      }
    }
    return instance;
  }

  String nodeClassPath() {
    return nodeClassPath;
  }

  /** Returns a proxy for the static methods of a class in {@code io.capstan.jepsen.junit}. */
  <T> T statics(Class<T> mirror, String simpleName) {
    try {
      return proxy(mirror, loader.loadClass("io.capstan.jepsen.junit." + simpleName), null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("capstan-test does not match its nested jars; reinstall it", e);
    }
  }

  /** Resolves all methods at once, so that any test detects a mirror that is out of date. */
  private <T> T proxy(Class<T> mirror, Class<?> type, @Nullable Object target)
      throws NoSuchMethodException {
    Map<Method, Method> targets = new HashMap<>();
    for (Method method : mirror.getMethods()) {
      Method found = type.getDeclaredMethod(method.getName(), method.getParameterTypes());
      found.setAccessible(true);
      targets.put(method, found);
    }
    return mirror.cast(
        Proxy.newProxyInstance(
            mirror.getClassLoader(),
            new Class<?>[] {mirror},
            (self, method, arguments) -> {
              Object result = invoke(targets.getOrDefault(method, method), target, arguments);
              Class<?> returned = method.getReturnType();
              return result != null && returned.getEnclosingClass() == Jepsen.class
                  ? proxy(returned, result.getClass(), result)
                  : result;
            }));
  }

  /** Switches the context class loader, which new threads inherit and service lookups use. */
  private @Nullable Object invoke(Method method, @Nullable Object target, Object[] arguments)
      throws Throwable {
    Thread thread = Thread.currentThread();
    ClassLoader application = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return method.invoke(target, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    } finally {
      thread.setContextClassLoader(application);
    }
  }
}
