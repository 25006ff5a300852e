package io.capstan.server.frontend.http;

import io.capstan.server.transport.budget.HeapCeiling;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * One request's share of the memory that a server allows for bodies. The server releases it when
 * the response has been sent or the connection closes. Thread-safe.
 */
public final class BodyReservation {
  /**
   * The size that every request gets outside the budget, so large ones cannot starve small ones.
   */
  private static final int GUARANTEED_BYTES = 16 << 10;

  private final AtomicLong available;
  private long bytes;
  private int holders = 1;

  BodyReservation(AtomicLong available) {
    this.available = available;
  }

  /** Reserves more bytes. Returns false if the budget is exhausted or the request has ended. */
  public boolean tryAdd(long more) {
    return tryAdd(more, 0);
  }

  /** Reserves more bytes only if {@code headroom} bytes of the budget remain for other requests. */
  public synchronized boolean tryAdd(long more, long headroom) {
    long cost = cost(bytes + more) - cost(bytes);
    long needed = cost == 0 ? 0 : cost + headroom;
    if (holders == 0
        || (cost > 0 && !HeapCeiling.hasRoom(cost))
        || available.getAndUpdate(left -> left < needed ? left : left - cost) < needed) {
      return false;
    }
    HeapCeiling.add(cost);
    bytes += more;
    return true;
  }

  /** Returns bytes to the budget before the request ends. */
  public synchronized void subtract(long fewer) {
    long kept = Math.max(0, bytes - fewer);
    available.addAndGet(cost(bytes) - cost(kept));
    HeapCeiling.add(cost(kept) - cost(bytes));
    bytes = kept;
  }

  /** Keeps the bytes reserved until the work completes, even if the client leaves first. */
  public <T> CompletionStage<T> holdUntil(CompletionStage<T> work) {
    synchronized (this) {
      holders++;
    }
    return work.whenComplete((result, failure) -> release());
  }

  synchronized void release() {
    if (--holders == 0) {
      subtract(bytes);
    }
  }

  private static long cost(long bytes) {
    return Math.max(0, bytes - GUARANTEED_BYTES);
  }
}
