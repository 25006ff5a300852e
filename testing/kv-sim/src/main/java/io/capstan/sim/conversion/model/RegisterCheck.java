package io.capstan.sim.conversion.model;

import static java.util.Objects.requireNonNull;

import io.capstan.sim.strong.model.Verdict;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The check of the puts, deletes and reads of one key. Each read is explained by a set of writes:
 * the put of its value or, if the row was absent, the deletes and the puts that may have expired.
 * One of them must not have been overwritten by anything that the read has to reflect.
 */
final class RegisterCheck {
  /** The absence of a row before its first write. */
  private final Write initial = new Write("nobody", "any key", null, 0, true, Long.MIN_VALUE);

  private final List<Write> writes;
  private final Swaps swaps;
  private final long skewNanos;
  private final Verdict verdict;
  private final Map<Write, OptionalLong> expiries = new HashMap<>();
  private final Map<Read, List<Write>> explained = new LinkedHashMap<>();

  /** Creates a check for clocks that differ from each other by at most {@code skewNanos}. */
  RegisterCheck(List<Write> writes, Swaps swaps, long skewNanos, Verdict verdict) {
    this.writes = writes;
    this.swaps = swaps;
    this.skewNanos = skewNanos;
    this.verdict = verdict;
  }

  /** Checks reads, which are in the order of their ends. */
  void check(List<Read> reads) {
    reads.stream().filter(read -> read.value() != null).forEach(this::checkValue);
    reads.forEach(read -> explained.put(read, explain(read, read.ended())));
    writes.stream().filter(write -> write.acknowledged != Write.NEVER).forEach(this::checkStamp);
  }

  /** Checks a read of a copy, whose rows are those of the source at the swap. */
  void checkCopy(Read read, long swapped) {
    if (read.value() != null) {
      checkExpiry(read, putOf(read).orElse(initial));
    }
    var unused = explain(read.asOf(swapped), read.ended());
  }

  private Optional<Write> putOf(Read read) {
    return writes.stream()
        .filter(write -> requireNonNull(read.value()).equals(write.value))
        .findAny();
  }

  private void checkValue(Read read) {
    putOf(read)
        .ifPresent(put -> {
          put.observed = Math.min(put.observed, read.ended());
          checkExpiry(read, put);
        });
  }

  private void checkExpiry(Read read, Write put) {
    OptionalLong first = expiries.computeIfAbsent(put, unused -> read.expires());
    verdict.require(
        first.equals(read.expires()) && first.isPresent() == put.ttlNanos > 0,
        () -> "the expiry changed from %s to %s in %s".formatted(first, read.expires(), read));
    read.expires()
        .ifPresent(expires -> {
          verdict.require(
              expires >= earliestExpiry(put), () -> "the expiry is too early in " + read);
          verdict.require(
              read.began() <= expires + skewNanos, () -> "the row had expired before " + read);
        });
  }

  private long earliestExpiry(Write put) {
    return put.began + put.ttlNanos - skewNanos;
  }

  private List<Write> explain(Read read, long expiredBy) {
    List<Write> left = new ArrayList<>(candidates(read, expiredBy));
    verdict.require(!left.isEmpty(), () -> "no write that can have succeeded explains " + read);
    for (Write write : writes) {
      if (swaps.binds(write, read) && left.removeIf(each -> precedes(each, write))) {
        verdict.require(!left.isEmpty(), () -> "%s is missing in %s".formatted(write, read));
      }
    }
    explained.forEach((earlier, seen) -> {
      if (swaps.binds(earlier, read)
          && left.removeIf(each -> seen.stream().allMatch(other -> precedes(each, other)))) {
        verdict.require(!left.isEmpty(), () -> "%s, is older than %s".formatted(read, earlier));
      }
    });
    return left;
  }

  private List<Write> candidates(Read read, long expiredBy) {
    Stream<Write> possible =
        read.value() != null
            ? putOf(read).stream()
            : Stream.concat(
                Stream.of(initial),
                writes.stream()
                    .filter(write -> write.value == null || mayHaveExpired(write, expiredBy)));
    return possible.filter(write -> !write.isRefused && write.began < read.ended()).toList();
  }

  private boolean mayHaveExpired(Write put, long now) {
    return put.ttlNanos > 0
        && expiries.getOrDefault(put, OptionalLong.empty()).orElse(earliestExpiry(put))
            <= now + skewNanos;
  }

  /**
   * Returns true if {@code later} certainly replaces {@code earlier}, given that both were applied.
   */
  private boolean precedes(Write earlier, Write later) {
    if (earlier.equals(initial) || later.equals(initial)) {
      return !later.equals(initial);
    }
    if (swaps.haveComparableStamps(earlier, later)) {
      return requireNonNull(earlier.stamp).compareTo(requireNonNull(later.stamp)) < 0;
    }
    // Within an era, a write with a slow clock loses to an earlier one.
    return earlier.settled() < later.began
        && (earlier.isLogged
            || later.isLogged
            || Collections.disjoint(swaps.eras(earlier), swaps.eras(later)));
  }

  /** Checks that a write follows whatever its session has written or read in the key. */
  private void checkStamp(Write write) {
    Stream<Write> written =
        writes.stream()
            .filter(own -> own.session.equals(write.session) && own.acknowledged < write.began);
    Stream<Write> seen =
        explained.keySet().stream()
            .filter(read ->
                read.session().equals(write.session) && read.promise() == Read.Promise.SESSION)
            .filter(read -> read.ended() < write.began && read.value() != null)
            .flatMap(read -> putOf(read).stream());
    Stream.concat(written, seen)
        .forEach(known ->
            verdict.require(
                !precedes(write, known),
                () -> "%s loses to %s, which its session knew".formatted(write, known)));
  }
}
