package io.capstan.internal.sdk.combine;

import com.google.protobuf.ByteString;
import io.capstan.client.Session;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The loads that the {@code getOrLoad} calls of one client have in flight. Thread-safe. */
public final class Loads {
  private static final int STRIPES = 256;

  private final Map<RowId, Flight> flights = new ConcurrentHashMap<>();

  /** The counts of finished loads by hash, which reveal a load that overtook a read. */
  private final AtomicLongArray finished = new AtomicLongArray(STRIPES);

  /**
   * The result of a loader.
   *
   * @param validAt a ticker time; only calls that began earlier may use the value
   * @param session the session that stored the value
   */
  public record Loaded(ByteString value, long validAt, Session session) {}

  /** One run of a loader, and the put of its value. */
  public static final class Flight {
    private final Set<CompletableFuture<Optional<Loaded>>> waiters = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<Optional<Loaded>> result = new CompletableFuture<>();

    public final RowId row;
    public final long started = Ticker.system().nanos();

    /** The thread that is inside the loader. */
    private volatile @Nullable Thread thread;

    public Flight(RowId row) {
      this.row = row;
    }

    /** Runs the loader on this thread, which is remembered so that a recursive load is detected. */
    public <K, T> T load(Function<? super K, ? extends T> loader, K key) {
      thread = Thread.currentThread();
      try {
        return loader.apply(key);
      } finally {
        thread = null;
      }
    }

    private void wake(Optional<Loaded> loaded) {
      result.complete(loaded);
      waiters.forEach(waiter -> waiter.complete(loaded));
    }

    /** Returns the result, which is empty if the loader fails or the timeout passes. */
    @SuppressWarnings("CollectionUndefinedEquality") // waiters are compared by identity
    public CompletionStage<Optional<Loaded>> await(Duration timeout) {
      if (waiters.size() >= RowQueue.CALLS_MAX) {
        throw RowQueue.overloaded();
      }
      CompletableFuture<Optional<Loaded>> waiter = new CompletableFuture<>();
      waiters.add(waiter);
      Futures.onCompletion(waiter, (loaded, failure) -> waiters.remove(waiter));
      if (result.isDone()) {
        waiter.complete(result.join());
      }
      return Timers.pooled().completeAfter(timeout, waiter, Optional.empty());
    }
  }

  /** Registers a flight and returns null, or returns the flight that the row already has. */
  public @Nullable Flight start(Flight flight) {
    return flights.putIfAbsent(flight.row, flight);
  }

  /** Registers a flight in place of one that may never end. Returns false if that one is gone. */
  public boolean replace(Flight stuck, Flight flight) {
    if (!flights.replace(flight.row, stuck, flight)) {
      return false;
    }
    stuck.wake(Optional.empty()); // its waiters move to the new flight
    return true;
  }

  /** Ends a flight. Its value also ends any other flight of the row, which may be stuck. */
  public void finish(Flight flight, Optional<Loaded> loaded) {
    if (loaded.isPresent()) {
      finished.incrementAndGet(Math.floorMod(flight.row.hashCode(), STRIPES));
      Flight current = flights.remove(flight.row);
      if (current != null) {
        current.wake(loaded);
      }
    } else if (flights.remove(flight.row, flight)) {
      flight.wake(loaded);
    }
  }

  /** Returns a number that changes whenever a load of the row finishes. */
  public long generation(RowId row) {
    return finished.get(Math.floorMod(row.hashCode(), STRIPES));
  }

  public boolean isLoadingOnThisThread(RowId row) {
    Flight flight = flights.get(row);
    return flight != null && Thread.currentThread().equals(flight.thread);
  }

  public boolean isEmpty() {
    return flights.isEmpty();
  }
}
