package io.capstan.server.transport.budget;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A limit on memory that connections share by dynamic thresholds: a connection may hold a fixed
 * multiple of the memory that is still free. One connection can therefore use most of an idle pool,
 * but cannot exhaust it. Small reservations have a higher threshold and a reserve. Thread-safe.
 */
final class MemoryPool {
  private static final int SMALL_BYTES_MAX = 64 << 10;
  private static final int LARGE_MULTIPLE = 3;
  private static final int SMALL_MULTIPLE = 31;
  private static final int RETRY_AFTER_MILLIS = 50;

  private final String contents;
  private final long limit;
  private final int heapWeight;
  private final Runnable onShortage;
  private final AtomicLong used = new AtomicLong();

  /**
   * Creates a pool. Each of its bytes counts {@code heapWeight} times toward the {@link
   * HeapCeiling}.
   */
  MemoryPool(String contents, long limit, int heapWeight, Runnable onShortage) {
    this.contents = contents;
    this.limit = limit;
    this.heapWeight = heapWeight;
    this.onShortage = onShortage;
  }

  long used() {
    return used.get();
  }

  /** Returns a size that a lightly used pool grants to one reservation. */
  long reservationMax() {
    return limit / 3 * 2;
  }

  /** The part of the pool that one connection holds. */
  final class Share {
    private final AtomicLong held = new AtomicLong();

    /** Returns true if a reservation may grow by {@code growth} to {@code size}. */
    boolean hasRoom(long size, long growth) {
      return hasRoom(size, growth, /* headroom= */ 0);
    }

    private boolean hasRoom(long size, long growth, long headroom) {
      long free = limit - used.get() - growth;
      long own = held.get() + growth;
      boolean fits =
          free >= headroom
              && (size <= SMALL_BYTES_MAX
                  ? own <= SMALL_MULTIPLE * free
                  : own <= LARGE_MULTIPLE * free
                      && free >= limit / 16
                      && (heapWeight == 0 || HeapCeiling.hasRoom(heapWeight * growth)));
      if (!fits) {
        onShortage.run();
      }
      return fits;
    }

    /** Returns true if a new reservation would fit and leave a quarter of the pool to others. */
    boolean hasRoomWithHeadroom(long size) {
      return hasRoom(size, size, limit / 4);
    }

    /**
     * Returns true if memory that could not be refused has overfilled the pool, and this connection
     * holds some of it.
     */
    boolean isOverdrawn() {
      return used.get() > limit + limit / 4 && held.get() > 2 * SMALL_BYTES_MAX;
    }

    void add(long bytes) {
      held.addAndGet(bytes);
      used.addAndGet(bytes);
      HeapCeiling.add(heapWeight * bytes);
    }

    CapstanException shortage() {
      return CapstanException.of(
              Failure.OVERLOADED,
              "this node has no memory for more %s: %d of at most %d bytes are in use, %d by this connection; send fewer requests at once, or increase the node's heap"
                  .formatted(contents, used.get(), limit, held.get()))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }
  }
}
