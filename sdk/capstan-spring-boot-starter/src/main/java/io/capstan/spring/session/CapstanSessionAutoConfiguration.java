package io.capstan.spring.session;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.KeyspaceSpec;
import io.capstan.spring.CapstanAutoConfiguration;
import io.capstan.spring.codec.ObjectCodec;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.stream.Stream;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.convert.DurationStyle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.session.MapSession;
import org.springframework.session.SessionRepository;
import org.springframework.session.config.annotation.web.http.EnableSpringHttpSession;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import org.springframework.web.servlet.DispatcherServlet;
import org.springframework.web.servlet.support.SessionFlashMapManager;

/** The session repository. Spring Boot registers its filter and configures its cookie. */
@AutoConfiguration(
    after = CapstanAutoConfiguration.class,
    beforeName = {
      CapstanSessionAutoConfiguration.BOOT_3,
      CapstanSessionAutoConfiguration.BOOT_4,
      "org.springframework.boot.session.jdbc.autoconfigure.JdbcSessionAutoConfiguration",
      "org.springframework.boot.session.data.redis.autoconfigure.SessionDataRedisAutoConfiguration"
    })
@AutoConfigureOrder(Ordered.LOWEST_PRECEDENCE) // after stores that StoreChoice does not know
@ConditionalOnClass(SessionRepository.class)
@ConditionalOnWebApplication
@EnableConfigurationProperties(HttpSessionProperties.class)
final class CapstanSessionAutoConfiguration {
  static final String BOOT_3 =
      "org.springframework.boot.autoconfigure.session.SessionAutoConfiguration";
  static final String BOOT_4 =
      "org.springframework.boot.session.autoconfigure.SessionAutoConfiguration";

  @Bean
  SmartInitializingSingleton capstanSessionStoreLog(
      ConfigurableListableBeanFactory beans,
      Environment environment,
      HttpSessionProperties properties) {
    return () -> StoreChoice.log(beans, environment, properties);
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
  @ConditionalOnBean(name = ObjectCodec.BEAN_NAME)
  @ConditionalOnMissingBean(SessionRepository.class)
  @Conditional(StoreChoice.class)
  @EnableSpringHttpSession
  static class InCapstan {
    @Bean
    @ConditionalOnMissingBean(name = "capstanSessionKeyspace")
    KeyspaceSpec capstanSessionKeyspace(HttpSessionProperties properties) {
      return KeyspaceSpec.strong(properties.keyspace()).hashTags();
    }

    @Bean
    CapstanSessionRepository sessionRepository(
        Capstan client,
        HttpSessionProperties properties,
        @Qualifier(ObjectCodec.BEAN_NAME) Codec<Object> codec,
        Environment environment) {
      if (Stream.of(BOOT_3, BOOT_4)
          .noneMatch(name -> ClassUtils.isPresent(name, getClass().getClassLoader()))) {
        throw new IllegalStateException(
            "Spring Boot 4 needs org.springframework.boot:spring-boot-session to configure the session cookie; add that dependency, or set capstan.http-session.enabled=false");
      }
      return new CapstanSessionRepository(
          new SessionStore(client, properties.keyspace()),
          new AttributeCodec(
              codec instanceof ObjectCodec own ? own.allowingCompatibleChanges() : codec),
          timeout(environment));
    }

    private static Duration timeout(Environment environment) {
      return Stream.of("spring.session.timeout", "server.servlet.session.timeout")
          .map(environment::getProperty)
          .filter(StringUtils::hasText)
          .findFirst()
          .map(text -> DurationStyle.detectAndParse(text, ChronoUnit.SECONDS))
          .orElse(MapSession.DEFAULT_MAX_INACTIVE_INTERVAL);
    }

    /** The changes that keep Spring MVC from loading the session for every request. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(DispatcherServlet.class)
    static class LazySessions {
      /**
       * Keeps Spring MVC from loading the session on every request. This needs a post-processor,
       * because the flash map manager of {@code @EnableWebMvc} cannot be overridden.
       */
      @Bean
      static BeanPostProcessor capstanLazySessions(Environment environment) {
        return new BeanPostProcessor() {
          @Override
          public Object postProcessBeforeInitialization(Object bean, String name) {
            if (bean instanceof DispatcherServlet servlet
                && !environment.containsProperty("spring.mvc.publish-request-handled-events")) {
              servlet.setPublishEvents(false); // each event contains the session ID and the user
            }
            return bean.getClass() == SessionFlashMapManager.class
                ? new LazyFlashMaps(((SessionFlashMapManager) bean).getFlashMapTimeout())
                : bean;
          }
        };
      }
    }
  }
}
