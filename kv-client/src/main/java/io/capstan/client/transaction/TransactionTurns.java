package io.capstan.client.transaction;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.capstan.client.contention.HotKeys;
import io.capstan.client.transaction.LockSet.Name;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.v1.GetResult;
import io.capstan.v1.Transact;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The reservations of one transaction (protocols/transactions.md R26). It has at most one at a
 * time, and holds none while it waits for the next. Calls run one at a time, but any thread may
 * {@link #release}.
 *
 * <p>A transaction starts without a reservation, and commits optimistically. It waits for a turn
 * after a conflict, or before it commits if it has touched a row that is known to be hot.
 *
 * <pre>
 * state       event                                            next state
 * ----------  -----------------------------------------------  ---------------------------
 * optimistic  await                                            waiting
 * waiting     every shard grants the reservation               holding
 *             time runs out, or the request fails              optimistic
 *             the cluster refuses the request                  see Scope
 * holding     committed, and the commit ended the reservation  optimistic
 *             release, which cancels the reservation           optimistic
 *             conflicted                                       holding, until the release
 * </pre>
 *
 * <p>The state is "holding" while {@link #held} is set, and "waiting" while the result of {@link
 * #await} is incomplete. Two things that the transaction learns outlast a reservation: its {@link
 * Scope}, and {@link #blocksWrites}.
 */
final class TransactionTurns {
  /**
   * The start of a turn.
   *
   * @param rows the latest rows, apart from large ones
   * @param stale a read of the earlier attempt that has probably changed, if any
   */
  record Turn(Map<TransactionKey, GetResult> rows, @Nullable TransactionConflict stale) {}

  /**
   * The rows that the transaction may reserve. The scope only narrows.
   *
   * <pre>
   * scope              refusal                then
   * -----------------  ---------------------  ---------------------------------
   * ALL_KEYSPACES      PERMISSION_DENIED      WRITTEN_KEYSPACES, and waits again
   * WRITTEN_KEYSPACES  PERMISSION_DENIED      NONE, and continues optimistically
   * either             VERSION_UNSUPPORTED    NONE, and continues optimistically
   * </pre>
   */
  private enum Scope {
    ALL_KEYSPACES,
    /** A reservation needs the write role, which the user lacks in a keyspace that it reads. */
    WRITTEN_KEYSPACES,
    NONE
  }

  private final TransactionCalls calls;
  private final HotKeys hot;
  private final RandomGenerator random;
  private final AtomicReference<@Nullable Grant> held = new AtomicReference<>();
  private Scope scope = Scope.ALL_KEYSPACES;

  /** The rows and ranges that the attempt had touched when the latest reservation began. */
  private List<Name> reserved = List.of();

  /**
   * Whether later reservations also delay writers that have none. It is set by a conflict during a
   * turn, which points to such a writer, and is never cleared.
   */
  private boolean blocksWrites;

  TransactionTurns(TransactionCalls calls, HotKeys hot, RandomGenerator random) {
    this.calls = calls;
    this.hot = hot;
    this.random = random;
  }

  boolean areAvailable() {
    return scope != Scope.NONE && calls.isEnabled(Feature.LOCKING_READS);
  }

  /** Returns true if an attempt with writes would probably conflict unless it waits for a turn. */
  boolean isAdvisable(LockSet locks) {
    return held.get() == null && locks.names().stream().anyMatch(hot::contains) && areAvailable();
  }

  /** Returns the contended row, if there is just one. Its shard makes the best primary. */
  @Nullable TransactionKey onlyHotRow(LockSet locks) {
    List<TransactionKey> keys =
        locks.rows().keySet().stream().filter(key -> hot.contains(Name.of(key))).toList();
    return keys.size() == 1 ? keys.get(0) : null;
  }

  /** Records a conflict. If it happened despite a reservation, its cause does not take turns. */
  void conflicted(TransactionConflict conflict) {
    hot.add(Name.of(conflict.step()));
    blocksWrites |= held.get() != null;
  }

  /** Waits for a turn. Returns empty if the cluster refuses one, or time runs out. */
  CompletableFuture<Optional<Turn>> await(LockSet locks, long bodyNanos, BooleanSupplier hasTime) {
    var terms = new Grant.Terms(Duration.ZERO, Duration.ofNanos(2 * bodyNanos), blocksWrites);
    return new Grant.Wait(calls, toReserve(locks), terms, random, hasTime)
        .start()
        .thenApply(granted -> granted.map(reservation -> begin(reservation, locks)))
        .exceptionallyCompose(thrown -> {
          Failure failure = CapstanException.from(thrown).failure();
          if (failure == Failure.PERMISSION_DENIED && scope == Scope.ALL_KEYSPACES) {
            scope = Scope.WRITTEN_KEYSPACES;
            return await(locks, bodyNanos, hasTime);
          }
          if (failure == Failure.PERMISSION_DENIED || failure == Failure.VERSION_UNSUPPORTED) {
            scope = Scope.NONE;
            return completedFuture(Optional.empty());
          }
          return failedFuture(thrown);
        });
  }

  private LockSet toReserve(LockSet locks) {
    boolean lacksRole = scope == Scope.WRITTEN_KEYSPACES;
    LockSet allowed = lacksRole ? locks.inWrittenKeyspaces() : locks;
    if (lacksRole) {
      // A row that stayed hot would cost every later transaction a refused request.
      Set<Name> kept = Set.copyOf(allowed.names());
      locks.names().stream().filter(name -> !kept.contains(name)).forEach(hot::remove);
    }
    return blocksWrites ? allowed.withBlindWrites(calls.keyspaces()) : allowed;
  }

  private Turn begin(Grant reservation, LockSet locks) {
    held.set(reservation);
    calls.useReservation(reservation.id());
    reserved = locks.names();
    Map<TransactionKey, GetResult> rows = reservation.rows();
    Transact.Step stale =
        reservation.wasContended() && !locks.ranges().isEmpty()
            ? locks.ranges().get(0).check(List.of())
            : null;
    for (var read : locks.rows().entrySet()) {
      GetResult latest = rows.get(read.getKey());
      if (latest == null) {
        stale = reservation.wasContended() ? read.getKey().get() : stale;
      } else if (!latest.getVersion().equals(read.getValue().getVersion())) {
        stale = read.getKey().get();
        hot.add(Name.of(read.getKey()));
      }
    }
    if (stale == null && !reservation.wasContended()) {
      reserved.forEach(hot::remove);
    }
    return new Turn(rows, stale == null ? null : new TransactionConflict(stale));
  }

  /** Records a commit, which has ended the reservation if it involved all of its shards. */
  void committed(LockSet locks) {
    if (held.get() != null
        && !blocksWrites // the reserved blind writes may have changed
        && !locks.written().isEmpty()
        && Set.copyOf(locks.names()).containsAll(reserved)) {
      held.set(null);
    }
  }

  void release() {
    Grant reservation = held.getAndSet(null);
    if (reservation != null) {
      calls.useReservation(0);
      reservation.cancel();
    }
  }
}
