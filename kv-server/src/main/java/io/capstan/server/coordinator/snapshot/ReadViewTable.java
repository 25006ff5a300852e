package io.capstan.server.coordinator.snapshot;

import com.google.common.collect.EvictingQueue;
import com.google.common.collect.Queues;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotCommand.Hold;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** This node's read views, which it closes when they exceed their time or space. Thread-safe. */
public final class ReadViewTable {
  /** The growth of the store at which a view is closed. */
  static final long GROWTH_BYTES_MAX = 4L << 30;

  /** The time for which a provisional view waits for its confirmation. */
  static final Duration PROVISIONAL_LIFETIME = Duration.ofSeconds(10);

  /** The number of snapshots whose readers learn that an administrator released them. */
  private static final int REVOKED_MAX = 1024;

  private static final int READ_VIEWS_MAX = 8192;

  /** Leaves room for reads however many snapshots are held. */
  private static final int HELD_READ_VIEWS_MAX = READ_VIEWS_MAX / 2;

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Map<Id, Lease> leases = new ConcurrentHashMap<>();
  private final Queue<Long> revoked = Queues.synchronizedQueue(EvictingQueue.create(REVOKED_MAX));
  private final BooleanSupplier hasDiskSpace;
  private final Ticker ticker;
  private final Timers timers;
  private final Executor workers;

  record Id(int shard, long snapshot) {}

  /**
   * A view and the circumstances in which it was taken.
   *
   * @param held the status of the intents if the snapshot is held, or else null
   */
  record Entry(
      ShardReplica replica,
      ReadView readView,
      long term,
      long sinceNanos,
      SnapshotCommand.@Nullable Decisions held) {
    Entry heldWith(SnapshotCommand.Decisions decisions) {
      return new Entry(replica, readView, term, sinceNanos, decisions);
    }
  }

  public ReadViewTable(
      BooleanSupplier hasDiskSpace, Ticker ticker, Timers timers, Executor workers) {
    this.hasDiskSpace = hasDiskSpace;
    this.ticker = ticker;
    this.timers = timers;
    this.workers = workers;
  }

  int size() {
    return leases.size();
  }

  /** Takes over a reference to the view. Keeps an earlier entry with the same id. */
  void add(Id id, Entry entry, Duration lifetime) {
    add(id, entry, Hold.newBuilder().setMillis((int) lifetime.toMillis()).build());
  }

  /** Adds a view on the terms of a hold. */
  void add(Id id, Entry entry, Hold terms) {
    if (leases.size() >= (entry.held == null ? READ_VIEWS_MAX : HELD_READ_VIEWS_MAX)) {
      entry.readView.close();
      throw CapstanException.of(
          Failure.OVERLOADED,
          "the node has too many open snapshots; close those that are no longer needed");
    }
    Lease lease = new Lease(id, entry, terms);
    if (leases.putIfAbsent(id, lease) == null) {
      lease.scheduleCheck();
    } else {
      entry.readView.close();
    }
  }

  /** Returns the entry, or throws SNAPSHOT_EXPIRED. */
  Entry get(Id id) {
    return live(id).entry;
  }

  private Lease live(Id id) {
    Lease lease = leases.get(id);
    if (lease == null || lease.isOver()) {
      throw revoked.contains(id.snapshot) ? releasedByAdministrator(id) : expired(id);
    }
    return lease;
  }

  /**
   * Extends a view to its full lifetime, and releases those that other copies of its request took.
   * Throws SNAPSHOT_EXPIRED if it is too late.
   */
  void keep(Id id) {
    Lease lease = live(id);
    if (lease.provisional) {
      lease.provisional = false;
      abandon(id.shard, lease.terms);
    }
  }

  /** Releases a shard's provisional views that have the request's hold id and owner. */
  void abandon(int shard, Hold request) {
    if (request.getHoldId() != 0) {
      leases.values().stream()
          .filter(lease -> lease.provisional && lease.id.shard == shard)
          .filter(lease -> lease.terms.getHoldId() == request.getHoldId())
          .filter(lease -> lease.terms.getOwner().equals(request.getOwner()))
          .forEach(Lease::release);
    }
  }

  /** Returns this node's part of each held snapshot. */
  public HeldSnapshots held() {
    return describe(heldLeases().toList());
  }

  /** Releases this node's part of a held snapshot for an administrator, and returns that part. */
  public HeldSnapshots revoke(long snapshot) {
    List<Lease> readViews = heldLeases().filter(lease -> lease.id.snapshot == snapshot).toList();
    revoked.add(snapshot);
    readViews.forEach(Lease::release);
    return describe(readViews);
  }

  private Stream<Lease> heldLeases() {
    return leases.values().stream().filter(lease -> lease.entry.held != null && !lease.isOver());
  }

  private static HeldSnapshots describe(List<Lease> readViews) {
    Map<Long, HeldSnapshot.Builder> snapshots = new TreeMap<>();
    for (Lease readView : readViews) {
      snapshots
          .computeIfAbsent(readView.id.snapshot, unused -> readView.describe())
          .addShards(readView.id.shard);
    }
    HeldSnapshots.Builder all = HeldSnapshots.newBuilder();
    snapshots.values().forEach(all::addSnapshots);
    return all.build();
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
        "shard %d no longer holds the snapshot: it was released, its time has passed, it was provisional and not used within %d s, the node's data has grown by %d GiB or filled the disk, or the replica has restarted or moved; start the read again"
            .formatted(id.shard, PROVISIONAL_LIFETIME.toSeconds(), GROWTH_BYTES_MAX >> 30));
  }

  private static CapstanException releasedByAdministrator(Id id) {
    return CapstanException.of(
        Failure.SNAPSHOT_EXPIRED,
        "an administrator has released snapshot %016x; start the read again"
            .formatted(id.snapshot));
  }

  private final class Lease {
    private final Id id;
    private final Entry entry;
    private final Hold terms;
    private final long startNanos = ticker.nanos();
    private volatile boolean provisional;
    private volatile Timers.Timer nextCheck = () -> {};
    private long smallestStoreBytes = Long.MAX_VALUE;
    private boolean hadDiskSpace;

    Lease(Id id, Entry entry, Hold terms) {
      this.id = id;
      this.entry = entry;
      this.terms = terms;
      this.provisional = terms.getProvisional();
    }

    boolean isOver() {
      return leftNanos() <= 0 || entry.readView.isLost();
    }

    private long leftNanos() {
      long full = TimeUnit.MILLISECONDS.toNanos(terms.getMillis());
      long lifetime = provisional ? Math.min(full, PROVISIONAL_LIFETIME.toNanos()) : full;
      return lifetime - (ticker.nanos() - startNanos);
    }

    HeldSnapshot.Builder describe() {
      return HeldSnapshot.newBuilder()
          .setId(id.snapshot)
          .addAllKeyspaces(terms.getKeyspacesList())
          .setOwner(terms.getOwner())
          .setAgeMillis(TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - startNanos))
          .setLeftMillis(TimeUnit.NANOSECONDS.toMillis(Math.max(0, leftNanos())));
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
      long bytes = entry.readView.storeBytes();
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
        entry.readView.close();
      }
    }
  }
}
