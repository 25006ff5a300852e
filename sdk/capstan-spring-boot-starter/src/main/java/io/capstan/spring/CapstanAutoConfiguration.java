package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.Codec;
import io.capstan.observe.MicrometerListener;
import io.capstan.spring.codec.ObjectCodec;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.stream.Stream;
import org.springframework.beans.BeansException;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.io.ResourceLoader;

/** The auto-configuration of the client, its keyspaces, metrics, health and session tokens. */
@AutoConfiguration
@EnableConfigurationProperties(CapstanProperties.class)
@Import({HealthConfiguration.class, SessionTokenConfiguration.class})
public final class CapstanAutoConfiguration {
  CapstanAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  Capstan capstan(
      CapstanProperties properties,
      ObjectProvider<CapstanCustomizer> customizers,
      ApplicationContext context) {
    boolean customized =
        Stream.of(
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(
                    context, CapstanCustomizer.class))
            .anyMatch(name -> !name.equals("capstanMetrics"));
    try {
      Capstan.Builder builder = properties.toBuilder(context.getEnvironment(), customized);
      customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
      return builder.build();
    } catch (BeansException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new StartupException(
          "The Capstan client is misconfigured", "Correct the capstan.* properties.", e);
    }
  }

  @Bean
  static ClusterInitializer capstanClusterInitializer(ConfigurableListableBeanFactory beans) {
    return new ClusterInitializer(beans);
  }

  @Bean
  CapstanJson capstanJson(BeanFactory beans) {
    return new CapstanJson(beans);
  }

  @Bean(defaultCandidate = false)
  @ConditionalOnMissingBean(name = ObjectCodec.BEAN_NAME)
  Codec<Object> capstanObjectCodec(ResourceLoader resources) {
    return new ObjectCodec(resources.getClassLoader());
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(MeterRegistry.class)
  static class Metrics {
    @Bean
    @Order(Ordered.HIGHEST_PRECEDENCE)
    CapstanCustomizer capstanMetrics(ObjectProvider<MeterRegistry> registries) {
      return builder ->
          registries.ifUnique(registry -> builder.listener(new MicrometerListener(registry)));
    }
  }
}
