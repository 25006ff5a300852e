package io.capstan.server.config;

/**
 * Thrown if the configuration prevents the server from starting. The message tells the operator
 * what is wrong, the value found, what is allowed, and what to do.
 */
public final class ConfigException extends RuntimeException {
  public ConfigException(String message) {
    super(message);
  }

  public ConfigException(String message, Throwable cause) {
    super(message, cause);
  }
}
