package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;

/** A failure of object storage that is likely to end without anyone's action. */
public final class OutageException extends RuntimeException {
  private final CommandFailed failure;

  public OutageException(CommandFailed failure) {
    super(failure.getMessage(), failure);
    this.failure = failure;
  }

  /** Returns the error to report if the outage lasts. */
  CommandFailed failure() {
    return failure;
  }
}
