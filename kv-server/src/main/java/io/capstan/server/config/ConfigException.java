package io.capstan.server.config;

import org.jspecify.annotations.Nullable;

/**
 * Thrown if the configuration prevents the server from starting. The message tells the operator
 * what is wrong, the value found, what is allowed, and what to do.
 */
public final class ConfigException extends RuntimeException {
  private final boolean isTransient;

  public ConfigException(String message) {
    this(message, null, false);
  }

  public ConfigException(String message, Throwable cause) {
    this(message, cause, false);
  }

  private ConfigException(String message, @Nullable Throwable cause, boolean isTransient) {
    super(message, cause);
    this.isTransient = isTransient;
  }

  /** Creates an exception for a condition that may clear, such as a port that is in use. */
  public static ConfigException ofTransient(String message, Throwable cause) {
    return new ConfigException(message, cause, true);
  }

  /** Returns true if a later start with the same configuration may succeed. */
  public boolean isTransient() {
    return isTransient;
  }
}
