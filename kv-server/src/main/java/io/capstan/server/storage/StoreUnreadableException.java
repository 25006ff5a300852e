package io.capstan.server.storage;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when part of a store's files is unreadable or corrupt. Retrying does not help, but the
 * rest of the store is unaffected.
 */
public class StoreUnreadableException extends StoreException {
  public StoreUnreadableException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
