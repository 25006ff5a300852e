package io.capstan.faults;

/**
 * The fault {@code purge-before-flush}: Raft logs are purged of entries whose rows are in the
 * memory of the process alone.
 *
 * <p>What falls: that a node which is killed comes back with all that it had. Its log begins behind
 * its rows.
 */
public final class PurgeBeforeFlush implements BrokenMode {
  /** Called by the service loader. */
  public PurgeBeforeFlush() {}

  @Override
  public String name() {
    return "purge-before-flush";
  }

  @Override
  public Runnable flushBeforePurge(Runnable own) {
    return () -> {};
  }
}
