package io.capstan.server.core;

/**
 * Thrown for a log entry that this release cannot read, because of a bug or because a later release
 * wrote it. The replica must stop, since continuing would make it diverge.
 */
public final class UnknownCommandException extends RuntimeException {
  public UnknownCommandException(String what) {
    super("The log holds " + what + ". This release cannot apply it; start the one that wrote it.");
  }

  public UnknownCommandException(String what, Throwable cause) {
    super(
        "The log holds " + what + ". This release cannot apply it; start the one that wrote it.",
        cause);
  }
}
