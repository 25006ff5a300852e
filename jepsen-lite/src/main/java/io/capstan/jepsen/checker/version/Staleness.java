package io.capstan.jepsen.checker.version;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.version.Versions.Seen;
import io.capstan.jepsen.history.History;
import io.capstan.jepsen.history.Operation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The staleness of every acknowledged read, measured as the time for which a newer value had
 * certainly been visible when the read began (delta-atomicity), and as the number of such values
 * (k-atomicity, minus 1). Both are lower bounds proved by the history.
 *
 * @param reads the measurements, in invocation order
 */
public record Staleness(List<Read> reads) {
  /**
   * The staleness of one read.
   *
   * @param stale how long the value had been out of date, or zero if it was fresh
   * @param newerVersions the number of newer values that were certainly visible
   * @param sinceAck the time from the key's last write acknowledgment to the start of the read, or
   *     negative if there was none
   */
  public record Read(Operation operation, Duration stale, int newerVersions, Duration sinceAck) {
    public boolean fresh() {
      return stale.isZero();
    }
  }

  public Staleness {
    reads = List.copyOf(reads);
  }

  /**
   * Measures the staleness of the reads in a history.
   *
   * @throws IllegalArgumentException if an operation is neither a read nor a write
   */
  public static Staleness of(History history) {
    return of(history, true);
  }

  /**
   * Measures staleness against acknowledged writes only. In a quorum system, an unacknowledged
   * write may be seen by one read and missed by a later one.
   */
  public static Staleness ofAcknowledged(History history) {
    return of(history, false);
  }

  private static Staleness of(History history, boolean visibleOnceRead) {
    List<Access> accesses = Access.of(history.operations());
    Versions versions = new Versions(accesses, visibleOnceRead);
    Map<String, List<Access>> writesByKey = new HashMap<>();
    accesses.stream()
        .filter(Access::write)
        .forEach(write ->
            writesByKey.computeIfAbsent(write.key(), added -> new ArrayList<>()).add(write));
    List<Read> reads = new ArrayList<>();
    for (Access access : accesses) {
      Seen seen = access.write() ? null : versions.seen(access);
      if (seen != null) {
        List<Access> writes = writesByKey.getOrDefault(access.key(), List.of());
        reads.add(read(history, versions, access, seen, writes));
      }
    }
    return new Staleness(reads);
  }

  private static Read read(
      History history, Versions versions, Access read, Seen seen, List<Access> writes) {
    long readNanos = read.operation().invoke().nanos();
    long newerSince = readNanos;
    long ack = Long.MIN_VALUE;
    int newer = 0;
    for (Access write : writes) {
      int by = versions.visibleBy(write);
      if (by < read.start() && seen.olderThan(write.start())) {
        newer++;
        newerSince = Math.min(newerSince, history.events().get(by).nanos());
      }
      if (write.operation().acknowledged() && write.finish() < read.start()) {
        ack = Math.max(ack, write.operation().end().nanos());
      }
    }
    Duration sinceAck =
        ack == Long.MIN_VALUE ? Duration.ofNanos(-1) : Duration.ofNanos(readNanos - ack);
    // A read that missed a newer value is stale even if both events have the same timestamp.
    long stale = newer == 0 ? 0 : Math.max(1, readNanos - newerSince);
    return new Read(read.operation(), Duration.ofNanos(stale), newer, sinceAck);
  }

  /**
   * Returns a quantile of the staleness.
   *
   * @param fraction the quantile, from 0 to 1; 1 gives the delta of delta-atomicity
   * @return the staleness, or zero if there are no reads
   */
  public Duration quantile(double fraction) {
    List<Duration> sorted = new ArrayList<>(reads.stream().map(Read::stale).toList());
    Collections.sort(sorted);
    int rank = (int) Math.ceil(fraction * sorted.size()) - 1;
    return sorted.isEmpty() ? Duration.ZERO : sorted.get(Math.max(0, rank));
  }

  /** Checks a staleness bound. The measurement is a lower bound, so a violation is certain. */
  public Verdict within(Duration max) {
    Optional<Read> oldest = reads.stream().max(Comparator.comparing(Read::stale));
    if (oldest.isEmpty()) {
      return new Verdict(Verdict.Kind.UNKNOWN, "no reads to judge");
    }
    Duration stale = oldest.get().stale();
    String found = "up to %.3f ms of %d ms".formatted(stale.toNanos() / 1e6, max.toMillis());
    return stale.compareTo(max) > 0
        ? new Verdict(Verdict.Kind.INVALID, found + ": " + oldest.get().operation())
        : new Verdict(Verdict.Kind.VALID, found);
  }

  /** Returns the k of k-atomicity: every read returned one of the k newest versions. */
  public int kAtomicity() {
    return 1 + reads.stream().mapToInt(Read::newerVersions).max().orElse(0);
  }
}
