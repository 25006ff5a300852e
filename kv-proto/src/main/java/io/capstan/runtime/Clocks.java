package io.capstan.runtime;

import java.time.InstantSource;

/** The system wall clock. Use it for stamps and expiry, never to measure elapsed time. */
public final class Clocks {
  private Clocks() {}

  public static InstantSource system() {
    return InstantSource.system();
  }
}
