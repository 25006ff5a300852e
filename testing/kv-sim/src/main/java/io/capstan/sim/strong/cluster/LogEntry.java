package io.capstan.sim.strong.cluster;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.capstan.server.log.LogPosition;
import org.jspecify.annotations.Nullable;

/**
 * An entry, which also stands for the log that ends with it.
 *
 * @param payload empty in the first entry of a term
 */
record LogEntry(@Nullable LogEntry previous, long term, int index, ByteString payload) {
  static final LogEntry NONE = new LogEntry(null, 0, -1, ByteString.EMPTY);

  LogEntry append(long inTerm, ByteString bytes) {
    return new LogEntry(this, inTerm, index + 1, bytes);
  }

  /** Returns true if this log is more up to date, in Raft's sense. */
  boolean isAfter(LogEntry other) {
    return term == other.term ? index > other.index : term > other.term;
  }

  LogEntry at(long earlierIndex) {
    LogEntry entry = this;
    while (entry.index > earlierIndex) {
      entry = requireNonNull(entry.previous);
    }
    return entry;
  }

  LogPosition position() {
    return new LogPosition(term, index);
  }
}
