package io.capstan.jepsen.checker.coordination;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The checker for leases, each of which has one key and one row.
 *
 * @param checkDurations no lease expires within its TTL after a renewal was requested, unless it is
 *     revoked, and no lease survives long without renewal
 * @param stayEnded no lease is observed after it was revoked or observed to have ended
 */
public record LeaseChecker(Verdict checkDurations, Verdict stayEnded) {
  /** The tolerance for a store's clock, which may count milliseconds and run slightly fast. */
  private static final Duration SLACK = Duration.ofMillis(20);

  /**
   * The maximum survival time of an unrenewed lease. Only seconds in which the store responded
   * count, because a leader change may extend leases.
   */
  private static final int UNRENEWED_SECONDS_MAX = 10;

  /**
   * Checks the leases of a history.
   *
   * @param operations the {@code grant}, {@code renew}, {@code revoke} and {@code read-leased}
   *     operations, in order
   */
  public static LeaseChecker of(List<Operation> operations, Duration time) {
    NavigableSet<Long> served =
        operations.stream()
            .filter(Operation::acknowledged)
            .map(one -> second(one.end().nanos()))
            .collect(Collectors.toCollection(TreeSet::new));
    Tally lasting = new Tally("lease responses");
    Tally ending = new Tally("responses for ended leases");
    operations.stream()
        .collect(
            Collectors.groupingBy(one -> one.invoke().key(), TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .filter(lease -> is("grant", lease.get(0)) && lease.get(0).acknowledged())
        .forEach(lease -> {
          checkTime(lease, time, served, lasting);
          checkEnd(lease, ending);
        });
    return new LeaseChecker(lasting.verdict(), ending.verdict());
  }

  /** Returns the time until which an acknowledged grant or renewal guarantees the lease. */
  static long guaranteedUntil(Operation request, Duration time) {
    return request.invoke().nanos() + time.minus(SLACK).toNanos();
  }

  private static void checkTime(
      List<Operation> lease, Duration time, NavigableSet<Long> served, Tally tally) {
    long guaranteedUntil = Long.MIN_VALUE;
    long revoked = Long.MAX_VALUE;
    long touched = Long.MIN_VALUE;
    for (Operation operation : lease) {
      if (is("revoke", operation)) {
        revoked = Math.min(revoked, operation.invoke().nanos());
      } else if (!is("read-leased", operation)) {
        touched = Math.max(touched, operation.end().nanos());
        guaranteedUntil =
            showsLease(operation)
                ? Math.max(guaranteedUntil, guaranteedUntil(operation, time))
                : guaranteedUntil;
      }
    }
    for (Operation response : lease) {
      if (response.acknowledged() && !is("revoke", response)) {
        boolean early =
            !showsLease(response) && response.end().nanos() < Math.min(guaranteedUntil, revoked);
        long invokedSecond = second(response.invoke().nanos());
        boolean late =
            showsLease(response)
                && invokedSecond > second(touched)
                && served.subSet(second(touched), false, invokedSecond, false).size()
                    >= UNRENEWED_SECONDS_MAX;
        tally.record(
            early || late,
            response + (early ? ": the lease ended too early" : ": the lease did not expire"));
      }
    }
  }

  private static void checkEnd(List<Operation> lease, Tally tally) {
    lease.stream()
        .filter(response -> response.acknowledged() && !showsLease(response))
        .min(Comparator.comparingInt(Operation::finish))
        .ifPresent(gone ->
            lease.stream()
                .filter(later -> later.acknowledged() && later.start() > gone.finish())
                .forEach(later -> tally.record(showsLease(later), later + " after " + gone)));
  }

  /** Returns true if the response shows that the lease or its row exists. */
  private static boolean showsLease(Operation operation) {
    if (!operation.acknowledged() || is("revoke", operation)) {
      return false;
    }
    String value = operation.end().value();
    return is("read-leased", operation) ? value != null : !"false".equals(value);
  }

  private static long second(long nanos) {
    return Duration.ofNanos(nanos).toSeconds();
  }

  private static boolean is(String verb, Operation operation) {
    return operation.invoke().operation().equals(verb);
  }
}
