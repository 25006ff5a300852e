package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.v1.Error;

/**
 * The failure of a write that may have been applied. It carries the {@link UnknownWrite} needed to
 * retry the write safely.
 *
 * <p>Thread safety: immutable, and the {@link UnknownWrite} is safe for concurrent use.
 */
public final class UnknownWriteException extends CapstanException {
  private final transient UnknownWrite write;

  UnknownWriteException(Error error, UnknownWrite write) {
    super(
        error.toBuilder()
            .setMessage(error.getMessage() + " (request id " + write.requestId() + ")")
            .build());
    this.write = write;
  }

  public UnknownWrite write() {
    return write;
  }
}
