package io.capstan.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.github.benmanes.caffeine.cache.Caffeine;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;

@Tag("slow")
class CacheChoiceTest {
  @EnableAutoConfiguration
  @EnableCaching
  static class Application {}

  static class WithCaffeineBean extends Application {
    @Bean
    Caffeine<Object, Object> caffeine() {
      return Caffeine.newBuilder();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "spring.cache.cache-names=a, Caches",
    "spring.cache.caffeine.spec=maximumSize=1, CaffeineCacheManager",
    "spring.cache.redis.time-to-live=1s, CaffeineCacheManager",
    "spring.cache.type=simple capstan.cache.ttl=1m, ConcurrentMapCacheManager",
    "spring.cache.type=simple capstan.cache.enabled=true, Caches",
    "capstan.cache.enabled=false, CaffeineCacheManager"
  })
  void aConfiguredProviderWinsUnlessCapstanIsChosen(String properties, String manager) {
    assertEquals(manager, manager(Application.class, properties.split(" ")));
  }

  @Test
  void aProvidersBeanConfiguresIt() {
    assertEquals("CaffeineCacheManager", manager(WithCaffeineBean.class));
  }

  private static String manager(Class<?> application, String... properties) {
    try (var context =
        new SpringApplicationBuilder(application)
            .properties(
                "spring.main.web-application-type=none",
                "spring.main.lazy-initialization=true",
                "capstan.seeds=" + Applications.CLUSTER.seeds().get(0))
            .properties(properties)
            .run()) {
      return context.getBean(CacheManager.class).getClass().getSimpleName();
    }
  }
}
