package io.capstan.server.files;

/**
 * Thrown if a node must not use a data directory because it belongs to another node, is locked by
 * another process, or has an untrustworthy identity. The message tells the operator what to do.
 */
public final class IdentityException extends RuntimeException {
  public IdentityException(String message) {
    super(message);
  }
}
