package io.capstan;

/** A stored key or value that the keyspace's codec cannot read; nothing is wrong with the store. */
public final class CodecException extends RuntimeException {
  private static final long serialVersionUID = 1;

  CodecException(String message, Throwable cause) {
    super(message, cause);
  }
}
