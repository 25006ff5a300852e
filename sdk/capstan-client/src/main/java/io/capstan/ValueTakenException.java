package io.capstan;

import io.capstan.internal.sdk.request.KeyText;

/**
 * Thrown if a transaction {@linkplain Unique#claim claims} a value that has another owner. Catch it
 * outside the transaction's body: nothing was written then, and the value was certainly taken. The
 * message does not name the owner.
 */
public final class ValueTakenException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final String keyspace;
  private final transient Object value;
  private final transient Object owner;

  ValueTakenException(String keyspace, Object value, Object owner) {
    super("'%s' is already taken in keyspace %s".formatted(KeyText.printed(value), keyspace));
    this.keyspace = keyspace;
    this.value = value;
    this.owner = owner;
  }

  /** Returns the name of the keyspace of the claim rows, which identifies the constraint. */
  public String keyspace() {
    return keyspace;
  }

  /** Returns the value that was claimed. */
  public Object value() {
    return value;
  }

  /** Returns the key of the value's owner. */
  public Object owner() {
    return owner;
  }
}
