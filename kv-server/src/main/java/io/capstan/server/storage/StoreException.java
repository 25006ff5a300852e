package io.capstan.server.storage;

import org.jspecify.annotations.Nullable;

/** Thrown when the disk or storage engine fails. A write in progress may not have been stored. */
public class StoreException extends RuntimeException {
  public StoreException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }
}
