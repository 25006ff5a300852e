package io.capstan.client.bench;

import io.capstan.error.CapstanException;
import io.capstan.util.JsonWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The results of running a loop, in total and per second.
 *
 * @param latencies the latencies, which in an open loop include operations that completed after the
 *     run ended
 * @param notStarted the number of open-loop operations that were due by the end but never sent
 * @param drained whether all operations that were sent have completed
 */
public record Measurement(
    BenchResult result,
    LatencyRecorder latencies,
    List<Interval> timeline,
    long notStarted,
    boolean drained) {
  private static final int SECOND_MILLIS = 1_000;
  private static final int DRAIN_MILLIS = 30_000;

  /** A listener that is called once per second. */
  @FunctionalInterface
  public interface Progress {
    void show(boolean warmingUp, int second, Interval interval);
  }

  /**
   * Starts the loop, warms it up, measures it, and stops it.
   *
   * @throws CapstanException if a permanent failure stopped the loop
   */
  public static Measurement of(Loop loop, int warmUpSeconds, int seconds, Progress progress)
      throws InterruptedException {
    try {
      Tally warmUp = loop.newTally();
      loop.start();
      var unused = watch(loop, warmUp, warmUpSeconds, true, progress);
      return measure(loop, seconds, progress);
    } finally {
      loop.stop();
    }
  }

  private static Measurement measure(Loop loop, int seconds, Progress progress)
      throws InterruptedException {
    long begun = loop.ticker.nanos();
    Tally tally = loop.newTally();
    List<Interval> timeline = watch(loop, tally, seconds, false, progress);
    if (loop instanceof ClosedLoop) {
      loop.newTally(); // exclude operations in flight, which finish faster as the load drops
    }
    long operations = tally.latencies().count();
    long elapsed = loop.ticker.nanos() - begun;
    long notStarted = loop.backlog();
    loop.stop();
    Optional<CapstanException> refusal = loop.finalFailure();
    if (refusal.isPresent()) {
      throw refusal.get();
    }
    boolean drained = loop.awaitIdle(DRAIN_MILLIS);
    BenchResult all = BenchResult.of(tally, elapsed);
    return new Measurement(
        new BenchResult(all.seconds(), operations, all.millis(), all.failures()),
        tally.latencies(),
        timeline,
        notStarted,
        drained);
  }

  private static List<Interval> watch(
      Loop loop, Tally tally, int seconds, boolean warmingUp, Progress progress)
      throws InterruptedException {
    List<Interval> timeline = new ArrayList<>();
    long before = loop.ticker.nanos();
    // awaitIdle acts as a one-second sleep: the loop stops early only on a permanent failure.
    for (int second = 1; second <= seconds && !loop.awaitIdle(SECOND_MILLIS); second++) {
      long now = loop.ticker.nanos();
      Interval interval = tally.takeInterval(now - before);
      before = now;
      timeline.add(interval);
      progress.show(warmingUp, second, interval);
    }
    return timeline;
  }

  public void writeTo(JsonWriter json) {
    result.writeFields(json);
    json.field("not_started", notStarted)
        .objects("timeline", timeline, (item, interval) -> interval.writeTo(item));
  }
}
