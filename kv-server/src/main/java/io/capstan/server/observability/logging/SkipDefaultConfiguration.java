package io.capstan.server.observability.logging;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.core.spi.ContextAwareBase;

/**
 * A Logback service that keeps a starting node from parsing {@code logback.xml}, which is slow and
 * which {@link Logging} replaces at once. It has no effect in any other program.
 */
public final class SkipDefaultConfiguration extends ContextAwareBase implements Configurator {
  private static volatile boolean enabled;

  /** Enables the skip. Takes effect only if Logback has not started yet. */
  static void enable() {
    enabled = true;
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    return enabled ? ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY : ExecutionStatus.INVOKE_NEXT_IF_ANY;
  }
}
