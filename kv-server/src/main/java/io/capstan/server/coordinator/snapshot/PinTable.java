package io.capstan.server.coordinator.snapshot;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.strong.ShardReplica;
import io.capstan.server.strong.apply.Pin;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** This node's pins, which it closes when they exceed their time or space. Thread-safe. */
final class PinTable {
  /** The growth of the store at which a pin is closed. */
  static final long GROWTH_BYTES_MAX = 4L << 30;

  private static final int PINS_MAX = 8192;

  /** Leaves room for reads however many snapshots are held. */
  private static final int HELD_PINS_MAX = PINS_MAX / 2;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Map<Id, Lease> leases = new ConcurrentHashMap<>();
  private final BooleanSupplier hasDiskSpace;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;

  record Id(int shard, long snapshot) {}

  /**
   * A pin and the circumstances in which it was taken.
   *
   * @param held the status of the intents if the snapshot is held, or else null
   */
  record Entry(
      ShardReplica replica,
      Pin pin,
      long term,
      long sinceNanos,
      SnapshotCommand.@Nullable Decisions held) {
    Entry heldWith(SnapshotCommand.Decisions decisions) {
      return new Entry(replica, pin, term, sinceNanos, decisions);
    }
  }

  PinTable(BooleanSupplier hasDiskSpace, Ticker ticker, Timers timers, Executor workers) {
    this.hasDiskSpace = hasDiskSpace;
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
  }

  int size() {
    return leases.size();
  }

  /** Takes over a reference to the pin. Keeps an earlier entry with the same id. */
  void add(Id id, Entry entry, Duration lifetime) {
    if (leases.size() >= (entry.held == null ? PINS_MAX : HELD_PINS_MAX)) {
      entry.pin.close();
      throw CapstanException.of(
          Failure.OVERLOADED,
          "the node has too many open snapshots; close those that are no longer needed");
    }
    Lease lease = new Lease(id, entry, ticker.nanos() + lifetime.toNanos());
    if (leases.putIfAbsent(id, lease) == null) {
      lease.scheduleCheck();
    } else {
      entry.pin.close();
    }
  }

  /** Returns the entry, or throws SNAPSHOT_EXPIRED. */
  Entry get(Id id) {
    Lease lease = leases.get(id);
    if (lease == null || lease.isOver()) {
      throw expired(id);
    }
    return lease.entry;
  }

  void release(Id id) {
    Lease lease = leases.get(id);
    if (lease != null) {
      lease.release();
    }
  }

  static CapstanException expired(Id id) {
    return CapstanException.of(
        Failure.SNAPSHOT_EXPIRED,
        "shard %d no longer holds the snapshot: it was released, its time has passed, the node's data has grown by %d GiB or filled the disk, or the replica has restarted or moved; start the read again"
            .formatted(id.shard, GROWTH_BYTES_MAX >> 30));
  }

  private final class Lease {
    private final Id id;
    private final Entry entry;
    private final long endNanos;
    private volatile Timers.Timer nextCheck = () -> {};
    private long smallestStoreBytes = Long.MAX_VALUE;
    private boolean hadDiskSpace;

    Lease(Id id, Entry entry, long endNanos) {
      this.id = id;
      this.entry = entry;
      this.endNanos = endNanos;
    }

    boolean isOver() {
      return endNanos - ticker.nanos() <= 0 || entry.pin.isLost();
    }

    void scheduleCheck() {
      CompletableFuture<Boolean> due = new CompletableFuture<>();
      // A failure means that the store or the node has closed.
      Futures.onCompletion(
          due.thenRunAsync(this::check, workers),
          (done, failure) -> {
            if (failure != null) {
              release();
            }
          });
      nextCheck = timers.schedule(CHECK_INTERVAL, () -> due.complete(true));
    }

    private void check() {
      long bytes = entry.pin.storeBytes();
      smallestStoreBytes = Math.min(smallestStoreBytes, bytes);
      // A disk that was already full takes no writes, and its data may be being exported.
      boolean hasSpace = hasDiskSpace.getAsBoolean();
      if (isOver()
          || bytes - smallestStoreBytes > GROWTH_BYTES_MAX
          || (hadDiskSpace && !hasSpace)) {
        release();
      } else if (equals(leases.get(id))) {
        hadDiskSpace = hasSpace;
        scheduleCheck();
      }
    }

    void release() {
      if (leases.remove(id, this)) {
        nextCheck.cancel();
        entry.pin.close();
      }
    }
  }
}
