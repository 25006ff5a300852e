package io.capstan.jepsen.checker.liveness;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * A period in which the machine or the harness stood still. An injected fault is never a stall.
 * Times are on the clock of the requests.
 */
public record Stall(Source source, long fromNanos, long untilNanos) {
  /** The shortest stall. A shorter delay causes neither an election nor a timeout. */
  public static final Duration LENGTH_MIN = Duration.ofSeconds(1);

  /** The time after a stall that it also accounts for: an election, and a client's retry. */
  static final Duration RECOVERY = Duration.ofSeconds(3);

  /** The measurement that showed a stall. */
  public enum Source {
    /** A thread of the harness that only sleeps woke up late. */
    HOST,
    /** The thread that carries all links did not get to a waiting task. */
    PROXY,
    /** The hypervisor withheld at least half of the CPU time. */
    STEAL;

    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  public long nanos() {
    return untilNanos - fromNanos;
  }

  /** Returns a phrase such as {@code a host stall of 4.2 s}. */
  public String describe() {
    return String.format(Locale.ROOT, "a %s stall of %.1f s", source.word(), nanos() / 1e9);
  }

  /** Returns true if the stall or the recovery from it overlaps the interval. */
  public boolean affects(long from, long until) {
    return from < recoveredNanos() && until > fromNanos;
  }

  private long recoveredNanos() {
    return untilNanos + RECOVERY.toNanos();
  }

  /** Returns how much of an interval the stalls affect. Overlapping stalls count once. */
  static long affectedNanos(List<Stall> stalls, long from, long until) {
    long affected = 0;
    long counted = from;
    for (Stall stall :
        stalls.stream().sorted(Comparator.comparingLong(Stall::fromNanos)).toList()) {
      long start = Math.max(counted, stall.fromNanos());
      long end = Math.min(until, stall.recoveredNanos());
      if (start < end) {
        affected += end - start;
        counted = end;
      }
    }
    return affected;
  }
}
