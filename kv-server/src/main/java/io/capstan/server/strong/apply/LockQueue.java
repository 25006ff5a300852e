package io.capstan.server.strong.apply;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.Row;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.ClaimIndex;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replica's intents, and the requests that wait for them (protocols/transactions.md R22, R23).
 *
 * <p>An intent is listed from before its entry's rows are visible until after its own writes are.
 * Reads rely on that. Writes are checked again when they are applied, and queue here only for
 * fairness: a prepare also waits for all conflicting requests that arrived before it. A write need
 * only follow an intent's resolution in the log, so the two can share an entry (R26).
 *
 * <p>Thread-safe. Futures may complete on the apply thread, so dependent work needs an executor.
 */
public final class LockQueue {
  /** The value of {@link #stamp} while there are intents. */
  private static final long BUSY = -1;

  // Guarded by this.
  private final Map<AttemptId, HeldIntent> byAttempt = new LinkedHashMap<>();
  private final ClaimIndex<HeldIntent> intents = new ClaimIndex<>();
  private final ClaimIndex<Ticket> tickets = new ClaimIndex<>();
  private final RecentLocks recent = new RecentLocks();

  private CompletableFuture<Boolean> nextFlush = new CompletableFuture<>();

  private final AtomicLong updates = new AtomicLong();
  private volatile int count;

  /** Returns the number of intents. */
  public int count() {
    return count;
  }

  /** Starts an optimistic read, which must be validated with {@link #isFreeSince}. */
  public long stamp() {
    long before = updates.get();
    return count == 0 ? before : BUSY;
  }

  /** Returns true if there has been no intent at all since the stamp was taken. */
  public boolean isFreeSince(long stamp) {
    return updates.get() == stamp;
  }

  public synchronized boolean has(AttemptId attempt) {
    return byAttempt.containsKey(attempt);
  }

  public synchronized List<Intent> intents() {
    return byAttempt.values().stream().map(held -> held.intent).toList();
  }

  public synchronized boolean blocks(Claim claim) {
    return !intents.conflicts(claim).isEmpty();
  }

  /** An intent that blocks a claim, and a key that both need. */
  public record Holder(Intent intent, Claim.@Nullable Key key) {}

  /** Returns the oldest intent that conflicts with a claim, or null if none does. */
  public synchronized @Nullable Holder holder(Claim claim) {
    return intents.conflicts(claim).stream()
        .min(Comparator.comparingLong(held -> held.intent.getIndex()))
        .map(held -> new Holder(held.intent, claim.contendedKey(held.claim)))
        .orElse(null);
  }

  /** Returns a key that another queued request also needs, or null if there is none. */
  @SuppressWarnings("ReferenceEquality") // an equal claim of another request is a rival
  public synchronized Claim.@Nullable Key queuedKey(Claim claim) {
    return tickets.conflicts(claim).stream()
        .filter(ticket -> ticket.claim != claim)
        .findFirst()
        .map(ticket -> claim.contendedKey(ticket.claim))
        .orElse(null);
  }

  /** Returns a future for the resolution of the conflicting intents at or below a log index. */
  public synchronized CompletableFuture<?> resolved(Claim claim, long index) {
    return allOf(
        intents.conflicts(claim).stream()
            .filter(held -> held.intent.getIndex() <= index)
            .map(HeldIntent::await));
  }

  /** Returns true if a write would have to wait for another transaction's decision. */
  public synchronized boolean isContended(Claim claim) {
    return intents.conflicts(claim).stream().anyMatch(held -> held.resolution == null)
        || tickets.conflicts(claim).stream().anyMatch(ticket -> ticket.isPrepare && ticket.writes);
  }

  /** Returns true if an intent has probably locked one of the keys shortly before a log index. */
  public synchronized boolean wasLockedRecently(Claim claim, long index) {
    return recent.includeAnyOf(claim, index);
  }

  /** Returns a future for the time from which {@link #latest} reflects the conflicting intents. */
  public CompletableFuture<?> decided(Claim claim) {
    CompletableFuture<?> known;
    boolean needsResolution;
    synchronized (this) {
      Set<HeldIntent> found = intents.conflicts(claim);
      needsResolution = !found.stream().allMatch(HeldIntent::isPredictable);
      known =
          allOf(
              found.stream()
                  .map(
                      held -> held.isPredictable() && !held.overdue ? held.decided : held.await()));
    }
    if (needsResolution) {
      flush();
    }
    return known;
  }

  /** Returns a committed row, which may still be in an intent, and may be stale. */
  public @Nullable Row latest(RowReader rows, Claim.Key key) {
    // The intent comes first, because it may be resolved between the two lookups.
    Effect pending = count == 0 ? Effect.NONE : committedEffect(key);
    Row stored = rows.get(key.keyspace(), key.key());
    if (pending instanceof Effect.Store store) {
      return store.row();
    }
    return pending instanceof Effect.Remove ? null : stored;
  }

  private synchronized Effect committedEffect(Claim.Key key) {
    return intents.conflicts(Claim.reading(key.keyspace(), List.of(key.key()))).stream()
        .map(held -> held.committedEffect(key))
        .filter(effect -> !effect.equals(Effect.NONE))
        .findFirst()
        .orElse(Effect.NONE);
  }

  /** Records the decision that a resolve command carries. */
  public void decide(TransactionCommand resolution) {
    change(resolution.getAttempt(), held -> held.resolution = resolution)
        .ifPresent(held -> held.decided.complete(true));
  }

  /** Lets writes pass an intent whose resolution has been queued for the log. */
  public void handOver(TransactionCommand resolution) {
    change(
            resolution.getAttempt(),
            held -> {
              held.resolution = resolution;
              held.handedOver = true;
            })
        .ifPresent(HeldIntent::wakeWriters);
  }

  /** Undoes {@link #handOver}, because the resolution has failed. */
  public void takeBack(AttemptId attempt) {
    var unused = change(attempt, held -> held.handedOver = false);
  }

  private synchronized Optional<HeldIntent> change(AttemptId attempt, Consumer<HeldIntent> change) {
    Optional<HeldIntent> held = Optional.ofNullable(byAttempt.get(attempt));
    held.ifPresent(change);
    return held;
  }

  /**
   * Makes requests fail fast on an intent, so that they do not hold up the prepares behind them.
   */
  public synchronized void markOverdue(AttemptId attempt) {
    HeldIntent held = byAttempt.get(attempt);
    if (held != null) {
      held.overdue = true;
    }
  }

  /**
   * Returns a future for the time to resolve an intent: now if a request waits for it, or else the
   * next {@link #flush}.
   */
  public synchronized CompletableFuture<Boolean> whenNeeded(AttemptId attempt) {
    HeldIntent held = byAttempt.get(attempt);
    return held == null || held.awaited || !tickets.conflicts(held.claim).isEmpty()
        ? CompletableFuture.completedFuture(true)
        : nextFlush.copy();
  }

  /** Submits the deferred resolutions, because a request is about to write an entry or to wait. */
  public void flush() {
    CompletableFuture<Boolean> due;
    synchronized (this) {
      due = nextFlush;
      nextFlush = new CompletableFuture<>();
    }
    due.complete(true);
  }

  /** Queues a request, which must close its ticket when it is done. */
  public Ticket enter(Claim claim, boolean isPrepare) {
    return enter(claim, isPrepare, false);
  }

  private synchronized Ticket enter(Claim claim, boolean isPrepare, boolean writes) {
    Ticket ticket =
        new Ticket(
            claim,
            isPrepare,
            writes,
            allOf(
                isPrepare
                    ? tickets.conflicts(claim).stream().map(earlier -> earlier.closed)
                    : Stream.empty()));
    tickets.add(ticket, claim);
    return ticket;
  }

  /** Like {@link #enter}, for a command that goes through the log. */
  public Ticket enterToWrite(Claim claim, boolean isPrepare) {
    return enter(claim, isPrepare, true);
  }

  /**
   * Lists an intent, which replaces an earlier one of the same attempt in {@link #byAttempt}. If
   * only its locks have become stronger, its waiters keep waiting.
   */
  private void add(Intent intent) {
    HeldIntent held = byAttempt.get(intent.getAttempt());
    if (held != null && held.intent.getIndex() == intent.getIndex()) {
      intents.remove(held, held.claim);
      held.intent = intent;
      held.claim = Claim.of(intent);
    } else {
      held = new HeldIntent(intent);
      byAttempt.put(intent.getAttempt(), held);
    }
    intents.add(held, held.claim);
    recent.add(held.claim, intent.getIndex());
    tickets.conflicts(held.claim).forEach(ticket -> ticket.overtaken = true);
  }

  /**
   * Lists the new intents, runs the write that stores the changes, and then releases the old
   * intents.
   */
  void update(Map<AttemptId, Optional<Intent>> changes, Runnable write) {
    List<HeldIntent> old;
    synchronized (this) {
      old = changes.entrySet().stream().flatMap(change -> ended(change).stream()).toList();
      changes.values().forEach(intent -> intent.ifPresent(this::add));
      count = byAttempt.size();
      updates.incrementAndGet();
    }
    write.run();
    synchronized (this) {
      for (HeldIntent held : old) {
        byAttempt.remove(held.intent.getAttempt(), held);
        intents.remove(held, held.claim);
      }
      count = byAttempt.size();
    }
    old.forEach(HeldIntent::wakeAll);
  }

  /** Returns the listed intent that a change removes, or replaces with that of a later prepare. */
  private Optional<HeldIntent> ended(Map.Entry<AttemptId, Optional<Intent>> change) {
    long index = change.getValue().map(Intent::getIndex).orElse(-1L);
    return Optional.ofNullable(byAttempt.get(change.getKey()))
        .filter(held -> held.intent.getIndex() != index);
  }

  private static CompletableFuture<?> allOf(Stream<? extends CompletableFuture<?>> futures) {
    return CompletableFuture.allOf(futures.toArray(CompletableFuture<?>[]::new));
  }

  /** A request's place in the queue. */
  public final class Ticket implements AutoCloseable {
    private final Claim claim;
    private final boolean isPrepare;
    private final boolean writes;
    private final CompletableFuture<?> earlier;
    private final CompletableFuture<@Nullable Void> closed = new CompletableFuture<>();
    private volatile boolean overtaken;
    private volatile boolean waited;

    private Ticket(Claim claim, boolean isPrepare, boolean writes, CompletableFuture<?> earlier) {
      this.isPrepare = isPrepare;
      this.writes = writes;
      this.claim = claim;
      this.earlier = earlier;
    }

    /**
     * Returns null if the request may run now, or else a future after which to ask again. The
     * future fails if waiting is futile.
     */
    public @Nullable CompletableFuture<?> obstacle() {
      synchronized (LockQueue.this) {
        overtaken = false;
        Set<HeldIntent> blockers = intents.conflicts(claim);
        boolean follows = !blockers.isEmpty() && acceptsHandover();
        blockers.removeIf(held -> follows && held.handedOver);
        if (blockers.stream().anyMatch(held -> held.overdue)) {
          return CompletableFuture.failedFuture(new TimeoutException());
        }
        waited = waited || !earlier.isDone() || !blockers.isEmpty();
        if (!earlier.isDone()) {
          return earlier.copy();
        }
        return blockers.isEmpty()
            ? null
            : allOf(
                blockers.stream().map(held -> follows ? held.handover(isPrepare) : held.resolved));
      }
    }

    /** A waiting read needs a moment without intents, which a handover to a prepare would skip. */
    private boolean acceptsHandover() {
      return writes
          && (!isPrepare || tickets.conflicts(claim).stream().allMatch(ticket -> ticket.writes));
    }

    /**
     * Returns true if a conflicting intent has appeared since the last call of {@link #obstacle}.
     */
    public boolean wasOvertaken() {
      return overtaken;
    }

    public LockQueue queue() {
      return LockQueue.this;
    }

    public Claim claim() {
      return claim;
    }

    public boolean hasWaited() {
      return waited;
    }

    @Override
    public void close() {
      synchronized (LockQueue.this) {
        tickets.remove(this, claim);
      }
      closed.complete(null);
    }
  }

  /**
   * An intent in the queue, whose lock guards its fields. On a leader, it is first decided, then
   * handed over when its resolution is queued for the log, and finally resolved.
   */
  private static final class HeldIntent {
    final CompletableFuture<Boolean> decided = new CompletableFuture<>();
    final CompletableFuture<Boolean> resolved = new CompletableFuture<>();
    private final CompletableFuture<Boolean> openToWrites = new CompletableFuture<>();
    private final CompletableFuture<Boolean> openToPrepares = new CompletableFuture<>();
    Intent intent;
    Claim claim;
    @Nullable TransactionCommand resolution;
    boolean handedOver;
    boolean overdue;
    boolean awaited;

    HeldIntent(Intent intent) {
      this.intent = intent;
      this.claim = Claim.of(intent);
    }

    CompletableFuture<?> await() {
      awaited = true;
      return overdue ? CompletableFuture.failedFuture(new TimeoutException()) : resolved;
    }

    /** Returns a future for the handover, or for the resolution if a handover has failed. */
    CompletableFuture<?> handover(boolean toPrepare) {
      CompletableFuture<?> open = toPrepare ? openToPrepares : openToWrites;
      return open.isDone() ? resolved : open;
    }

    /** Wakes the writes first: any number of them fit into one entry, but none after a prepare. */
    void wakeWriters() {
      openToWrites.complete(true);
      openToPrepares.complete(true);
    }

    void wakeAll() {
      decided.complete(true);
      resolved.complete(true);
      wakeWriters();
    }

    /** Returns true if the decision alone determines the rows, which sums and expiries prevent. */
    boolean isPredictable() {
      return intent.getLocksList().stream()
          .noneMatch(lock -> lock.hasAddition() || lock.getExpiryMillis() != 0);
    }

    /** Returns the change of a row, if the intent is predictable and known to have committed. */
    Effect committedEffect(Claim.Key key) {
      if (resolution == null || resolution.getResolve() != intent.getIndex() || !isPredictable()) {
        return Effect.NONE;
      }
      CommitRecord commit = CommitRecord.newBuilder().setVersion(resolution.getVersion()).build();
      return intent.getLocksList().stream()
          .filter(lock -> Claim.Key.of(lock).equals(key))
          .reduce((earlier, later) -> later)
          .map(lock -> IntentEffects.of(lock, null, commit, ShardTime.ZERO))
          .orElse(Effect.NONE);
    }
  }
}
