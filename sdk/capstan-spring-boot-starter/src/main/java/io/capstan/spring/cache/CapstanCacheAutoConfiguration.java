package io.capstan.spring.cache;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.KeyspaceSpec;
import io.capstan.spring.CapstanAutoConfiguration;
import io.capstan.spring.codec.ObjectCodec;
import io.micrometer.core.instrument.MeterRegistry;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cache.CacheManager;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;

/** The cache manager of applications that enable caching and choose no other provider. */
@AutoConfiguration(
    after = CapstanAutoConfiguration.class,
    beforeName = {
      "org.springframework.boot.autoconfigure.cache.CacheAutoConfiguration",
      "org.springframework.boot.cache.autoconfigure.CacheAutoConfiguration"
    })
@ConditionalOnBean(value = CacheAspectSupport.class, name = ObjectCodec.BEAN_NAME)
@Conditional(CacheChoice.class)
@EnableConfigurationProperties(CacheProperties.class)
final class CapstanCacheAutoConfiguration {
  @Bean
  @ConditionalOnMissingBean(name = "capstanCacheKeyspace")
  KeyspaceSpec capstanCacheKeyspace(CacheProperties properties) {
    return KeyspaceSpec.strong(properties.keyspace());
  }

  @Bean
  CacheManager cacheManager(
      Capstan client,
      CacheProperties properties,
      @Qualifier(ObjectCodec.BEAN_NAME) Codec<Object> codec,
      ObjectProvider<Caches.Listener> listeners) {
    return new Caches(client, properties, codec, listeners.getIfAvailable(() -> cache -> {}));
  }

  @Bean
  ShutdownOrder capstanCacheShutdownOrder(ConfigurableListableBeanFactory beans) {
    return new ShutdownOrder(beans, "cacheManager");
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  static class Metrics {
    /** Spring Boot itself would bind only the caches that exist at startup. */
    @Bean
    Caches.Listener capstanCacheMetrics(ObjectProvider<MeterRegistry> registries) {
      return cache -> registries.ifUnique(new CacheMetrics(cache)::bindTo);
    }
  }
}
