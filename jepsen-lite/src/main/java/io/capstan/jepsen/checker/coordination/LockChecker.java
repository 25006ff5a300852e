package io.capstan.jepsen.checker.coordination;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The checker for locks. A process believes that it holds a lock from the response to its {@code
 * lock} until it invokes {@code unlock}. If its lease expires in between, two processes believe so
 * at once. That is safe only if the protected resource can identify the later holder by its fencing
 * token (Burrows, <em>The Chubby lock service</em>, 2006, section 2.4). Immutable.
 */
public final class LockChecker {
  private final Map<String, List<Operation>> responsesByKey = new TreeMap<>();
  private final Map<String, List<Hold>> holdsByKey = new TreeMap<>();

  private record Hold(Operation lock, long untilNanos) {}

  /**
   * Creates a checker for the {@code lock}, {@code stall}, {@code unlock} and {@code read-holder}
   * operations, in order.
   */
  public LockChecker(List<Operation> operations) {
    Map<Integer, Operation> held = new HashMap<>();
    for (Operation operation : operations) {
      String verb = operation.invoke().operation();
      int process = operation.invoke().process();
      if (operation.acknowledged() && operation.end().value() != null) {
        responsesByKey
            .computeIfAbsent(operation.invoke().key(), key -> new ArrayList<>())
            .add(operation);
      }
      if (verb.equals("lock") && operation.acknowledged()) {
        end(held.put(process, operation), 0);
      } else if (verb.equals("unlock")) {
        end(held.remove(process), operation.invoke().nanos());
      }
    }
    held.values().forEach(lock -> end(lock, 0));
    holdsByKey
        .values()
        .forEach(holds -> holds.sort(Comparator.comparingInt(hold -> hold.lock().finish())));
  }

  private void end(@Nullable Operation lock, long nanos) {
    if (lock != null) {
      holdsByKey
          .computeIfAbsent(lock.invoke().key(), key -> new ArrayList<>())
          .add(new Hold(lock, Math.max(nanos, lock.end().nanos())));
    }
  }

  /**
   * Checks that no two holders share a token, and that no operation returns a lower token than one
   * returned before it began.
   */
  public Verdict tokensRise() {
    Tally tokens = new Tally("fencing tokens");
    responsesByKey.values().forEach(responses -> tokensRise(responses, tokens));
    return tokens.verdict();
  }

  private static void tokensRise(List<Operation> responses, Tally tokens) {
    Queue<Operation> byFinish =
        responses.stream()
            .sorted(Comparator.comparingInt(Operation::finish))
            .collect(Collectors.toCollection(ArrayDeque::new));
    Map<Long, Operation> holders = new HashMap<>();
    Operation highest = null;
    for (Operation response : responses) {
      while (byFinish.element().finish() < response.start()) {
        Operation before = byFinish.remove();
        highest = highest == null || token(before) > token(highest) ? before : highest;
      }
      boolean locks = response.invoke().operation().equals("lock");
      Operation same = locks ? holders.put(token(response), response) : null;
      boolean low = highest != null && token(response) < token(highest) + (locks ? 1 : 0);
      tokens.record(same != null || low, response + " after " + (same == null ? highest : same));
    }
  }

  private static long token(Operation response) {
    return Long.parseLong(String.valueOf(response.end().value()));
  }

  /** Checks that no two processes believe they hold a lock at once, which unfenced use needs. */
  public Verdict neverOverlap() {
    return overlaps(Hold::untilNanos);
  }

  /** Checks that no process acquires a lock while the holder's lease is guaranteed to be live. */
  public Verdict neverOverlapWithin(Duration lease) {
    return overlaps(
        hold -> Math.min(hold.untilNanos(), LeaseChecker.guaranteedUntil(hold.lock(), lease)));
  }

  /**
   * Checks that a process that acquires a lock while its own lease is guaranteed to be live has a
   * higher token than all earlier holders.
   */
  public Verdict heldInTheOrderOfTokens(Duration lease) {
    Tally all = new Tally("holds of locks");
    for (List<Hold> holds : holdsByKey.values()) {
      Operation highest = holds.get(0).lock();
      for (Hold hold : holds) {
        Operation lock = hold.lock();
        boolean live = lock.end().nanos() < LeaseChecker.guaranteedUntil(lock, lease);
        all.record(live && token(lock) < token(highest), lock + " after " + highest);
        highest = token(lock) > token(highest) ? lock : highest;
      }
    }
    return all.verdict();
  }

  private Verdict overlaps(ToLongFunction<Hold> until) {
    Tally all = new Tally("holds of locks");
    for (List<Hold> holds : holdsByKey.values()) {
      Hold longest = null;
      for (Hold hold : holds) {
        long from = hold.lock().end().nanos();
        boolean overlaps =
            longest != null && from < until.applyAsLong(longest) && from <= until.applyAsLong(hold);
        all.record(
            overlaps,
            hold.lock() + " during the hold of " + (longest == null ? "" : longest.lock()));
        longest =
            longest == null || until.applyAsLong(hold) > until.applyAsLong(longest)
                ? hold
                : longest;
      }
    }
    return all.verdict();
  }
}
