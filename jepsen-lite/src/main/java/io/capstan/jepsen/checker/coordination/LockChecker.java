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
 * Checks locks. A process believes that it holds one from the answer to its {@code lock} until it
 * asks to {@code unlock}. When its lease ends meanwhile, two believe it at once; that is safe only
 * if what they write to can tell the later one by its token (Burrows, <em>The Chubby lock
 * service</em>, 2006, section 2.4).
 *
 * <p>Thread safety: immutable.
 */
public final class LockChecker {
  private final Map<String, List<Operation>> answersByKey = new TreeMap<>();
  private final Map<String, List<Hold>> holdsByKey = new TreeMap<>();

  private record Hold(Operation lock, long untilNanos) {}

  /** Takes {@code lock}, {@code stall}, {@code unlock} and {@code read-holder}, in their order. */
  public LockChecker(List<Operation> operations) {
    Map<Integer, Operation> held = new HashMap<>();
    for (Operation operation : operations) {
      String verb = operation.invoke().operation();
      int process = operation.invoke().process();
      if (operation.acknowledged() && operation.end().value() != null) {
        answersByKey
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
   * No two holders have one token, and no token is lower than one that was told before it was asked
   * for.
   */
  public Verdict tokensRise() {
    Tally tokens = new Tally("fencing tokens");
    answersByKey.values().forEach(answers -> tokensRise(answers, tokens));
    return tokens.verdict();
  }

  private static void tokensRise(List<Operation> answers, Tally tokens) {
    Queue<Operation> byFinish =
        answers.stream()
            .sorted(Comparator.comparingInt(Operation::finish))
            .collect(Collectors.toCollection(ArrayDeque::new));
    Map<Long, Operation> holders = new HashMap<>();
    Operation highest = null;
    for (Operation answer : answers) {
      while (byFinish.element().finish() < answer.start()) {
        Operation before = byFinish.remove();
        highest = highest == null || token(before) > token(highest) ? before : highest;
      }
      boolean locks = answer.invoke().operation().equals("lock");
      Operation same = locks ? holders.put(token(answer), answer) : null;
      boolean low = highest != null && token(answer) < token(highest) + (locks ? 1 : 0);
      tokens.look(same != null || low, answer + " after " + (same == null ? highest : same));
    }
  }

  private static long token(Operation answer) {
    return Long.parseLong(String.valueOf(answer.end().value()));
  }

  /** No two believe at once that they hold a lock: what a program without tokens relies on. */
  public Verdict neverOverlap() {
    return overlaps(Hold::untilNanos);
  }

  /** Nobody gets a lock whose holder's lease cannot have ended yet. */
  public Verdict neverOverlapWithin(Duration lease) {
    return overlaps(
        hold -> Math.min(hold.untilNanos(), LeaseChecker.sureUntil(hold.lock(), lease)));
  }

  /**
   * Who gets a lock while its lease is sure to last has a higher token than all who got it before.
   */
  public Verdict heldInTheOrderOfTokens(Duration lease) {
    Tally all = new Tally("holds of locks");
    for (List<Hold> holds : holdsByKey.values()) {
      Operation highest = holds.get(0).lock();
      for (Hold hold : holds) {
        Operation lock = hold.lock();
        boolean live = lock.end().nanos() < LeaseChecker.sureUntil(lock, lease);
        all.look(live && token(lock) < token(highest), lock + " after " + highest);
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
        all.look(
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
