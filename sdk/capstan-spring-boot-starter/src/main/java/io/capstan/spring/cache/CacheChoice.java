package io.capstan.spring.cache;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.interceptor.CacheAspectSupport;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/** The decision whether Capstan stores the application's caches, which is logged. */
final class CacheChoice implements ConfigurationCondition {
  private static final Log LOG = LogFactory.getLog(CacheChoice.class);
  private static final String ENABLED = "capstan.cache.enabled";

  private static final List<String> PROVIDERS =
      List.of("caffeine", "redis", "jcache", "couchbase", "infinispan", "hazelcast", "cache2k");

  /** The types of beans that only Spring Boot's own cache managers use. */
  private static final List<String> PROVIDER_BEANS =
      Stream.concat(
              Stream.of(
                  "org.springframework.cache.Cache",
                  "com.github.benmanes.caffeine.cache.Caffeine",
                  "com.github.benmanes.caffeine.cache.CaffeineSpec",
                  "org.springframework.data.redis.cache.RedisCacheConfiguration",
                  "javax.cache.CacheManager",
                  "javax.cache.configuration.Configuration"),
              Stream.of(
                      "RedisCacheManagerBuilder",
                      "CouchbaseCacheManagerBuilder",
                      "JCacheManager",
                      "Cache2kBuilder",
                      "CacheManager")
                  .flatMap(name ->
                      Stream.of("autoconfigure.cache.", "cache.autoconfigure.")
                          .map(in -> "org.springframework.boot." + in + name + "Customizer")))
          .toList();

  @Override
  public ConfigurationPhase getConfigurationPhase() {
    return ConfigurationPhase.REGISTER_BEAN;
  }

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    ListableBeanFactory beans = Objects.requireNonNull(context.getBeanFactory());
    if (names(beans, CacheAspectSupport.class).findAny().isEmpty()) {
      return false;
    }
    Boolean enabled = context.getEnvironment().getProperty(ENABLED, Boolean.class);
    Optional<String> own = ownCaches(beans);
    if (own.isPresent()) {
      return log(false, "the application defines " + own.get());
    } else if (enabled != null) {
      return log(enabled, ENABLED + " is " + enabled);
    }
    Optional<String> other = property(context.getEnvironment()).or(() -> bean(context, beans));
    return other.isPresent()
        ? log(
            false,
            other.get() + " configures another provider; " + ENABLED + "=true overrides that")
        : log(true, "no other provider is configured; " + ENABLED + "=false overrides that");
  }

  private static boolean log(boolean chosen, String reason) {
    LOG.info("Caches are " + (chosen ? "" : "not ") + "stored in Capstan, because " + reason);
    return chosen;
  }

  private static Optional<String> ownCaches(ListableBeanFactory beans) {
    return Stream.of(
            names(beans, CacheManager.class),
            Stream.of("cacheResolver").filter(beans::containsBean),
            names(beans, CachingConfigurer.class).filter(name -> suppliesManager(beans, name)))
        .flatMap(names -> names)
        .findFirst()
        .map(name -> "the bean '" + name + "'");
  }

  private static boolean suppliesManager(ListableBeanFactory beans, String configurer) {
    Class<?> type = beans.getType(configurer, false);
    Method method = type == null ? null : ClassUtils.getMethodIfAvailable(type, "cacheManager");
    return method != null
        && !method.getDeclaringClass().getName().startsWith("org.springframework.");
  }

  private static Optional<String> property(Environment environment) {
    if (StringUtils.hasText(environment.getProperty("spring.cache.type"))) {
      return Optional.of("spring.cache.type");
    }
    for (var source : ConfigurationPropertySources.get(environment)) {
      for (String provider : PROVIDERS) {
        var prefix = ConfigurationPropertyName.of("spring.cache." + provider);
        if (source.containsDescendantOf(prefix) == ConfigurationPropertyState.PRESENT) {
          return Optional.of(prefix + ".*");
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> bean(ConditionContext context, ListableBeanFactory beans) {
    ClassLoader classes = context.getClassLoader();
    return PROVIDER_BEANS.stream()
        .filter(type -> ClassUtils.isPresent(type, classes))
        .flatMap(type -> names(beans, ClassUtils.resolveClassName(type, classes)))
        .findFirst()
        .map(name -> "the bean '" + name + "'");
  }

  private static Stream<String> names(ListableBeanFactory beans, Class<?> type) {
    return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false));
  }
}
