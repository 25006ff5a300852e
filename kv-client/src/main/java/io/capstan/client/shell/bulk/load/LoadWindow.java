package io.capstan.client.shell.bulk.load;

import io.capstan.client.retry.UnknownWrite;
import io.capstan.client.shell.bulk.input.Position;
import io.capstan.client.shell.bulk.load.LoadProgress.Fate;
import io.capstan.client.shell.bulk.mapping.LoadedLine;
import io.capstan.client.shell.bulk.mapping.LoadedLine.RowToPut;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A sliding window over a load's records, starting at the oldest unfinished one. Records finish out
 * of order; progress advances only over a contiguous finished prefix. Not thread-safe.
 */
final class LoadWindow {
  private final ArrayDeque<Slot> slots = new ArrayDeque<>();
  private LoadProgress progress;

  LoadWindow(LoadProgress progress) {
    this.progress = progress;
  }

  /** One record and the state of its put. */
  static final class Slot {
    private final Position next;
    private @Nullable RowToPut row;
    private Fate fate = Fate.KEPT;

    int failures;

    /** The ticker time of the first failure. {@code dueNanos} is the time of the next retry. */
    long firstFailureNanos;

    long dueNanos;

    /** The last attempt, if its outcome is unknown. */
    @Nullable UnknownWrite unknown;

    private Slot(Position next, @Nullable RowToPut row) {
      this.next = next;
      this.row = row;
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
    var slot = new Slot(row.next(), row);
    slots.add(slot);
    return slot;
  }

  void addRejected(LoadedLine.Rejected line) {
    var slot = new Slot(line.next(), null);
    slot.fate = Fate.REJECTED;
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
      slots.remove();
      first = slots.peek();
    }
  }
}
