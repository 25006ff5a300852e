package io.capstan.client.session;

import io.capstan.error.CapstanException;

/**
 * The callback of a write that is waiting for a request id. It is called once, with no lock held.
 */
public interface IdWaiter {
  /**
   * Receives the request id.
   *
   * @return false if the write no longer needs the id, which is then released
   */
  boolean granted(WriteId id);

  /** Called if no session could be opened. */
  void refused(CapstanException cause);
}
