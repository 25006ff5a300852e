package io.capstan.server.strong.request;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.ReservationQueue;
import io.capstan.server.observability.stages.Wait;
import io.capstan.server.strong.apply.LockQueue;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The leased reservations on this node's replicas, each of which is identified by its {@link
 * LockQueue} (protocols/transactions.md R26). Reservations only avoid conflicts, so any may be
 * lost.
 *
 * <p>Thread-safe. Futures may complete on the timer's thread, so dependent work needs an executor.
 */
public final class Reservations {
  /** The end of a wait for a reservation. */
  public enum Grant {
    AT_ONCE,
    AFTER_WAIT,
    NOT_YET
  }

  /** The time added to a lease, once, when its commit arrives. */
  private static final Duration COMMIT_LEASE = Duration.ofSeconds(1);

  /** The longest lease, apart from the extensions for its commit and for distance. */
  public static final Duration LEASE_MAX = Duration.ofSeconds(2);

  /** A lease covers several typical turns, so that a slow cluster does not lose its queues. */
  private static final int TURNS_PER_LEASE = 4;

  private static final long BYTES_MAX = 16 << 20;

  // Estimates of the objects of a request, and of each of its steps.
  private static final int REQUEST_BYTES = 2048;
  private static final int STEP_BYTES = 512;

  private final Ticker ticker;
  private final Timers timers;
  private final RoundTrips roundTrips;

  // Guarded by this.
  private final Map<LockQueue, ReservationQueue<Reservation>> queues = new HashMap<>();
  private final Map<Id, Reservation> byId = new HashMap<>();
  private long bytes;
  private long waiting;
  private long grants;
  private long expiries;
  private long meanTurnNanos;

  /**
   * The number of holders that block writes, in the shards that have any. Written under the lock.
   */
  private final Map<LockQueue, Integer> blocking = new ConcurrentHashMap<>();

  private record Id(LockQueue shard, long number) {}

  private static final class Reservation {
    final Id id;
    final TransactionCommand.Reserve terms;
    final Claim claim;
    final long bytes;
    final CompletableFuture<Grant> grant = new CompletableFuture<>();
    final CompletableFuture<Boolean> ended = new CompletableFuture<>();
    Timers.Timer timer = () -> {};
    long grantedNanos;
    long endedNanos;
    boolean held;
    boolean committing;

    Reservation(Id id, TransactionCommand request, Claim claim) {
      this.id = id;
      this.claim = claim;
      this.terms = request.getReserve();
      this.bytes =
          REQUEST_BYTES + (long) STEP_BYTES * request.getStepsCount() + request.getSerializedSize();
    }

    boolean blocksWrites() {
      return held && terms.getBlocksWrites();
    }
  }

  Reservations(Ticker ticker, Timers timers, RoundTrips roundTrips) {
    this.roundTrips = roundTrips;
    this.ticker = ticker;
    this.timers = timers;
  }

  public synchronized long grants() {
    return grants;
  }

  public synchronized long expiries() {
    return expiries;
  }

  /** Returns the number of reservations that are held or awaited. */
  public synchronized int size() {
    return byId.size();
  }

  public synchronized long waiting() {
    return waiting;
  }

  /** Queues a reserve command, or throws OVERLOADED. A duplicate shares the original's place. */
  public synchronized CompletableFuture<Grant> reserve(
      LockQueue shard, Command command, Duration timeout) {
    Id id = new Id(shard, command.getReservation());
    Reservation original = byId.get(id);
    if (original != null) {
      return original.grant;
    }
    Reservation added = new Reservation(id, command.getTransaction(), Claim.of(command));
    admit(added);
    long age = TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(added.terms.getAgeMillis()));
    if (queues
        .computeIfAbsent(shard, unused -> new ReservationQueue<>())
        .add(added, added.claim, ticker.nanos(), age)) {
      startLease(added);
      added.grant.complete(Grant.AT_ONCE);
    } else {
      added.timer = timers.schedule(timeout, () -> endIf(added, () -> !added.held));
    }
    return added.grant;
  }

  private void admit(Reservation added) {
    if (bytes + added.bytes > BYTES_MAX) {
      throw CapstanException.of(
          Failure.OVERLOADED,
          "%d transactions are queued for contended rows on this node; run fewer at once"
              .formatted(byId.size()));
    }
    byId.put(added.id, added);
    bytes += added.bytes;
    waiting++;
  }

  /** Returns true if a shard has reservations, whose commits will soon need a log entry. */
  synchronized boolean existIn(LockQueue shard) {
    return queues.containsKey(shard);
  }

  /** Ends a reservation or its wait, if it exists. */
  public void release(LockQueue shard, long id) {
    Reservation found = id == 0 ? null : find(shard, id);
    if (found != null) {
      endIf(found, () -> true);
    }
  }

  /** Records that a reservation's commit has arrived, and so no longer depends on the client. */
  public void committing(LockQueue shard, long id) {
    if (id != 0) {
      synchronized (this) {
        Reservation found = find(shard, id);
        if (found != null) {
          found.committing = true;
        }
      }
    }
  }

  /** Returns a future for the end of a reservation that blocks a write, or null if none does. */
  @Nullable CompletableFuture<?> obstacle(LockQueue shard, Command write) {
    if (!blocking.containsKey(shard) || write.hasMigration()) {
      return null;
    }
    Claim claim = Claim.of(write);
    synchronized (this) {
      Reservation own = find(shard, write.getReservation());
      ReservationQueue<Reservation> queue = queues.get(shard);
      if (queue == null || (own != null && own.blocksWrites())) {
        return null; // two such holders must not wait for each other
      }
      return queue.holders(claim).stream()
          .filter(Reservation::blocksWrites)
          .findFirst()
          .map(holder -> holder.ended.copy())
          .orElse(null);
    }
  }

  /** Returns the wait, which begins now, for the reservations that conflict with a command. */
  synchronized Wait holder(LockQueue shard, Command command) {
    Claim claim = Claim.of(command);
    ReservationQueue<Reservation> queue = queues.get(shard);
    for (Reservation holder : queue == null ? List.<Reservation>of() : queue.holders(claim)) {
      if (holder.id.number != command.getReservation()) {
        return LockHolders.lockWait(
            claim.contendedKey(holder.claim), endNanos -> describe(holder, endNanos));
      }
    }
    return LockHolders.ofQueue(null);
  }

  private synchronized String describe(Reservation holder, long endNanos) {
    long until = holder.equals(byId.get(holder.id)) ? endNanos : holder.endedNanos;
    long heldNanos = until - holder.grantedNanos;
    return "locking read "
        + LockHolders.id(holder.id.number)
        + LockHolders.held(heldNanos)
        + (endNanos - until > heldNanos ? ", and others" : "");
  }

  private synchronized @Nullable Reservation find(LockQueue shard, long id) {
    return byId.get(new Id(shard, id));
  }

  private synchronized void startLease(Reservation holder) {
    holder.held = true;
    holder.grantedNanos = ticker.nanos();
    waiting--;
    grants++;
    if (holder.blocksWrites()) {
      blocking.merge(holder.id.shard, 1, Integer::sum);
    }
    holder.timer.cancel();
    long asked = TimeUnit.MILLISECONDS.toNanos(holder.terms.getLeaseMillis());
    long lease = Math.min(LEASE_MAX.toNanos(), Math.max(asked, TURNS_PER_LEASE * meanTurnNanos));
    expireAfter(Duration.ofNanos(lease), holder, true);
  }

  private void expireAfter(Duration lease, Reservation holder, boolean extensible) {
    holder.timer =
        timers.schedule(
            roundTrips.extend(lease, LockWaits.INTENT_ROUND_TRIPS),
            () -> endIf(holder, () -> expires(holder, extensible)));
  }

  private boolean expires(Reservation holder, boolean extensible) {
    if (extensible && holder.committing) {
      expireAfter(COMMIT_LEASE, holder, false);
      return false;
    }
    expiries++;
    return true;
  }

  /** Ends a current reservation if a condition, which is evaluated under the lock, holds. */
  private void endIf(Reservation reservation, BooleanSupplier condition) {
    List<Reservation> next;
    synchronized (this) {
      if (!reservation.equals(byId.get(reservation.id)) || !condition.getAsBoolean()) {
        return;
      }
      next = remove(reservation);
      next.forEach(this::startLease);
    }
    reservation.grant.complete(Grant.NOT_YET);
    reservation.ended.complete(true);
    next.forEach(holder -> holder.grant.complete(Grant.AFTER_WAIT));
  }

  private synchronized List<Reservation> remove(Reservation reservation) {
    byId.remove(reservation.id);
    reservation.timer.cancel();
    reservation.endedNanos = ticker.nanos();
    if (reservation.held && reservation.committing) {
      meanTurnNanos += (reservation.endedNanos - reservation.grantedNanos - meanTurnNanos) / 8;
    }
    bytes -= reservation.bytes;
    waiting -= reservation.held ? 0 : 1;
    if (reservation.blocksWrites()) {
      blocking.computeIfPresent(
          reservation.id.shard, (shard, count) -> count == 1 ? null : count - 1);
    }
    ReservationQueue<Reservation> queue = Objects.requireNonNull(queues.get(reservation.id.shard));
    List<Reservation> next = queue.remove(reservation);
    if (queue.isEmpty()) {
      queues.remove(reservation.id.shard);
    }
    return next;
  }
}
