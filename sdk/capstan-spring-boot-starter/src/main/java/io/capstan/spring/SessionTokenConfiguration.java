package io.capstan.spring;

import io.capstan.Capstan;
import io.capstan.Session;
import jakarta.servlet.DispatcherType;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/** The session token filter, and controller parameters of type {@link Session}. */
@Configuration(proxyBeanMethods = false)
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBooleanProperty(name = "capstan.session-token.enabled", matchIfMissing = true)
final class SessionTokenConfiguration {
  /** After Spring Session's filter, and before Spring Security's, whose callbacks may read rows. */
  private static final int ORDER = Ordered.HIGHEST_PRECEDENCE + 100;

  @Bean
  FilterRegistrationBean<SessionTokenFilter> capstanSessionTokenFilter(
      ObjectProvider<Capstan> clients, CapstanProperties properties) {
    // Lazy, because Tomcat creates filters early, and would report the client's threads as leaks.
    Supplier<Capstan> client = SingletonSupplier.of(() -> clients.getObject());
    var registration =
        new FilterRegistrationBean<>(
            new SessionTokenFilter(client, properties.sessionToken().cookieName()));
    registration.setDispatcherTypes(
        DispatcherType.REQUEST, DispatcherType.ASYNC, DispatcherType.ERROR);
    registration.setOrder(ORDER);
    return registration;
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.web.servlet.DispatcherServlet")
  static class Mvc {
    @Bean
    WebMvcConfigurer capstanSessionParameters() {
      return new SessionParameters();
    }
  }
}
