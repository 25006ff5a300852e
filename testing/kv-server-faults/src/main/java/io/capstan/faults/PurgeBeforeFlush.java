package io.capstan.faults;

/**
 * The fault {@code purge-before-flush}, which purges Raft log entries whose rows have not been
 * flushed to disk.
 *
 * <p>Violates the guarantee that a killed node restarts with all its data, because there is a gap
 * between its rows and the start of its log.
 */
public final class PurgeBeforeFlush implements BrokenMode {
  @Override
  public String name() {
    return "purge-before-flush";
  }

  @Override
  public Runnable flushBeforePurge(Runnable own) {
    return () -> {};
  }
}
