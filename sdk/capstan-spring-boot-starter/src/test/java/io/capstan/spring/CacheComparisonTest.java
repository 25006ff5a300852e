package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.github.benmanes.caffeine.cache.Caffeine;
import io.capstan.spring.SampleKeys.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.caffeine.CaffeineCache;
import org.springframework.context.ApplicationContext;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Generated sequences of calls, whose results must be those of Spring's {@link CaffeineCache}. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CacheComparisonTest {
  private final Scheduler loop = Schedulers.newSingle("event-loop", true);

  private record Call(String name, Function<Cache, @Nullable Object> action) {}

  @AfterEach
  void stopLoop() {
    loop.dispose();
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1, 2})
  void everyCallReturnsWhatCaffeineReturns(int seed) throws Exception {
    var random = new Random(seed);
    Cache ours = cache(FIRST, "compared" + seed);
    Cache caffeine = caffeine();
    for (Kind kind : SampleKeys.comparableKinds()) {
      List<String> history = new ArrayList<>();
      for (int i = 0; i < 20; i++) {
        Object key = key(kind, seed, random);
        Call call = call(random, key, random.nextInt(5) == 0 ? null : "value " + i);
        history.add(call.name + " " + key);
        assertEquals(outcome(call, caffeine), outcome(call, ours), history::toString);
      }
    }
  }

  /** An instance cannot compare a key with one that only the other instance has seen. */
  @ParameterizedTest(name = "seed {0}")
  @ValueSource(ints = {1})
  void twoInstancesFindCaffeinesValueOrNothing(int seed) throws Exception {
    var random = new Random(seed);
    Cache caffeine = caffeine();
    for (Kind kind : SampleKeys.GUARDED) {
      for (int i = 0; i < 60; i++) {
        Cache ours = cache(random.nextBoolean() ? FIRST : SECOND, "shared" + seed);
        Object key = key(kind, seed, random);
        Object found = ours.get(key, Object.class);
        assertTrue(found == null || found.equals(caffeine.get(key, Object.class)), key::toString);
        if (random.nextInt(3) == 0) {
          List.of(ours, caffeine).forEach(cache -> cache.evict(key));
        } else if (random.nextBoolean()) {
          Object value = random.nextLong();
          List.of(ours, caffeine).forEach(cache -> cache.put(key, value));
          assertEquals(value, ours.get(key, Object.class));
        }
      }
    }
  }

  /** Returns one of a few values, so that calls often meet. */
  private static Object key(Kind kind, int seed, Random random) throws Exception {
    return new SampleKeys(new Random(seed * 1000L + random.nextInt(4) * 7919L), random).next(kind);
  }

  private Call call(Random random, Object key, @Nullable Object value) {
    List<Call> calls =
        List.of(
            new Call("get", cache -> cache.get(key)),
            new Call("get as String", cache -> cache.get(key, String.class)),
            new Call("get as Long", cache -> cache.get(key, Long.class)),
            new Call("load", cache -> cache.get(key, () -> value)),
            new Call("load throws", cache -> cache.get(key, throwing(new IOException()))),
            new Call("load throws Error", cache -> cache.get(key, throwing(new LinkageError()))),
            new Call("load nests", cache -> nested(cache, key, value)),
            new Call("retrieve", retrieving(key)),
            new Call(
                "retrieve or load",
                cache ->
                    cache.retrieve(key, () -> CompletableFuture.completedFuture(value)).join()),
            new Call(
                "retrieve fails",
                cache ->
                    cache
                        .retrieve(key, () -> CompletableFuture.failedFuture(new IOException()))
                        .join()),
            new Call("putIfAbsent", cache -> cache.putIfAbsent(key, value)),
            new Call("evictIfPresent", cache -> cache.evictIfPresent(key)),
            write(random, "put", cache -> cache.put(key, value)),
            write(random, "put", cache -> cache.put(key, value)),
            write(random, "evict", cache -> cache.evict(key)),
            random.nextBoolean()
                ? write(random, "clear", Cache::clear)
                : new Call("invalidate", Cache::invalidate));
    return calls.get(random.nextInt(calls.size()));
  }

  /** Returns a write on this thread or on an event loop. */
  private Call write(Random random, String name, Consumer<Cache> write) {
    boolean onLoop = random.nextBoolean();
    Executor thread = onLoop ? loop::schedule : Runnable::run;
    return new Call(
        name + (onLoop ? " on the loop" : ""),
        cache -> CompletableFuture.runAsync(() -> write.accept(cache), thread).join());
  }

  private static Function<Cache, @Nullable Object> retrieving(Object key) {
    return cache -> {
      CompletableFuture<?> found = cache.retrieve(key);
      return found == null ? null : found.join();
    };
  }

  /** Caffeine forbids nested loads, so it gets the inner loader's value directly. */
  private static @Nullable Object nested(Cache cache, Object key, @Nullable Object value) {
    return cache.get(
        key, () -> cache instanceof CaffeineCache ? value : cache.get(key, () -> value));
  }

  private static Callable<Object> throwing(Throwable failure) {
    return () -> {
      if (failure instanceof Error error) {
        throw error;
      }
      throw (Exception) failure;
    };
  }

  private static String outcome(Call call, Cache cache) {
    try {
      Object result = call.action.apply(cache);
      return result instanceof Cache.ValueWrapper wrapper ? "hit " + wrapper.get() : "" + result;
    } catch (RuntimeException | LinkageError e) {
      return e.getClass() + " " + (e.getCause() == null ? "" : e.getCause().getClass());
    }
  }

  private static Cache cache(ApplicationContext instance, String name) {
    return requireNonNull(instance.getBean(CacheManager.class).getCache(name));
  }

  private static Cache caffeine() {
    return new CaffeineCache(
        "model", Caffeine.newBuilder().executor(Runnable::run).buildAsync(), true);
  }
}
