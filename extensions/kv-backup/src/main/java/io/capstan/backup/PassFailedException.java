package io.capstan.backup;

/**
 * A transient failure after which all STRONG shards need new checkpoints. The message is the
 * reason.
 */
final class PassFailedException extends RuntimeException {
  private static final long serialVersionUID = 1;

  PassFailedException(String reason) {
    super(reason);
  }
}
