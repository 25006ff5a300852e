package bench;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * A continuous load of new keys with a TTL, in which intervals without expiry alternate with
 * intervals in which rows expire at the peak rate. Not thread-safe.
 *
 * <p>The first interval of a cycle lasts one TTL, so none of its rows expire in it. All later puts
 * of the cycle have a TTL that outlasts the run. The second interval begins when a node removes the
 * first of those rows. It lasts at least one TTL, and until every node has removed them all, so no
 * expiry is left for the next cycle.
 */
final class ExpiryCycles {
  /** The suffix in the label of the intervals without expiry. */
  private static final String BEFORE = "-before";

  private static final int LASTING_TTL_SECONDS = 86_400;
  private static final double POLL_SECONDS = 0.5;
  private static final int DELAY_SECONDS_MAX = 180;
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(40);

  private final CaseRunner runner;
  private final Workload workload;
  private final Removals removals;

  /** The number of rows that have been written to expire during the run. */
  private long due;

  /** The number of expired rows that each node has removed. */
  interface Removals {
    LongSummaryStatistics read() throws IOException;
  }

  interface Results {
    void add(Measurement measurement, Map<String, Object> fields) throws IOException;
  }

  /** Creates the cycles of a case such as {@code ttl8:1000:uniform:256}, on a new cluster. */
  ExpiryCycles(CaseRunner runner, Workload workload, Removals removals) {
    this.runner = runner;
    this.workload = workload;
    this.removals = removals;
  }

  /** Writes rows that expire at once and rows that stay, and returns the rate. */
  double warmUp(double seconds) throws InterruptedException {
    long expiring = runner.warmUp(withTtl(1), seconds / 4);
    due += expiring;
    return (expiring + runner.warmUp(withTtl(LASTING_TTL_SECONDS), seconds * 3 / 4)) / seconds;
  }

  /** Reports two intervals for each cycle, after the warm-up's rows have been removed. */
  void measure(int cycles, Results results) throws IOException, InterruptedException {
    Loop loop = start(withTtl(LASTING_TTL_SECONDS));
    awaitRemoval(now());
    var unused = loop.stop(DRAIN_TIMEOUT);
    for (int cycle = 0; cycle < cycles; cycle++) {
      long removed = removals.read().getMax();
      double firstDue = now() + ttl();
      Measurement before = measureBefore(removed, firstDue);
      long rows = before.tally().all().getTotalCount();
      due = removed + rows;
      Map<String, Object> fields = new LinkedHashMap<>();
      Measurement during = measureDuring(removed, firstDue, fields);
      fields.put("removed_s", Math.round(rows / during.usage().elapsed()));
      results.add(before, Map.of());
      results.add(during, fields);
    }
  }

  private Measurement measureBefore(long removed, double firstDue)
      throws IOException, InterruptedException {
    Usage start = Usage.now(runner.pids());
    Loop loop = start(workload);
    while (now() + POLL_SECONDS < firstDue) {
      // This also lets the reading of metrics cost both intervals the same.
      if (poll().getMax() != removed && now() < firstDue) {
        throw new IllegalStateException("rows were removed in an interval in which none expire");
      }
    }
    CaseRunner.sleep(Math.max(0, firstDue - now()));
    return finish(runner.label() + BEFORE, loop, start);
  }

  /** Adds to {@code fields} how long after their expiry the first and last rows were removed. */
  private Measurement measureDuring(long removed, double firstDue, Map<String, Object> fields)
      throws IOException, InterruptedException {
    double lastDue = now() + ttl();
    Loop loop = start(withTtl(LASTING_TTL_SECONDS));
    Usage start;
    do {
      requireInTime(firstDue);
      start = Usage.now(runner.pids());
      requireNoFailure(loop.nextInterval());
    } while (poll().getMax() == removed);
    fields.put("first_removal_ms", millisSince(firstDue));
    awaitRemoval(lastDue);
    fields.put("last_removal_ms", millisSince(lastDue));
    CaseRunner.sleep(Math.max(0, start.elapsed() + ttl() - now()));
    return finish(runner.label(), loop, start);
  }

  private void awaitRemoval(double lastDue) throws IOException, InterruptedException {
    while (poll().getMin() < due) {
      requireInTime(lastDue);
    }
  }

  private static void requireInTime(double dueTime) {
    if (now() - dueTime > DELAY_SECONDS_MAX) {
      throw new IllegalStateException(
          "expiry does not keep up: rows remain " + DELAY_SECONDS_MAX + " s after they expired");
    }
  }

  /** Rejects failures between the intervals, because no result would show them. */
  private static void requireNoFailure(Tally unreported) {
    if (unreported.failures().count() > 0) {
      throw new IllegalStateException("a put failed: " + unreported.failures().last().orElse(""));
    }
  }

  private LongSummaryStatistics poll() throws IOException, InterruptedException {
    CaseRunner.sleep(POLL_SECONDS);
    return removals.read();
  }

  private Loop start(Workload puts) {
    Loop loop = new ClosedLoop(runner.store(), runner.dataset(), puts);
    loop.start(runner.starter());
    return loop;
  }

  private Measurement finish(String label, Loop loop, Usage start)
      throws IOException, InterruptedException {
    boolean drained = loop.stop(DRAIN_TIMEOUT);
    Usage usage = Usage.now(runner.pids()).since(start);
    Measurement result = runner.measurement(loop, loop.currentInterval(), usage, drained);
    return new Measurement(label, workload, result.keys(), result.tally(), usage, drained);
  }

  private Workload withTtl(int seconds) {
    return new Workload(
        Mix.parse("ttl" + seconds), workload.valueBytes(), false, workload.inFlight(), 0);
  }

  private int ttl() {
    return workload.mix().ttlSeconds();
  }

  private static long millisSince(double time) {
    return Math.round(1000 * Math.max(0, now() - time));
  }

  /** Returns the time in seconds, on the clock of {@link Usage#elapsed}. */
  private static double now() {
    return System.nanoTime() / 1e9;
  }
}
