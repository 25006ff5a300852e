package io.capstan.server.storage.files;

/**
 * Thrown if a node must not use a data directory because it belongs to another node, is locked by
 * another process, or has an untrustworthy identity. The message tells the operator what to do.
 */
public final class IdentityException extends RuntimeException {
  private final boolean wrongDirectory;

  public IdentityException(String message) {
    this(message, false);
  }

  private IdentityException(String message, boolean wrongDirectory) {
    super(message);
    this.wrongDirectory = wrongDirectory;
  }

  static IdentityException wrongDirectory(String message) {
    return new IdentityException(message, true);
  }

  /** Returns true if the directory belongs to another program or release. */
  public boolean isWrongDirectory() {
    return wrongDirectory;
  }
}
