package io.capstan.etcd.store;

import io.capstan.limits.Limits;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.grpc.Status;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** One response's share of the {@link MemoryBudget}. Thread-safe. */
public final class MemoryAccount implements AutoCloseable {
  /** The heap overhead of a row or event beyond its serialized size. */
  public static final int ROW_BYTES = 160;

  /** The charge for a page in flight: a full page that ends with the largest row. */
  public static final int PAGE_BYTES =
      Limits.SCAN_BYTES_MAX + Limits.LARGE_VALUE_BYTES_MAX + Limits.SCAN_ROWS_MAX * ROW_BYTES;

  /** The size up to which a response is not counted, because its call costs about as much. */
  private static final int UNCOUNTED_BYTES = 4 << 10;

  private final MemoryBudget budget;
  private final MemoryBudget.Reservation reservation;

  // Guarded by this.
  private long charged;
  private OptionalLong firstWaitNanos = OptionalLong.empty();
  private boolean counted;
  private boolean closed;

  /** The signal that an attempt must release its memory and start again. */
  private static final class Shortage extends RuntimeException {
    private final long bytes;

    Shortage(long bytes) {
      super(null, null, false, false);
      this.bytes = bytes;
    }
  }

  MemoryAccount(MemoryBudget budget, Runnable abort) {
    this.reservation = new MemoryBudget.Reservation(abort);
    this.budget = budget;
  }

  /**
   * Builds a response. If {@link #charge} fails, the attempt is repeated once memory is available,
   * so an attempt must not write, and must keep no rows after it has failed. The charges of the
   * successful attempt remain until {@link #close}.
   */
  public <T> CompletionStage<T> assemble(Supplier<CompletionStage<T>> attempt) {
    CompletableFuture<T> result = new CompletableFuture<>();
    run(attempt, result);
    return result;
  }

  private <T> void run(Supplier<CompletionStage<T>> attempt, CompletableFuture<T> result) {
    try {
      Futures.onCompletion(
          attempt.get(),
          (response, failure) -> {
            try {
              if (failure == null) {
                settle();
                result.complete(response);
              } else {
                failed(Futures.unwrap(failure), attempt, result);
              }
            } catch (RuntimeException bug) {
              result.completeExceptionally(bug);
            }
          });
    } catch (RuntimeException failure) {
      failed(failure, attempt, result);
    }
  }

  private <T> void failed(
      Throwable failure, Supplier<CompletionStage<T>> attempt, CompletableFuture<T> result) {
    if (!(failure instanceof Shortage shortage)) {
      abandon(result, failure);
    } else if (shortage.bytes > budget.responseBytesMax()) {
      abandon(result, tooLarge());
    } else if (!await(
        shortage.bytes,
        granted -> {
          if (granted) {
            run(attempt, result);
          } else {
            abandon(result, EtcdError.TOO_MANY_REQUESTS.exception());
          }
        })) {
      abandon(result, EtcdError.CANCELED.exception());
    }
  }

  private synchronized boolean await(long bytes, Consumer<Boolean> then) {
    charged = 0;
    if (!closed) {
      long now = Ticker.system().nanos();
      long first = firstWaitNanos.orElse(now);
      firstWaitNanos = OptionalLong.of(first);
      budget.await(reservation, bytes, Duration.ofNanos(now - first), then);
    }
    return !closed;
  }

  private void abandon(CompletableFuture<?> result, Throwable failure) {
    close();
    result.completeExceptionally(failure);
  }

  private RuntimeException tooLarge() {
    return Status.RESOURCE_EXHAUSTED
        .withDescription(
            "capstan: the response needs more than the %d MiB that this node allows for one; request fewer keys at a time, or increase the node's heap"
                .formatted(budget.responseBytesMax() >> 20))
        .asRuntimeException();
  }

  /** Charges memory, or throws an exception that the attempt must pass on to {@link #assemble}. */
  public synchronized void charge(long bytes) {
    if (!tryCharge(bytes)) {
      throw new Shortage(charged + bytes);
    }
  }

  /** Charges memory if it is available. Throws if the account is closed. */
  public synchronized boolean tryCharge(long bytes) {
    checkOpen();
    boolean counts = charged + bytes > UNCOUNTED_BYTES;
    counted |= counts;
    if (counts && !budget.grow(reservation, charged + bytes)) {
      return false;
    }
    charged += bytes;
    return true;
  }

  /** Takes back a charge. The memory stays reserved for this account until the attempt ends. */
  public synchronized void refund(long bytes) {
    charged -= bytes;
  }

  /** Returns true if other responses are waiting for memory. */
  public boolean isContended() {
    return budget.hasWaiters();
  }

  public synchronized long charged() {
    return charged;
  }

  /** Throws if the account is closed, which means that the client no longer wants the response. */
  public synchronized void checkOpen() {
    if (closed) {
      throw EtcdError.CANCELED.exception();
    }
  }

  private synchronized void settle() {
    firstWaitNanos = OptionalLong.empty();
    if (counted) {
      budget.settle(reservation, closed ? 0 : charged);
    }
  }

  /** Releases the memory and stops the attempt at its next charge. Idempotent. */
  @Override
  public synchronized void close() {
    closed = true;
    settle();
  }
}
