package io.capstan.spring;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/** A failure that prevents the application from starting, with its remedy. */
final class StartupException extends RuntimeException {
  private final String action;

  StartupException(String problem, String action, RuntimeException cause) {
    super(problem + ": " + cause.getMessage(), cause);
    this.action = action;
  }

  /** The report that Spring Boot prints instead of a stack trace. */
  @Order(Ordered.HIGHEST_PRECEDENCE)
  static final class Analyzer extends AbstractFailureAnalyzer<StartupException> {
    @Override
    protected FailureAnalysis analyze(Throwable root, StartupException cause) {
      return new FailureAnalysis(cause.getMessage(), cause.action, cause);
    }
  }
}
