package io.capstan.server.storage;

import java.nio.file.Path;

/**
 * Thrown when a write fails because the disk is full. Reads continue, and writes resume a few
 * seconds after space is freed.
 */
public final class StoreFullException extends StoreException {
  public StoreFullException(Path directory, Throwable cause) {
    super("The store at " + directory + " is out of disk space: " + cause.getMessage(), cause);
  }
}
