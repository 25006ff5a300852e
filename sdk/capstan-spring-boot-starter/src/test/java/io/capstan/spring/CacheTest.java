package io.capstan.spring;

import static io.capstan.spring.Applications.FIRST;
import static io.capstan.spring.Applications.SECOND;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.Keyspace;
import io.capstan.Level;
import io.capstan.spring.SampleApplication.Catalog;
import io.capstan.spring.SampleApplication.Product;
import io.capstan.spring.codec.KeyText;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;

@Tag("slow")
class CacheTest {
  private final Catalog first = FIRST.getBean(Catalog.class);
  private final Catalog second = SECOND.getBean(Catalog.class);
  private final Keyspace<String, byte[]> rows =
      FIRST
          .getBean(Capstan.class)
          .keyspace("spring-cache", Codec.utf8(), Codec.bytes())
          .at(Level.STRONG);

  @Test
  void instancesShareRecordsNullsAndEvictions() {
    var tea = Optional.of(new Product("tea", Instant.EPOCH));
    first.find("tea", () -> tea);
    assertEquals(tea, second.find("tea", Optional::empty));
    assertTrue(cache("catalog").evictIfPresent("tea"));
    assertEquals(Optional.empty(), second.find("tea", Optional::empty));
    assertEquals(Optional.empty(), first.find("tea", () -> tea));
  }

  @Test
  void aHundredSynchronizedCallersLoadOnce() {
    AtomicInteger loads = new AtomicInteger();
    Applications.inParallel(
        100, i -> assertEquals("1", first.findOnce("once", () -> "" + loads.incrementAndGet())));
  }

  @Test
  void aLoaderRunsOnTheCallersThreadAndItsFailureIsNotCached() {
    assertThrows(
        ArithmeticException.class,
        () ->
            first.findOnce(
                "failing",
                () -> {
                  throw new ArithmeticException();
                }));
    assertEquals(
        Thread.currentThread().getName(),
        first.findOnce("failing", () -> Thread.currentThread().getName()));
  }

  @Test
  void futuresAreCached() {
    assertEquals("one", first.findAsync("future", "one").join());
    assertEquals("one", second.findAsync("future", "two").join());
    assertNull(first.findAsync("null future", null).join());
    assertNull(second.findAsync("null future", "two").join());
    assertEquals(
        1, cache("futures").retrieve("key", () -> CompletableFuture.completedFuture(1)).join());
    assertEquals(
        1, cache("futures").retrieve("key", () -> CompletableFuture.completedFuture(2)).join());
  }

  @Test
  void anEvictionDuringALoadDiscardsItsResult() {
    Cache cache = cache("racing");
    assertEquals(
        "stale",
        cache.get(
            "key",
            () -> {
              cache.evict("key");
              return "stale";
            }));
    assertNull(cache.get("key"));
  }

  @Test
  void clearSparesOtherCaches() {
    List<String> others = List.of("ab", "a:", "a\":");
    cache("a").put("k".repeat(10_000), 1);
    others.forEach(name -> cache(name).put("k", 2));
    cache("a").clear();
    assertNull(cache("a").get("k".repeat(10_000)));
    others.forEach(name -> assertEquals(2, cache(name).get("k", Integer.class)));
  }

  @Test
  void anUndecodableEntryIsAbsentAndOnePutIfAbsentReplacesIt() {
    rows.put("\"old\":\"k\"", new byte[] {1, 2, 3});
    assertNull(cache("old").get("k"));
    List<Integer> winners = new CopyOnWriteArrayList<>();
    Applications.inParallel(
        10,
        i -> {
          if (cache("old").putIfAbsent("k", i) == null) {
            winners.add(i);
          }
        });
    assertEquals(List.of(requireNonNull(cache("old").get("k", Integer.class))), winners);
  }

  @Test
  void anOversizedValueEvictsTheOldOne() {
    cache("large").put("k", new byte[1_000_000]);
    assertNotNull(cache("large").get("k"));
    cache("large").put("k", new byte[1 << 20]);
    assertNull(cache("large").get("k"));
  }

  @Test
  void putIfAbsentSkipsAnOversizedValue() {
    assertNull(cache("large").putIfAbsent("absent", new byte[1 << 20]));
    assertNull(cache("large").get("absent"));
    cache("large").put("present", 1);
    assertEquals(1, requireNonNull(cache("large").putIfAbsent("present", new byte[1 << 20])).get());
  }

  @Test
  void release4SharesItsRowsAndSeesEvictions() {
    Object computed = new SampleKeys.Listed("a", DayOfWeek.MONDAY);
    String row = "\"rolling\":" + KeyText.of(computed);
    rows.put(row, new byte[0]);
    assertNotNull(cache("rolling").get(computed));
    cache("rolling").put(computed, 1);
    assertTrue(rows.delete(row));
    assertNull(cache("rolling").get(computed));

    Object entity = new SampleKeys.Entity(1, "ann");
    rows.put("\"rolling\":" + KeyText.of(entity), new byte[0]);
    cache("rolling").evict(entity);
    assertEquals(Optional.empty(), rows.get("\"rolling\":" + KeyText.of(entity)));
  }

  @Test
  void eachCacheHasItsTtlAndMeters() {
    Map.of("shortLived", 20, "other", 60)
        .forEach((name, minutes) -> {
          Instant before = Instant.now().minusSeconds(1);
          cache(name).put("k", 1);
          Instant written =
              rows.entry('"' + name + "\":\"k\"")
                  .orElseThrow()
                  .expiresAt()
                  .orElseThrow()
                  .minus(Duration.ofMinutes(minutes));
          assertTrue(written.isAfter(before) && written.isBefore(Instant.now().plusSeconds(1)));
          cache(name).get("k");
          assertEquals(
              1,
              FIRST
                  .getBean(MeterRegistry.class)
                  .get("cache.gets")
                  .tags("cache", name, "result", "hit")
                  .functionCounter()
                  .count());
        });
  }

  private static Cache cache(String name) {
    return requireNonNull(FIRST.getBean(CacheManager.class).getCache(name));
  }
}
