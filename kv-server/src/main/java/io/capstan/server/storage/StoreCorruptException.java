package io.capstan.server.storage;

import java.nio.file.Path;

/** Thrown when a store's files are corrupt and their contents cannot be trusted. */
public final class StoreCorruptException extends StoreUnreadableException {
  private final String found;

  public StoreCorruptException(Path path, Throwable cause) {
    super(
        "The store at "
            + path
            + " is corrupt: "
            + cause.getMessage()
            + ". Do not repair it. Any other replicas continue to serve; see 'A node is lost' in"
            + " docs/operations/recovery.md.",
        cause);
    this.found = String.valueOf(cause.getMessage());
  }

  /** Returns the description of the corruption, without the advice for operators. */
  public String found() {
    return found;
  }
}
