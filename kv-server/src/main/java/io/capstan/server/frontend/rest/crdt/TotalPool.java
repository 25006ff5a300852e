package io.capstan.server.frontend.rest.crdt;

import com.google.protobuf.ByteString;
import io.capstan.crdt.LeasedTotal;
import io.capstan.util.Sha256;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A node's idle running totals. Each addition borrows one for its write, so it keeps its own user,
 * session, quorum and deadline, and a counter grows only with the number of concurrent additions.
 * Thread-safe.
 */
final class TotalPool {
  /** The identity of a counter. A digest stands for its key, which can have 4 KiB. */
  record Counter(int keyspaceIncarnation, long digestHigh, long digestLow) {
    static Counter of(int keyspaceIncarnation, ByteString key) {
      ByteBuffer digest = ByteBuffer.wrap(Sha256.begin().digest(key.toByteArray()));
      return new Counter(keyspaceIncarnation, digest.getLong(), digest.getLong());
    }
  }

  // Least recently used first. No stack is empty.
  private final Map<Counter, Deque<LeasedTotal>> idle = new LinkedHashMap<>(16, 0.75f, true);
  private final int capacity;
  private int size;

  TotalPool(int capacity) {
    this.capacity = capacity;
  }

  /** Returns a total to which {@code delta} can be added, for the caller's exclusive use. */
  synchronized LeasedTotal borrow(Counter counter, long delta, long nowMillis) {
    for (LeasedTotal total = take(counter); total != null; total = take(counter)) {
      boolean fits =
          delta < 0
              ? total.value() >= Long.MIN_VALUE - delta
              : total.value() <= Long.MAX_VALUE - delta;
      if (fits && total.canContinue(nowMillis)) {
        return total;
      }
    }
    return new LeasedTotal();
  }

  /** Takes back a total whose write has ended. Replicas fold the totals that the pool evicts. */
  synchronized void release(Counter counter, LeasedTotal total) {
    idle.computeIfAbsent(counter, unused -> new ArrayDeque<>(1)).push(total);
    if (++size > capacity) {
      var eldest = idle.values().iterator();
      size -= eldest.next().size();
      eldest.remove();
    }
  }

  private @Nullable LeasedTotal take(Counter counter) {
    Deque<LeasedTotal> totals = idle.get(counter);
    if (totals == null) {
      return null;
    }
    if (totals.size() == 1) {
      idle.remove(counter);
    }
    size--;
    return totals.pop();
  }
}
