package io.capstan.client.shell.bulk.load;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import io.capstan.util.Sha256;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A sliding window over a load's records, starting at the oldest unfinished one. Records finish out
 * of order; progress advances only over a contiguous finished prefix. Not thread-safe.
 */
final class LoadWindow {
  private final ArrayDeque<Slot> slots = new ArrayDeque<>();
  private final Consumer<Outcome> finished;
  private final MessageDigest sha256 = Sha256.begin();
  private LoadProgress progress;

  /** Creates a window that passes finished records to {@code finished}, in file order. */
  LoadWindow(LoadProgress progress, Consumer<Outcome> finished) {
    this.finished = finished;
    this.progress = progress;
  }

  /** One record and the state of its put. */
  static final class Slot {
    private final Position next;
    private final Outcome.KeyHash key;
    private @Nullable RowToPut row;
    private Fate fate = Fate.KEPT;

    private int failures;

    /** Whether the latest attempt is in flight or has succeeded. */
    private boolean sent;

    /** Whether the outcome of any attempt was unknown. */
    private boolean wasUnknown;

    /** The ticker time of the first failure. {@code dueNanos} is the time of the next retry. */
    private long firstFailureNanos;

    private long dueNanos;

    /** The last attempt, if its outcome is unknown. */
    private @Nullable UnknownWrite unknown;

    private Slot(Position next, Outcome.KeyHash key, @Nullable RowToPut row) {
      this.key = key;
      this.next = next;
      this.row = row;
    }

    /** Begins an attempt, and returns the write of unknown outcome that it must repeat, if any. */
    @Nullable UnknownWrite beginAttempt() {
      UnknownWrite repeated = unknown;
      unknown = null;
      sent = true;
      return repeated;
    }

    /** Ends a failed attempt, which is passed if its outcome is unknown. */
    void attemptFailed(@Nullable UnknownWrite attempt) {
      unknown = attempt;
      sent = false;
      wasUnknown |= attempt != null;
    }

    int failures() {
      return failures;
    }

    /** Returns the time since the first failure that led to a retry, or 0 if there was none. */
    long failingNanos(long nowNanos) {
      return failures == 0 ? 0 : nowNanos - firstFailureNanos;
    }

    void scheduleRetry(long nowNanos, long delayNanos) {
      if (failures++ == 0) {
        firstFailureNanos = nowNanos;
      }
      dueNanos = nowNanos + delayNanos;
    }

    long dueNanos() {
      return dueNanos;
    }

    /** Returns the pending row. Throws if the record has already finished. */
    RowToPut row() {
      if (row == null) {
        throw new IllegalStateException("the record before " + next + " has already finished");
      }
      return row;
    }
  }

  int size() {
    return slots.size();
  }

  LoadProgress progress() {
    return progress;
  }

  Slot add(RowToPut row) {
    var slot =
        new Slot(row.next(), Outcome.KeyHash.read(ByteBuffer.wrap(sha256.digest(row.key()))), row);
    slots.add(slot);
    return slot;
  }

  /** Returns the number of rows beyond the progress that may have been written. */
  long unknown() {
    return slots.stream()
        .filter(slot -> slot.fate.isLoaded() && (slot.sent || slot.wasUnknown))
        .count();
  }

  /** Adds a record that is rejected or skipped without a write. */
  void addFinished(LoadedLine line, Fate fate) {
    var slot = new Slot(line.next(), Outcome.KeyHash.NONE, null);
    slot.fate = fate;
    slots.add(slot);
    advance();
  }

  /** Marks a record as written or rejected, and advances the window. */
  void settle(Slot slot, Fate fate) {
    slot.row = null;
    slot.fate = fate;
    advance();
  }

  private void advance() {
    Slot first = slots.peek();
    while (first != null && first.row == null) {
      progress = progress.after(first.next, first.fate);
      finished.accept(new Outcome(first.key, first.next.offset(), first.fate));
      slots.remove();
      first = slots.peek();
    }
  }
}
