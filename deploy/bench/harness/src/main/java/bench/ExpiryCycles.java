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
 * of the cycle have a TTL that outlasts the run. The second interval consists of the time in which
 * any node removes those rows. Pauses between bursts of removal do not count, because they would
 * hide the cost, but a shorter time is filled up to one TTL. The next cycle begins only when every
 * node has removed all expired rows.
 */
final class ExpiryCycles {
  /** The suffix in the label of the intervals without expiry. */
  private static final String BEFORE = "-before";

  /** The suffix in the label of the load whose rows all expire. */
  private static final String CONTINUOUS = "-continuous";

  /** Later windows of a warm-up leave no rows to remove, so the first cycle need not wait. */
  private static final int EXPIRING_WARM_UP_SECONDS = 5;

  private static final int LASTING_TTL_SECONDS = 86_400;
  private static final double POLL_SECONDS = 0.5;
  private static final int DELAY_SECONDS_MAX = 180;
  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(40);

  private final CaseRunner runner;
  private final Workload workload;
  private final Removals removals;

  /** The number of rows that have been written to expire during the run. */
  private long due;

  private boolean hasWarmedUp;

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

  /** Writes rows, of which those of the first seconds expire at once, and returns the rate. */
  double warmUp(double seconds) throws InterruptedException {
    double expiring = hasWarmedUp ? 0 : Math.min(seconds, EXPIRING_WARM_UP_SECONDS);
    hasWarmedUp = true;
    long rows = expiring > 0 ? runner.warmUp(withTtl(1), expiring) : 0;
    due += rows;
    return (rows + runner.warmUp(withTtl(LASTING_TTL_SECONDS), seconds - expiring)) / seconds;
  }

  /** Reports two intervals for each cycle, after the warm-up's rows have been removed. */
  void measure(int cycles, Results results) throws IOException, InterruptedException {
    Loop loop = start(withTtl(LASTING_TTL_SECONDS));
    double warmUpDue = now();
    while (poll().getMin() < due) {
      requireInTime(warmUpDue);
    }
    var unused = loop.stop(DRAIN_TIMEOUT);
    for (int cycle = 0; cycle < cycles; cycle++) {
      LongSummaryStatistics removed = removals.read();
      double firstDue = now() + ttl();
      Measurement before = measureBefore(removed.getMax(), firstDue);
      long rows = before.tally().all().getTotalCount();
      due = removed.getMax() + rows;
      Map<String, Object> fields = new LinkedHashMap<>();
      Measurement during = measureDuring(removed.getSum(), firstDue, fields);
      fields.put("removed_s", Math.round(rows / during.usage().elapsed()));
      results.add(before, Map.of());
      results.add(during, fields);
    }
  }

  /**
   * Reports a load in which every row expires, for {@code seconds} from the first expiry, with the
   * peaks of its backlog. It leaves expired rows behind, so it must run last.
   */
  void measureContinuous(double seconds, Results results) throws IOException, InterruptedException {
    long removedEarlier = removals.read().getMax();
    Backlog backlog = new Backlog(ttl(), seconds);
    double began = now();
    Loop loop = start(workload);
    Usage start = null;
    Tally ramp = new Tally();
    for (double time = 0; start == null || time < ttl() + seconds; time = now() - began) {
      if (start == null && time >= ttl()) {
        start = Usage.now(runner.pids());
        ramp = loop.nextInterval();
      }
      long removed = poll().getMin() - removedEarlier;
      long written = ramp.puts().getTotalCount() + loop.currentInterval().puts().getTotalCount();
      backlog.add(now() - began, written, removed);
    }
    loop.currentInterval().failures().addAll(ramp.failures());
    results.add(
        finish(runner.label() + CONTINUOUS, loop, start),
        Map.of("early_backlog_s", backlog.earlyPeak(), "late_backlog_s", backlog.latePeak()));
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
  private Measurement measureDuring(long removedSum, double firstDue, Map<String, Object> fields)
      throws IOException, InterruptedException {
    double lastDue = now() + ttl();
    Steps steps = new Steps(start(withTtl(LASTING_TTL_SECONDS)));
    long previousSum = removedSum;
    LongSummaryStatistics removed;
    do {
      requireInTime(lastDue);
      removed = poll();
      steps.end(removed.getSum() > previousSum);
      previousSum = removed.getSum();
      if (previousSum > removedSum) {
        fields.putIfAbsent("first_removal_ms", millisSince(firstDue));
      }
    } while (removed.getMin() < due);
    fields.put("last_removal_ms", millisSince(lastDue));
    CaseRunner.sleep(Math.max(0, ttl() - steps.counted.elapsed()));
    boolean drained = steps.loop.stop(DRAIN_TIMEOUT);
    steps.end(true);
    return new Measurement(
        runner.label(), workload, runner.dataset().size(), steps.tally, steps.counted, drained);
  }

  /** The totals of chosen steps of a running load. The failures of all steps count. */
  private final class Steps {
    final Loop loop;
    final Tally tally = new Tally();
    Usage counted;
    private Usage stepStart;

    Steps(Loop loop) throws IOException {
      this.loop = loop;
      stepStart = Usage.now(runner.pids());
      counted = stepStart.since(stepStart);
    }

    /** Ends a step, and begins the next. */
    void end(boolean counts) throws IOException {
      Usage stepEnd = Usage.now(runner.pids());
      Tally step = loop.nextInterval();
      tally.failures().addAll(step.failures());
      if (counts) {
        tally.puts().add(step.puts());
        counted = counted.plus(stepEnd.since(stepStart));
      }
      stepStart = stepEnd;
    }
  }

  private static void requireInTime(double dueTime) {
    if (now() - dueTime > DELAY_SECONDS_MAX) {
      throw new IllegalStateException(
          "expiry does not keep up: rows remain " + DELAY_SECONDS_MAX + " s after they expired");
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
