package io.capstan.server.storage;

/**
 * Thrown when a store or view is used after being closed, because the node is shutting down or has
 * reopened the store.
 */
public final class StoreClosedException extends IllegalStateException {
  public StoreClosedException(String message) {
    super(message);
  }
}
