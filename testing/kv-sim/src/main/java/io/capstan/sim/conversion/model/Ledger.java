package io.capstan.sim.conversion.model;

import io.capstan.runtime.Ticker;
import io.capstan.sim.strong.model.Verdict;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The history of the converted keyspace and its copies, which is checked at the end of a run. */
public final class Ledger {
  /** Allows for the rounding of times to milliseconds. */
  private static final Duration ROUNDING = Duration.ofMillis(2);

  private final Swaps swaps;
  private final Ticker ticker;
  private final long skewNanos;
  private final Verdict verdict;
  private final Map<String, List<Write>> writes = new TreeMap<>();
  private final Map<String, Counter> counters = new TreeMap<>();
  private final Map<String, Write> putsByValue = new HashMap<>();
  private final Map<Write, Version> applications = new HashMap<>();
  private final List<Read> reads = new ArrayList<>();
  private final Map<Read, Long> readsOfCopies = new LinkedHashMap<>();
  private final Map<Long, Long> readOnlyPeriods = new TreeMap<>();

  /** Creates a history for clocks that differ from each other by at most {@code skew}. */
  public Ledger(Swaps swaps, Duration skew, Ticker ticker, Verdict verdict) {
    this.swaps = swaps;
    this.skewNanos = skew.plus(ROUNDING).toNanos();
    this.ticker = ticker;
    this.verdict = verdict;
  }

  /** Begins a put of a unique value. A TTL of zero means none. */
  public Write put(String session, String key, Duration ttl, boolean needsMajority) {
    String value = "v" + putsByValue.size();
    Write put = add(new Write(session, key, value, ttl.toNanos(), needsMajority, ticker.nanos()));
    putsByValue.put(value, put);
    return put;
  }

  public Write delete(String session, String key, boolean needsMajority) {
    return add(new Write(session, key, null, 0, needsMajority, ticker.nanos()));
  }

  private Write add(Write write) {
    writes.computeIfAbsent(write.key, key -> new ArrayList<>()).add(write);
    return write;
  }

  public Counter counter(String key) {
    return counters.computeIfAbsent(key, unused -> new Counter());
  }

  /** Begins an increment by the counter's next delta. */
  public Write increment(String session, String key) {
    Write increment = new Write(session, key, null, 0, true, ticker.nanos());
    counter(key).increments.add(increment);
    return increment;
  }

  /** Records that a shard or a replica has applied a put, as opposed to copying its row. */
  public void applied(String value, Version version) {
    Write put = putsByValue.get(value);
    if (put != null) {
      Version first = applications.computeIfAbsent(put, unused -> version);
      verdict.require(
          first.equals(version),
          () -> "%s was applied twice, as %s and %s".formatted(put, first, version));
      put.appliedAs(version);
      if (version instanceof Stamp) {
        put.stored = Math.min(put.stored, ticker.nanos());
      }
    }
  }

  public void read(Read read) {
    reads.add(read);
  }

  /** Records a read of a copy, which was completed at the given time. */
  public void readCopy(Read read, long swapped) {
    readsOfCopies.put(read, swapped);
  }

  /** Records that the keyspace has been read-only from the given time until now. */
  public void wasReadOnly(long since) {
    readOnlyPeriods.put(since, ticker.nanos());
  }

  public void check() {
    writes.forEach(this::checkRegister);
    counters.forEach(this::checkCounter);
    writes.values().forEach(some -> some.forEach(this::checkOutcome));
    counters.values().forEach(counter -> counter.increments.forEach(this::checkOutcome));
  }

  private void checkRegister(String key, List<Write> ofKey) {
    var check = new RegisterCheck(ofKey, swaps, skewNanos, verdict);
    check.check(readsOf(key));
    readsOfCopies.forEach((read, swapped) -> {
      if (read.key().equals(key)) {
        check.checkCopy(read, swapped);
      }
    });
  }

  private void checkCounter(String key, Counter counter) {
    readsOf(key).forEach(read -> counter.check(read, swaps, verdict));
    readsOfCopies.forEach((read, swapped) -> {
      if (read.key().equals(key)) {
        counter.check(read.asOf(swapped), swaps, verdict);
      }
    });
  }

  private List<Read> readsOf(String key) {
    return reads.stream().filter(read -> read.key().equals(key)).toList();
  }

  private void checkOutcome(Write write) {
    verdict.require(
        !write.isRefused || !applications.containsKey(write),
        () -> write + " was refused, but applied");
    readOnlyPeriods.forEach((from, until) ->
        verdict.require(
            write.began <= from || write.acknowledged >= until,
            () -> write + " was acknowledged while the keyspace was read-only"));
  }
}
