package io.capstan.sim.strong.model;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The checks of TTLs: a value expires once, on time within the clock skew, and with its batch. */
public final class Expiries {
  /** Covers the truncation of clock readings to milliseconds. */
  private static final Duration ROUNDING = Duration.ofMillis(10);

  private final Verdict verdict;
  private final long toleranceNanos;
  private final Map<String, Instant> byWriter = new HashMap<>();

  Expiries(Verdict verdict, Duration skew) {
    this.verdict = verdict;
    this.toleranceNanos = skew.plus(ROUNDING).toNanos();
  }

  /** Records that a value was live at or after a time. */
  void wasLive(Cell cell, long nanos, Call reader) {
    cell.seenLiveAt(nanos);
    requireOneInstant(cell, reader);
    verdict.require(
        !isOverdue(cell, reader.beganNanos), () -> cell + " outlived its TTL: " + reader);
  }

  boolean isOverdue(Cell cell, long nanos) {
    return nanos > cell.writtenNanos + ttlNanos(cell) + toleranceNanos;
  }

  /** Records that a value had expired at or before a time. */
  void hadExpired(Cell cell, long nanos, Call reader) {
    if (cell.expiredAtNanos() == Long.MAX_VALUE) {
      verdict.count(Count.EXPIRIES);
    }
    cell.seenExpiredAt(nanos);
    requireOneInstant(cell, reader);
    verdict.require(
        verdict.nowNanos() >= cell.writer.beganNanos + ttlNanos(cell) - toleranceNanos,
        () -> cell + " was missing before its expiry: " + reader);
  }

  /** Checks the expiry that a read has reported for a row of a call, which uses only one TTL. */
  public void reported(String writer, Instant expiry) {
    Instant first = byWriter.computeIfAbsent(writer, unused -> expiry);
    verdict.require(
        first.equals(expiry),
        () -> "the rows of %s expire at both %s and %s".formatted(writer, first, expiry));
  }

  private void requireOneInstant(Cell cell, Call reader) {
    verdict.require(
        cell.liveAtNanos() <= cell.expiredAtNanos(),
        () ->
            "%s had expired at %s, but was live at %s: %s"
                .formatted(
                    cell,
                    Verdict.time(cell.expiredAtNanos()),
                    Verdict.time(cell.liveAtNanos()),
                    reader));
  }

  private static long ttlNanos(Cell cell) {
    return TimeUnit.MILLISECONDS.toNanos(cell.ttlMillis);
  }
}
