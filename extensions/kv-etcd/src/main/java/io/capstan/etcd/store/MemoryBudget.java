package io.capstan.etcd.store;

import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.transport.budget.HeapCeiling;
import io.grpc.netty.shaded.io.netty.util.internal.PlatformDependent;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The node-wide limit on memory for etcd responses, from their first page until their last byte is
 * sent. Thread-safe.
 *
 * <p>The size of a response is unknown until it is complete, so reservations grow optimistically. A
 * response that cannot grow releases everything, waits until its size so far is available, and
 * starts again ({@link MemoryAccount#assemble}). No waiter holds memory, so there is no deadlock.
 * Large waiters resume one at a time, each time with more memory, so there is no livelock. A
 * quarter of the budget is kept for small responses.
 *
 * <p>While others wait for memory, a call whose response stays unsent for half the maximum wait is
 * aborted.
 */
public final class MemoryBudget {
  /** The size above which a response is large. */
  public static final long SMALL_BYTES_MAX = 6 << 20;

  /** The size up to which a response is exempt from the {@link HeapCeiling}. */
  private static final int EXEMPT_BYTES_MAX = 64 << 10;

  private static final int POLL_MILLIS = 50;
  private static final int HEAP_PERCENT = 40;
  private static final int WAITERS_MAX = 10_000;
  private static final Duration WAIT = Duration.ofSeconds(10);

  private final long bytesMax;
  private final long largeBytesMax;
  private final Duration waitMax;
  private final Executor resuming;

  // Guarded by this, like the fields of all reservations.
  private final Map<Reservation, Waiter> smallWaiters = new LinkedHashMap<>();
  private final Map<Reservation, Waiter> largeWaiters = new LinkedHashMap<>();
  private final Set<Reservation> growingLarge = new HashSet<>();
  private final Set<Reservation> unsent = new HashSet<>();
  private final Set<Reservation> stalled = new HashSet<>();
  private @Nullable Reservation evicted;
  private boolean checkScheduled;
  private boolean pollScheduled;
  private long smallBytes;
  private long largeBytes;

  /** The memory granted to one account. */
  static final class Reservation {
    private final Runnable abort;
    private long bytes;

    Reservation(Runnable abort) {
      this.abort = abort;
    }
  }

  private record Waiter(long bytes, CompletableFuture<Boolean> granted) {}

  /** Creates a budget. Waiters continue on {@code resuming}, which must not run tasks inline. */
  public MemoryBudget(long bytesMax, Duration waitMax, Executor resuming) {
    this.bytesMax = bytesMax;
    this.largeBytesMax = bytesMax / 4 * 3;
    this.waitMax = waitMax;
    this.resuming = resuming;
  }

  /**
   * Returns the budget for this JVM. A response is built on the heap and sent from direct memory.
   */
  public static MemoryBudget ofThisProcess(Executor resuming) {
    long heap = Runtime.getRuntime().maxMemory();
    long direct = PlatformDependent.maxDirectMemory();
    return new MemoryBudget(Math.min(heap, direct) / 100 * HEAP_PERCENT, WAIT, resuming);
  }

  /**
   * Opens an account for one response. The caller must close it.
   *
   * @param abort ends the call if its client does not read the response
   */
  public MemoryAccount open(Runnable abort) {
    return new MemoryAccount(this, abort);
  }

  public synchronized long reservedBytes() {
    return smallBytes + largeBytes;
  }

  synchronized boolean hasWaiters() {
    return !smallWaiters.isEmpty() || !largeWaiters.isEmpty();
  }

  long responseBytesMax() {
    return largeBytesMax;
  }

  /** Grows a reservation to at least {@code bytes}, or returns false. */
  synchronized boolean grow(Reservation reservation, long bytes) {
    if (bytes <= reservation.bytes) {
      return true;
    }
    boolean becomesLarge = isLarge(bytes) && !isLarge(reservation.bytes);
    if ((becomesLarge && !largeWaiters.isEmpty() && !growingLarge.isEmpty())
        || !fits(reservation, bytes)) {
      return false;
    }
    grant(reservation, bytes);
    if (becomesLarge) {
      resumeWaiters();
    }
    return true;
  }

  /** Reduces a reservation to at most {@code bytes}, and ends its growth or its wait. */
  synchronized void settle(Reservation reservation, long bytes) {
    Waiter waiter =
        (smallWaiters.containsKey(reservation) ? smallWaiters : largeWaiters).remove(reservation);
    if (waiter != null) {
      waiter.granted().complete(false);
    }
    growingLarge.remove(reservation);
    resize(reservation, Math.min(bytes, reservation.bytes));
    if (reservation.bytes > 0) {
      unsent.add(reservation);
    } else {
      unsent.remove(reservation);
      stalled.remove(reservation);
    }
    resumeWaiters();
  }

  /**
   * Releases a reservation and waits to get {@code bytes} at once.
   *
   * @param waited the time since the response first had to wait
   * @param then receives false if the wait failed, after which the reservation must be settled
   */
  synchronized void await(
      Reservation reservation, long bytes, Duration waited, Consumer<Boolean> then) {
    // A response that is restarted late still gets memory that is free, or nearly so.
    long millis = Math.max(waitMax.minus(waited).toMillis(), waitMax.toMillis() / 100);
    Waiter waiter = new Waiter(bytes, new CompletableFuture<>());
    Futures.onCompletionAsync(
        Timers.system().completeAfter(Duration.ofMillis(millis), waiter.granted(), false),
        resuming,
        (granted, failure) -> then.accept(granted));
    settle(reservation, 0);
    if (smallWaiters.size() + largeWaiters.size() >= WAITERS_MAX) {
      waiter.granted().complete(false);
      return;
    }
    (isLarge(bytes) ? largeWaiters : smallWaiters).put(reservation, waiter);
    resumeWaiters();
  }

  private void resumeWaiters() {
    if (!hasWaiters()) {
      return;
    }
    // A waiter that does not fit is skipped, because a stalled client may hold what it needs.
    var large = largeWaiters.entrySet().iterator();
    while (growingLarge.isEmpty() && large.hasNext()) {
      if (resume(large.next())) {
        large.remove();
      }
    }
    smallWaiters.entrySet().removeIf(this::resume);
    if (!smallWaiters.isEmpty() || (growingLarge.isEmpty() && !largeWaiters.isEmpty())) {
      evictOne();
      scheduleStallCheck();
    }
  }

  /** Aborts the largest stalled response, unless the last one aborted still has its memory. */
  private void evictOne() {
    if (!stalled.isEmpty() && (evicted == null || evicted.bytes == 0)) {
      evicted = Collections.max(stalled, Comparator.comparingLong(each -> each.bytes));
      resuming.execute(evicted.abort);
    }
  }

  private void scheduleStallCheck() {
    if (!checkScheduled && !unsent.isEmpty()) {
      checkScheduled = true;
      List<Reservation> suspects = List.copyOf(unsent);
      later(waitMax.toMillis() / 2, () -> markStalled(suspects));
    }
  }

  private synchronized void markStalled(List<Reservation> suspects) {
    for (Reservation suspect : suspects) {
      if (unsent.remove(suspect)) {
        stalled.add(suspect);
      }
    }
    checkScheduled = false;
    resumeWaiters();
  }

  private boolean resume(Map.Entry<Reservation, Waiter> waiting) {
    Waiter waiter = waiting.getValue();
    if (!fits(waiting.getKey(), waiter.bytes())) {
      return false;
    }
    grant(waiting.getKey(), waiter.bytes());
    waiter.granted().complete(true);
    return true;
  }

  private boolean fits(Reservation reservation, long bytes) {
    long growth = bytes - reservation.bytes;
    if (smallBytes + largeBytes + growth > bytesMax) {
      return false;
    }
    if (bytes > EXEMPT_BYTES_MAX && !HeapCeiling.hasRoom(growth)) {
      pollCeiling();
      return false;
    }
    if (isLarge(bytes)) {
      return largeBytes + (isLarge(reservation.bytes) ? growth : bytes) <= largeBytesMax;
    }
    return smallBytes + growth <= bytesMax - largeBytesMax
        || (growingLarge.isEmpty() && largeWaiters.isEmpty());
  }

  /** Tries the waiters again soon, because the other front ends do not report free memory. */
  private void pollCeiling() {
    if (!pollScheduled) {
      pollScheduled = true;
      later(POLL_MILLIS, this::polled);
    }
  }

  private void later(long millis, Runnable task) {
    Futures.onCompletionAsync(Calls.pause(millis), resuming, (elapsed, failure) -> task.run());
  }

  private synchronized void polled() {
    pollScheduled = false;
    resumeWaiters();
  }

  private void grant(Reservation reservation, long bytes) {
    resize(reservation, bytes);
    if (isLarge(bytes)) {
      growingLarge.add(reservation);
    }
  }

  private void resize(Reservation reservation, long bytes) {
    count(reservation.bytes, -1);
    count(bytes, 1);
    HeapCeiling.add(bytes - reservation.bytes);
    reservation.bytes = bytes;
  }

  private void count(long bytes, int sign) {
    if (isLarge(bytes)) {
      largeBytes += sign * bytes;
    } else {
      smallBytes += sign * bytes;
    }
  }

  private static boolean isLarge(long bytes) {
    return bytes > SMALL_BYTES_MAX;
  }
}
