package io.capstan.spring.cache;

import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** A test for the threads of Reactor, Netty and RxJava that must not block. */
final class EventLoops {
  private static final @Nullable Method REACTOR_TEST = reactorTest();

  /** Compares simple names, because libraries such as gRPC relocate Netty. */
  private static final ClassValue<Boolean> THREAD_CLASSES =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return type.getName().endsWith(".FastThreadLocalThread")
              || ClassUtils.getAllInterfacesForClassAsSet(type).stream()
                  .anyMatch(marker -> marker.getSimpleName().startsWith("NonBlocking"))
              || (type != Thread.class && get(type.getSuperclass()));
        }
      };

  private EventLoops() {}

  static boolean isCurrentThread() {
    return THREAD_CLASSES.get(Thread.currentThread().getClass())
        || (REACTOR_TEST != null
            && Boolean.TRUE.equals(ReflectionUtils.invokeMethod(REACTOR_TEST, null)));
  }

  private static @Nullable Method reactorTest() {
    try {
      return Class.forName("reactor.core.scheduler.Schedulers").getMethod("isInNonBlockingThread");
    } catch (ReflectiveOperationException withoutReactor) {
      return null;
    }
  }
}
