package io.capstan.server.strong.raft;

import io.capstan.server.log.LogApplier;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.log.LogSize;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * A tracker of the log position up to which a replica's rows are flushed, and of the amount applied
 * since. Thread-safe, but one thread must call {@link #applied}, and one {@link #refresh} and
 * {@link #flush}.
 */
public final class DurableRows {
  /** The distance between samples, and thus the most by which {@link #inMemory} is too high. */
  private static final LogSize SAMPLE_INTERVAL = new LogSize(128 << 10, 128);

  private final LogApplier applier;
  private final Queue<Sample> unflushed = new ConcurrentLinkedQueue<>();
  private volatile LogPosition restored = LogPosition.NOTHING;
  private volatile LogPosition durable = LogPosition.NOTHING;
  private volatile LogSize applied = LogSize.NONE;
  private volatile LogSize flushed = LogSize.NONE;
  private LogSize nextSample = SAMPLE_INTERVAL;

  /** The amount that had been applied at an index. */
  private record Sample(long index, LogSize applied) {}

  DurableRows(LogApplier applier) {
    this.applier = applier;
  }

  /** Sets the position of the restored rows, which are unflushed if only the group was reopened. */
  void begin(LogPosition position) {
    restored = position;
  }

  void applied(int bytes) {
    applied = applied.plus(new LogSize(bytes, 1));
    if (applied.exceeds(nextSample)) {
      unflushed.add(new Sample(applier.recorded().index(), applied));
      nextSample = applied.plus(SAMPLE_INTERVAL);
    }
  }

  /** Returns the position that Ratis treats as its snapshot. */
  public LogPosition position() {
    return durable.index() > restored.index() ? durable : restored;
  }

  /** Returns the position of the last entry whose rows are known to be flushed. */
  LogPosition durable() {
    return durable;
  }

  /** Returns the bytes of log applied since the group was opened. */
  public long appliedBytes() {
    return applied.bytes();
  }

  /** Returns the amount of log applied since the last flush, which is replayed after a crash. */
  public LogSize inMemory() {
    return applied.minus(flushed);
  }

  /** Asks the store how far it has flushed. Returns true if the durable position has advanced. */
  public boolean refresh() {
    long recorded = applier.recorded().index();
    LogPosition onDisk = recorded > durable.index() ? applier.flushed() : durable;
    // The files may still hold the later position of an earlier, removed replica.
    if (onDisk.index() <= durable.index() || onDisk.index() > recorded) {
      return false;
    }
    advance(onDisk);
    return true;
  }

  private void advance(LogPosition position) {
    while (!unflushed.isEmpty() && unflushed.element().index() <= position.index()) {
      flushed = unflushed.remove().applied();
    }
    durable = position;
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
      rows.advance(recorded);
      rows.flushed = size;
    }
  }
}
