package io.capstan.jepsen.checker.shrink;

import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.Predicate;

/**
 * A minimizer of failing histories. It removes operations as long as the rest still violates the
 * guarantee, first in ever smaller chunks (ddmin, Zeller and Hildebrandt 2002), then one by one.
 *
 * <p>An operation is kept together with its dependencies, such as the write of a value that it
 * read. Otherwise any read on its own would fail by returning a value that was never written.
 */
public final class Shrink {
  /**
   * A minimized failing history.
   *
   * @param history the remaining events, with their original source positions
   * @param operations the number of remaining operations
   * @param tries the number of histories checked
   * @param minimal whether no single operation can be removed; false if the limit on tries was
   *     reached
   */
  public record Witness(History history, int operations, int tries, boolean minimal) {}

  private final Subhistories subhistories;
  private final Sources sources;
  private final int operations;
  private final Predicate<History> fails;
  private final int triesMax;
  private int tries;

  private Shrink(History original, Predicate<History> fails, int triesMax) {
    List<Operation> all = original.operations();
    this.subhistories = new Subhistories(original);
    this.sources = new Sources(all);
    this.operations = all.size();
    this.fails = fails;
    this.triesMax = triesMax;
  }

  /**
   * Minimizes a failing history.
   *
   * @param fails returns true if a history violates the guarantee, and false if it does not or the
   *     result is unknown
   * @param triesMax the maximum number of histories to check
   * @throws IllegalArgumentException if the full history does not fail
   */
  public static Witness of(History original, Predicate<History> fails, int triesMax) {
    Shrink shrink = new Shrink(original, fails, triesMax);
    BitSet all = new BitSet();
    all.set(0, shrink.operations);
    if (!shrink.fails(all)) {
      throw new IllegalArgumentException("the whole history does not fail, so no part of it does");
    }
    BitSet remaining = shrink.removeSingleOperations(shrink.removeChunks(all));
    return new Witness(
        shrink.subhistories.of(remaining),
        remaining.cardinality(),
        shrink.tries,
        shrink.tries < triesMax);
  }

  private BitSet removeChunks(BitSet all) {
    BitSet remaining = all;
    int number = 2;
    while (remaining.cardinality() >= number && tries < triesMax) {
      BitSet smaller = failingSubset(remaining, number);
      if (smaller.cardinality() < remaining.cardinality()) {
        remaining = smaller;
        number = Math.max(2, Math.min(number - 1, remaining.cardinality()));
      } else if (number == remaining.cardinality()) {
        return remaining;
      } else {
        number = Math.min(2 * number, remaining.cardinality());
      }
    }
    return remaining;
  }

  /**
   * Splits the operations into {@code number} chunks and returns a chunk or complement that still
   * fails, or {@code remaining} if there is none.
   */
  private BitSet failingSubset(BitSet remaining, int number) {
    int[] numbers = remaining.stream().toArray();
    List<BitSet> candidates = new ArrayList<>();
    for (int part = 0; part < number; part++) {
      candidates.add(range(numbers, part, number));
    }
    for (int part = 0; part < number && number > 2; part++) {
      BitSet rest = (BitSet) remaining.clone();
      rest.andNot(candidates.get(part));
      candidates.add(rest);
    }
    for (BitSet candidate : candidates) {
      BitSet closed = sources.with(candidate);
      if (closed.cardinality() < remaining.cardinality() && fails(closed)) {
        return closed;
      }
    }
    return remaining;
  }

  private static BitSet range(int[] numbers, int part, int of) {
    BitSet range = new BitSet();
    int end = (int) ((long) numbers.length * (part + 1) / of);
    for (int i = (int) ((long) numbers.length * part / of); i < end; i++) {
      range.set(numbers[i]);
    }
    return range;
  }

  private BitSet removeSingleOperations(BitSet subset) {
    BitSet remaining = subset;
    for (boolean removedAny = true; removedAny; ) {
      removedAny = false;
      for (int number : remaining.stream().toArray()) {
        BitSet without = (BitSet) remaining.clone();
        without.clear(number);
        without = sources.with(without);
        if (!without.get(number)
            && without.cardinality() < remaining.cardinality()
            && fails(without)) {
          remaining = without;
          removedAny = true;
        }
      }
    }
    return remaining;
  }

  private boolean fails(BitSet subset) {
    if (tries == triesMax) {
      return false;
    }
    tries++;
    return fails.test(subhistories.of(subset));
  }
}
