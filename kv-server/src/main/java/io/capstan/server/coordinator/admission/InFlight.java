package io.capstan.server.coordinator.admission;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.LongSupplier;

/**
 * Admission control for the operations in flight on this node. A byte limit keeps queues from
 * exhausting the heap, and a count limit ({@link AdaptiveLimit}) bounds queueing delay. The count
 * limit exempts watches, which wait by design, and lease renewals, whose rejection would make
 * clients lose locks. Thread-safe.
 *
 * <p>Both limits keep a reserve for keyspaces that have little in flight, so that a keyspace that
 * overloads the node does not get the requests of others rejected.
 */
public final class InFlight {
  private static final int RETRY_AFTER_MILLIS = 50;

  /**
   * The reserve, and the most that a keyspace may have in flight to use it, as a part of a limit.
   */
  private static final int RESERVE_DIVISOR = 8;

  /**
   * The number of counters, which keyspaces share by hash because their names are not yet checked.
   */
  private static final int SLOTS = 1024;

  /** A load packs an operation count above this many bits of bytes, to update both at once. */
  private static final int BYTES_BITS = 38;

  private final long bytesMax;
  private final AdaptiveLimit limit;
  private final Ticker ticker;
  private final AtomicLong nodeLoad = new AtomicLong();
  private final AtomicLongArray keyspaceLoads = new AtomicLongArray(SLOTS);

  /** Creates the limiter. A {@code latencyTarget} of zero never lowers the count limit. */
  public InFlight(long bytesMax, Duration latencyTarget, Ticker ticker) {
    this(bytesMax, latencyTarget, () -> 0, ticker);
  }

  /** Creates a limiter that does not count a few wide-area round trips as latency. */
  public InFlight(
      long bytesMax, Duration latencyTarget, LongSupplier roundTripNanos, Ticker ticker) {
    this.bytesMax = bytesMax;
    this.limit = new AdaptiveLimit(latencyTarget, roundTripNanos);
    this.ticker = ticker;
  }

  /** Returns the operation's weight in the count limit: 1, or 0 if it is exempt. */
  static int countOf(Operation operation) {
    return isLongPoll(operation) || operation.getHistoryWrite().hasKeepAlive() ? 0 : 1;
  }

  /** Returns true if the operation waits for other clients, so that its latency is no overload. */
  static boolean isLongPoll(Operation operation) {
    return operation.hasReadChanges() || operation.getTransact().hasReserve();
  }

  /**
   * Admits {@code count} operations of {@code size} bytes in total, which must later {@link
   * #leave}, or throws OVERLOADED.
   */
  void enter(String keyspace, int count, long size, long nowNanos) {
    int slot = slot(keyspace);
    long load = load(count, size);
    long node = nodeLoad.getAndAdd(load);
    long own = keyspaceLoads.getAndAdd(slot, load);
    long total = bytesOf(node) + size;
    long reserve = bytesMax / RESERVE_DIVISOR;
    if (total > bytesMax || (bytesOf(own) > reserve && bytesOf(node) >= bytesMax - reserve)) {
      release(slot, count, size);
      throw overloaded(
          "request bytes in flight on this node: %d, limit-in-flight-bytes = %d, of which an eighth is reserved for keyspaces with little in flight"
              .formatted(total, bytesMax));
    }
    if (count == 0) {
      return;
    }
    int operationsMax = limit.get(nowNanos);
    boolean isLight = operationsOf(own) < operationsMax / RESERVE_DIVISOR;
    // The limit may have dropped far below what other keyspaces still have in flight.
    int allowed =
        isLight ? AdaptiveLimit.OPERATIONS_MAX + operationsMax / RESERVE_DIVISOR : operationsMax;
    if (operationsOf(node) >= allowed) {
      release(slot, count, size);
      limit.refused(nowNanos);
      throw overloaded(
          "this node has "
              + operationsMax
              + " operations in flight, which is its current limit (see limit-latency); reduce the"
              + " load");
    }
  }

  void leave(String keyspace, int count, long size, int succeeded, long beganNanos, long nowNanos) {
    int inFlight = release(slot(keyspace), count, size);
    for (int i = 0; i < succeeded; i++) {
      limit.served(beganNanos, nowNanos, inFlight);
    }
  }

  /** Subtracts operations, and returns how many were in flight before. */
  private int release(int slot, int count, long size) {
    long load = load(count, size);
    keyspaceLoads.addAndGet(slot, -load);
    return operationsOf(nodeLoad.getAndAdd(-load));
  }

  private static long load(int operations, long bytes) {
    return ((long) operations << BYTES_BITS) + bytes;
  }

  private static int operationsOf(long load) {
    return (int) (load >>> BYTES_BITS);
  }

  private static long bytesOf(long load) {
    return load & ((1L << BYTES_BITS) - 1);
  }

  private static int slot(String keyspace) {
    return keyspace.hashCode() & (SLOTS - 1);
  }

  public long bytes() {
    return bytesOf(nodeLoad.get());
  }

  public int operationsMax() {
    return limit.get(ticker.nanos());
  }

  private static CapstanException overloaded(String message) {
    return CapstanException.of(Failure.OVERLOADED, message)
        .withRetryAfterMillis(RETRY_AFTER_MILLIS);
  }
}
