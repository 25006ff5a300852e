package io.capstan.spring.session;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.ConfigurationCondition;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.session.ReactiveSessionRepository;
import org.springframework.session.SessionRepository;
import org.springframework.util.ClassUtils;

/**
 * The condition that a property chooses Capstan for HTTP sessions, or that the application has no
 * other store. It looks for modules and properties as well as beans, because Spring Boot configures
 * its stores later.
 */
final class StoreChoice implements ConfigurationCondition {
  private static final Log LOG = LogFactory.getLog(StoreChoice.class);
  private static final String ENABLED = "capstan.http-session.enabled";

  /** One class of each module of Spring Session. */
  private static final List<String> MODULES =
      List.of(
          "org.springframework.session.jdbc.JdbcIndexedSessionRepository",
          "org.springframework.session.data.redis.RedisSessionRepository",
          "org.springframework.session.data.mongo.MongoIndexedSessionRepository",
          "org.springframework.session.data.gemfire.GemFireOperationsSessionRepository",
          "org.springframework.session.hazelcast.HazelcastIndexedSessionRepository",
          "com.hazelcast.spring.session.HazelcastIndexedSessionRepository",
          "org.mongodb.spring.session.MongoIndexedSessionRepository");

  /** The groups of a store's properties under {@code spring.session}. */
  private static final List<String> PROPERTIES =
      List.of("jdbc", "redis", "mongodb", "hazelcast", "data");

  @Override
  public ConfigurationPhase getConfigurationPhase() {
    return ConfigurationPhase.REGISTER_BEAN;
  }

  @Override
  public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
    return objection(requireNonNull(context.getBeanFactory()), context.getEnvironment()).isEmpty();
  }

  /** Logs in one line where the sessions are stored, and why. */
  static void log(
      ConfigurableListableBeanFactory beans,
      Environment environment,
      HttpSessionProperties properties) {
    if (beans.getBeanNamesForType(CapstanSessionRepository.class).length > 0) {
      LOG.info("HTTP sessions are stored in Capstan's keyspace '" + properties.keyspace() + "'");
      return;
    }
    Optional<String> repository =
        bean(beans, SessionRepository.class).or(() -> bean(beans, ReactiveSessionRepository.class));
    String reason =
        objection(beans, environment)
            .or(() -> repository.map(name -> "the application has that bean"))
            .orElse("the starter stores only those of servlet applications");
    String line =
        "HTTP sessions are stored in %s, not in Capstan, because %s"
            .formatted(repository.orElse("the web server"), reason);
    if (choice(environment).orElse(repository.isEmpty())) {
      LOG.warn(line);
    } else {
      LOG.info(line);
    }
  }

  /** Returns the reason to leave the sessions to another store. */
  private static Optional<String> objection(
      ConfigurableListableBeanFactory beans, Environment environment) {
    Optional<Boolean> choice = choice(environment);
    if (choice.isPresent()) {
      return choice.get() ? Optional.empty() : Optional.of(ENABLED + " is false");
    }
    return property(environment)
        .map(name -> name + " is set")
        .or(() -> module(beans).map(name -> name + " is on the class path"))
        .or(() -> bean(beans, ReactiveSessionRepository.class).map(name -> name + " is a bean"))
        .map(reason -> reason + "; to choose Capstan, set " + ENABLED + "=true");
  }

  /** Returns whether the application's properties choose or reject Capstan, if they do either. */
  private static Optional<Boolean> choice(Environment environment) {
    Binder binder = Binder.get(environment);
    if (binder.bind(ENABLED, Boolean.class).isBound()) {
      return Optional.of(binder.bind(ENABLED, Boolean.class).get());
    }
    return binder.bind("capstan.http-session.keyspace", String.class).isBound()
        ? Optional.of(true)
        : Optional.empty();
  }

  private static Optional<String> property(Environment environment) {
    Binder binder = Binder.get(environment);
    if (binder.bind("spring.session.store-type", String.class).isBound()) {
      return Optional.of("spring.session.store-type");
    }
    Bindable<Map<String, Object>> group = Bindable.mapOf(String.class, Object.class);
    return PROPERTIES.stream()
        .map(name -> "spring.session." + name)
        .filter(prefix -> binder.bind(prefix, group).isBound())
        .findFirst()
        .map(prefix -> prefix + ".*");
  }

  /** Looks for class files, because a module's classes may not load without its optional parts. */
  private static Optional<String> module(ConfigurableListableBeanFactory beans) {
    ClassLoader classes = requireNonNull(beans.getBeanClassLoader());
    return MODULES.stream()
        .filter(name -> classes.getResource(name.replace('.', '/') + ".class") != null)
        .findFirst()
        .map(ClassUtils::getShortName);
  }

  /** Returns the class name of a bean of that type. */
  private static Optional<String> bean(ConfigurableListableBeanFactory beans, Class<?> type) {
    return Stream.of(beans.getBeanNamesForType(type, true, false))
        .findFirst()
        .map(name -> beans.getType(name, false))
        .map(ClassUtils::getShortName);
  }
}
