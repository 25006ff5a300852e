package io.capstan;

/** Thrown if a codec cannot decode a stored key or value. This is not a fault in the store. */
public final class CodecException extends RuntimeException {
  private static final long serialVersionUID = 1;

  CodecException(String message, Throwable cause) {
    super(message, cause);
  }
}
