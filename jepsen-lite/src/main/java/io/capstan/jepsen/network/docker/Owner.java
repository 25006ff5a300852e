package io.capstan.jepsen.network.docker;

import java.time.Instant;
import java.util.Optional;

/** A local process that owns containers. Its start time (epoch ms) guards against pid reuse. */
record Owner(long pid, long startedMillis) {
  static Owner thisProcess() {
    return of(ProcessHandle.current());
  }

  private static Owner of(ProcessHandle process) {
    long started = process.info().startInstant().map(Instant::toEpochMilli).orElse(0L);
    return new Owner(process.pid(), started);
  }

  /** Parses the format produced by {@link #label}, or returns empty if the label is malformed. */
  static Optional<Owner> parse(String label) {
    int dash = label.indexOf('-');
    try {
      return Optional.of(
          new Owner(
              Long.parseLong(label, 0, Math.max(0, dash), 10),
              Long.parseLong(label, dash + 1, label.length(), 10)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  String label() {
    return pid + "-" + startedMillis;
  }

  boolean isAlive() {
    return ProcessHandle.of(pid).map(Owner::of).filter(this::equals).isPresent();
  }
}
