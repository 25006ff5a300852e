package io.capstan.client.session;

import io.capstan.error.CapstanException;

/** The callback of a write that is waiting for a request id. Called once, with no lock held. */
public interface IdWaiter {
  /** Receives the request id. Returning false releases it. */
  boolean granted(WriteId id);

  /** Called if no session could be opened. */
  void refused(CapstanException cause);

  /** Returns the time until the write's deadline. Unlike the callbacks, it may run under a lock. */
  long leftNanos();
}
