package io.capstan.server.core.transaction;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The order in which one shard grants reservations (protocols/transactions.md R26). Not
 * thread-safe.
 *
 * <p>A request gets its whole claim at once, and holds none of it while it waits. The oldest
 * request whose claim is free goes first. Strict order would leave most keys idle behind requests
 * that wait for another key, so a request can be overtaken, but only a limited number of times.
 */
public final class ReservationQueue<T> {
  /** The limit for a new transaction. It halves with each second of age. */
  static final int OVERTAKES_MAX = 16;

  private final Comparator<Entry> oldestFirst =
      (a, b) -> Long.signum(a.birth == b.birth ? a.arrival - b.arrival : a.birth - b.birth);
  private final Map<T, Entry> entries = new HashMap<>();
  private final ClaimIndex<Entry> holders = new ClaimIndex<>();
  private final ClaimIndex<Entry> waiting = new ClaimIndex<>();
  private final ClaimIndex<Entry> starving = new ClaimIndex<>();
  private long arrivals;

  private final class Entry {
    final T request;
    final Claim claim;
    final long birth;
    final long arrival = arrivals++;
    int overtakesLeft;
    boolean granted;

    Entry(T request, Claim claim, long nowNanos, long ageNanos) {
      this.request = request;
      this.claim = claim;
      this.birth = nowNanos - ageNanos;
      this.overtakesLeft = OVERTAKES_MAX >> Math.min(4, ageNanos / 1_000_000_000);
    }
  }

  public boolean isEmpty() {
    return entries.isEmpty();
  }

  /** Queues a new request, and returns true if it is granted at once. */
  public boolean add(T request, Claim claim, long nowNanos, long ageNanos) {
    Entry entry = new Entry(request, claim, nowNanos, ageNanos);
    entries.put(request, entry);
    waiting.add(entry, claim);
    return !grant(List.of(entry)).isEmpty();
  }

  /** Removes a request, granted or not, and returns those that are granted as a result. */
  public List<T> remove(T request) {
    Entry entry = entries.remove(request);
    if (entry == null) {
      return List.of();
    }
    holders.remove(entry, entry.claim);
    stopWaiting(entry);
    return entry.granted || entry.overtakesLeft == 0
        ? grant(waiting.conflicts(entry.claim))
        : List.of();
  }

  /** Returns the granted requests that conflict with a claim. */
  public List<T> holders(Claim claim) {
    return holders.conflicts(claim).stream().map(entry -> entry.request).toList();
  }

  private List<T> grant(Collection<Entry> candidates) {
    List<T> granted = new ArrayList<>();
    for (Entry entry : candidates.stream().sorted(oldestFirst).toList()) {
      if (holders.conflicts(entry.claim).isEmpty() && olderRivals(starving, entry).isEmpty()) {
        stopWaiting(entry);
        entry.granted = true;
        holders.add(entry, entry.claim);
        granted.add(entry.request);
        olderRivals(waiting, entry).forEach(this::overtake);
      }
    }
    return granted;
  }

  private void overtake(Entry entry) {
    if (--entry.overtakesLeft == 0) {
      starving.add(entry, entry.claim);
    }
  }

  private void stopWaiting(Entry entry) {
    waiting.remove(entry, entry.claim);
    starving.remove(entry, entry.claim);
  }

  private List<Entry> olderRivals(ClaimIndex<Entry> among, Entry entry) {
    return among.conflicts(entry.claim).stream()
        .filter(other -> oldestFirst.compare(other, entry) < 0)
        .toList();
  }
}
