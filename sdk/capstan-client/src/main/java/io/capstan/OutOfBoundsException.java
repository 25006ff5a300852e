package io.capstan;

import org.jspecify.annotations.Nullable;

/** Thrown if an increment in a transaction violates its {@link Bounds}. Nothing was written. */
public final class OutOfBoundsException extends RefusedException {
  private static final long serialVersionUID = 1;

  private final String keyspace;
  private final transient Object key;
  private final long value;

  OutOfBoundsException(
      @Nullable String message, Throwable cause, String keyspace, Object key, long value) {
    super(Failure.OUT_OF_BOUNDS, message, cause);
    this.keyspace = keyspace;
    this.key = key;
    this.value = value;
  }

  public String keyspace() {
    return keyspace;
  }

  /** Returns the key that was passed to the increment. It is not serialized with the exception. */
  public Object key() {
    return key;
  }

  /** Returns the row's number just before the increment, or 0 if there was no row. */
  public long value() {
    return value;
  }

  @Override
  CapstanException withCallerStack() {
    return new OutOfBoundsException(getMessage(), this, keyspace, key, value);
  }
}
