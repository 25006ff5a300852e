package io.capstan.spring;

import io.capstan.Capstan;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** The health indicator, whose interface is in different packages in Spring Boot 3 and 4. */
@Configuration(proxyBeanMethods = false)
final class HealthConfiguration {
  private static final String ENABLED =
      "${management.health.capstan.enabled:${management.health.defaults.enabled:true}}";

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(HealthIndicator.class)
  @ConditionalOnExpression(ENABLED)
  static class Boot4 {
    @Bean
    @ConditionalOnMissingBean(name = "capstanHealthIndicator")
    HealthIndicator capstanHealthIndicator(Capstan client, CapstanProperties properties) {
      HealthProbe probe = new HealthProbe(client, properties.health().timeout());
      return () -> {
        HealthProbe.Result result = probe.check();
        return Health.status(result.status()).withDetails(result.details()).build();
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(org.springframework.boot.actuate.health.HealthIndicator.class)
  @ConditionalOnExpression(ENABLED)
  static class Boot3 {
    @Bean
    @ConditionalOnMissingBean(name = "capstanHealthIndicator")
    org.springframework.boot.actuate.health.HealthIndicator capstanHealthIndicator(
        Capstan client, CapstanProperties properties) {
      HealthProbe probe = new HealthProbe(client, properties.health().timeout());
      return () -> {
        HealthProbe.Result result = probe.check();
        return org.springframework.boot.actuate.health.Health.status(result.status())
            .withDetails(result.details())
            .build();
      };
    }
  }
}
