package io.capstan.spring;

import static io.capstan.spring.Applications.CLUSTER;
import static io.capstan.spring.Applications.FIRST;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.CapstanException;
import jakarta.annotation.PreDestroy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import reactor.core.scheduler.Scheduler;
import reactor.core.scheduler.Schedulers;

/** Tests that no call of a cache hangs, blocks an event loop, or loses an eviction. */
@Tag("slow")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class CacheLivenessTest {
  private final Scheduler loop = Schedulers.newSingle("event-loop", true);
  private final ExecutorService threads = Executors.newCachedThreadPool();

  static class Statuses {
    @CacheEvict("statuses")
    public void forget(String key) {}
  }

  record Cleaner(Statuses statuses) {
    @PreDestroy
    void stop() {
      statuses.forget("at shutdown");
    }
  }

  /** A key that shares its guard with all others. */
  record Rounded(int value) {
    @Override
    public boolean equals(Object object) {
      return object instanceof Rounded other && value / 10 == other.value / 10;
    }

    @Override
    public int hashCode() {
      return 1;
    }
  }

  @EnableAutoConfiguration
  @EnableCaching
  @Import({Statuses.class, Cleaner.class})
  static class Application {}

  @AfterEach
  void stopThreads() {
    loop.dispose();
    threads.shutdownNow();
  }

  @Test
  void aBeanCanEvictWhileItIsDestroyed() {
    cache(FIRST, "statuses").put("at shutdown", "up");
    start(CLUSTER.seeds().get(0), "60s").close();
    assertNull(cache(FIRST, "statuses").get("at shutdown"));
  }

  @Test
  void writesOnAnEventLoopReturnAtOnceAndKeepTheirOrder() throws IOException {
    try (var network = new Forwarder(CLUSTER.seeds().get(0));
        var instance = start(network.address(), "60s")) {
      Cache cache = cache(instance, "loop");
      var release = new CompletableFuture<Boolean>();
      network.beforeEachRequest(release::join);
      onLoop(() -> {
        cache.put("cleared", 1);
        cache.clear();
        cache.put("evicted", 1);
        cache.evict("evicted");
        for (int i = 1; i <= 50; i++) {
          cache.put("written", i);
        }
      });
      CompletableFuture<?> read = requireNonNull(cache.retrieve("written"));
      release.complete(true);
      assertEquals(50, ((Cache.ValueWrapper) read.join()).get());
      assertNull(cache.get("cleared"));
      assertNull(cache.get("evicted"));
    }
  }

  @Test
  void aKnownOutageHasAShortDeadlineAndItsEvictionsAreRepeated() throws IOException {
    Cache other = cache(FIRST, "outage");
    other.put("thrown", 1);
    other.put("unreported", 1);
    try (var network = new Forwarder(CLUSTER.seeds().get(0));
        var instance = start(network.address(), "3s")) {
      Cache cache = cache(instance, "outage");
      network.beforeEachRequest(CacheLivenessTest::dropConnection);
      assertThrows(CapstanException.class, () -> cache.get("first"));
      var failure = assertThrows(CapstanException.class, () -> cache.evict("thrown"));
      assertTrue(failure.toString().contains("25 ms"), failure::toString);
      onLoop(() -> cache.evict("unreported"));
      assertNull(cache.get("unreported"));
      assertEquals(1, other.get("unreported", Integer.class));
      network.beforeEachRequest(() -> {});
      while (other.get("thrown") != null || other.get("unreported") != null) {
        assertFalse(Thread.interrupted());
      }
      cache.put("first", 2);
      assertEquals(2, cache.get("first", Integer.class));
    }
  }

  @Test
  void loadsThatNestInOppositeOrderFinish() {
    Cache left = cache(FIRST, "left");
    Cache right = cache(FIRST, "right");
    var bothLoading = new CyclicBarrier(2);
    var one = CompletableFuture.supplyAsync(() -> nest(left, right, bothLoading), threads);
    assertEquals("inner", nest(right, left, bothLoading));
    assertEquals("inner", one.join());
  }

  @Test
  void aLoadThatNestsOnAnotherThreadFinishes() {
    Cache cache = cache(FIRST, "handed over");
    assertEquals(
        "outer inner",
        cache.get("k", () -> "outer " + threads.submit(() -> cache.get("k", () -> "inner")).get()));
    assertEquals("outer inner", cache.get("k", String.class));
  }

  @Test
  void aNestedRetrievalFinishes() {
    Cache cache = cache(FIRST, "nested futures");
    assertEquals(
        1, cache.retrieve("k", () -> cache.retrieve("k", () -> completedFuture(1))).join());
  }

  @Test
  void aCallbackOfALoadCanEvictItsKey() {
    Cache cache = cache(FIRST, "callbacks");
    var source = new CompletableFuture<Integer>();
    var evicted = cache.retrieve("k", () -> source).thenApply(value -> cache.evictIfPresent("k"));
    source.complete(1);
    assertTrue(evicted.join());
  }

  @Test
  void allFailedEvictionsOfAGroupAreRepeated() throws IOException {
    var evicted = new Rounded(10);
    try (var network = new Forwarder(CLUSTER.seeds().get(0));
        var instance = start(network.address(), "3s")) {
      Cache cache = cache(instance, "groups");
      cache.put(evicted, 1);
      network.beforeEachRequest(CacheLivenessTest::dropConnection);
      assertThrows(CapstanException.class, () -> cache.evict(evicted));
      assertThrows(CapstanException.class, () -> cache.evict(new Rounded(20)));
      network.beforeEachRequest(() -> {});
      while (cache(FIRST, "groups").get(evicted) != null) {
        assertFalse(Thread.interrupted());
      }
    }
  }

  @Test
  void aPutBecomesAnEvictionIfTooManyBytesAreQueued() throws IOException {
    try (var network = new Forwarder(CLUSTER.seeds().get(0));
        var instance = start(network.address(), "60s")) {
      Cache cache = cache(instance, "large");
      var release = new CompletableFuture<Boolean>();
      network.beforeEachRequest(release::join);
      for (int i = 0; i < 35; i++) {
        onLoop(() -> cache.put("k", new byte[1_000_000]));
      }
      release.complete(true);
      assertNull(cache.get("k"));
      onLoop(() -> cache.put("k", new byte[1_000_000]));
      assertEquals(1_000_000, requireNonNull(cache.get("k", byte[].class)).length);
    }
  }

  @Test
  void cancellationsLeaveAKeyUsable() {
    Cache cache = cache(FIRST, "canceled");
    var started = new CompletableFuture<Boolean>();
    var source = new CompletableFuture<Integer>();
    var first =
        cache.retrieve(
            "k",
            () -> {
              started.complete(true);
              return source;
            });
    started.join();
    cache.retrieve("k", () -> completedFuture(2)).cancel(true);
    source.cancel(true);
    assertThrows(CompletionException.class, first::join);
    assertEquals(2, cache.retrieve("k", () -> completedFuture(2)).join());
  }

  private static String nest(Cache outer, Cache inner, CyclicBarrier bothLoading) {
    return requireNonNull(
        outer.get(
            "k",
            () -> {
              bothLoading.await();
              return inner.get("k", () -> "inner");
            }));
  }

  private static void dropConnection() {
    throw new UncheckedIOException(new IOException("the test drops the connection"));
  }

  private void onLoop(Runnable task) {
    CompletableFuture.runAsync(task, loop::schedule).join();
  }

  private static Cache cache(ConfigurableApplicationContext instance, String name) {
    return requireNonNull(instance.getBean(CacheManager.class).getCache(name));
  }

  private static ConfigurableApplicationContext start(String seed, String deadline) {
    return new SpringApplicationBuilder(Application.class)
        .properties(
            "spring.main.web-application-type=none",
            "capstan.seeds=" + seed,
            "capstan.seeds-only=true",
            "capstan.deadline=" + deadline)
        .run();
  }
}
