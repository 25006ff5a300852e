package io.capstan.spring;

import io.capstan.Capstan;

/** A bean that adjusts the client's builder after the {@code capstan.*} properties are applied. */
@FunctionalInterface
public interface CapstanCustomizer {
  /** Adjusts the builder. A listener set here replaces the Micrometer listener. */
  void customize(Capstan.Builder builder);
}
