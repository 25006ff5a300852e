package io.capstan.server.strong.raft;

import io.capstan.server.strong.log.LogApplier;
import io.capstan.server.strong.log.LogPosition;
import io.capstan.server.strong.log.LogSize;

/**
 * A tracker of the log position up to which a replica's rows are flushed, and of the amount applied
 * since. Thread-safe, but {@link #applied} and {@link #flush} must each be called by a single
 * thread.
 */
public final class DurableRows {
  private final LogApplier applier;
  private volatile LogPosition position = LogPosition.NOTHING;
  private volatile LogSize applied = LogSize.NONE;
  private volatile LogSize flushed = LogSize.NONE;

  DurableRows(LogApplier applier) {
    this.applier = applier;
  }

  /** Sets the position of the rows restored from disk. */
  void begin(LogPosition restored) {
    position = restored;
  }

  void applied(int bytes) {
    applied = applied.plus(new LogSize(bytes, 1));
  }

  /** Returns the position of the last entry whose rows are flushed. */
  public LogPosition position() {
    return position;
  }

  /** Returns the amount of log applied since the last flush, which is replayed after a crash. */
  public LogSize inMemory() {
    return applied.minus(flushed);
  }

  /** Captures the current position. Must be called before the rows are flushed. */
  public Flush flush() {
    // Read the size first, so that entries applied in between count as unflushed.
    LogSize size = applied;
    return new Flush(this, size, applier.recorded());
  }

  /** A flush in progress. */
  public record Flush(DurableRows rows, LogSize size, LogPosition recorded) {
    /** Records that the flush succeeded. */
    public void done() {
      rows.flushed = size;
      rows.position = recorded;
    }
  }
}
