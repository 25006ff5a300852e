package io.capstan.spring.cache;

import io.capstan.Level;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The settings of the caches.
 *
 * @param enabled Whether to store caches in Capstan. By default, they are unless the application
 *     configures another provider.
 * @param keyspace Keyspace that stores all caches.
 * @param ttl Time to live of an entry, or 0 for no expiry.
 * @param ttls Time to live by cache name.
 * @param level Consistency level of reads. Only at STRONG do all instances see an eviction at once.
 */
@ConfigurationProperties("capstan.cache")
record CacheProperties(
    @Nullable Boolean enabled,
    @DefaultValue("spring-cache") String keyspace,
    @DefaultValue("1h") Duration ttl,
    @DefaultValue Map<String, Duration> ttls,
    @DefaultValue("strong") ReadLevel level) {
  enum ReadLevel {
    STRONG,
    SESSION,
    EVENTUAL
  }

  CacheProperties {
    if (ttl.isNegative() || ttls.values().stream().anyMatch(Duration::isNegative)) {
      throw new IllegalArgumentException("a cache's TTL cannot be negative; use 0 for no expiry");
    }
  }

  Level clientLevel() {
    return switch (level) {
      case STRONG -> Level.STRONG;
      case SESSION -> Level.SESSION;
      case EVENTUAL -> Level.EVENTUAL;
    };
  }
}
