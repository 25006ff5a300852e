package io.capstan.spring.cache;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.cache.CacheMeterBinder;
import org.jspecify.annotations.Nullable;

/** The standard meters of one cache, with the tags that Spring Boot gives other providers. */
final class CacheMetrics extends CacheMeterBinder<CapstanCache> {
  private final CapstanCache.Statistics statistics;

  CacheMetrics(CapstanCache cache) {
    super(
        cache, cache.getName(), Tags.of("cache.manager", "cacheManager", "name", cache.getName()));
    this.statistics = cache.statistics();
  }

  @Override
  protected long hitCount() {
    return statistics.hits().sum();
  }

  @Override
  protected Long missCount() {
    return statistics.misses().sum();
  }

  @Override
  protected long putCount() {
    return statistics.puts().sum();
  }

  @Override
  protected @Nullable Long size() {
    return null;
  }

  @Override
  protected @Nullable Long evictionCount() {
    return null;
  }

  @Override
  protected void bindImplementationSpecificMetrics(MeterRegistry registry) {}
}
