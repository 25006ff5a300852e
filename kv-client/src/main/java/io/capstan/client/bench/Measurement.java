package io.capstan.client.bench;

import com.fasterxml.jackson.core.JsonGenerator;
import io.capstan.error.CapstanException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A run of a loop, as a whole and second by second.
 *
 * @param latencies in an open loop also of operations that were answered after the end
 * @param notStarted operations of an open loop that were due at the end, and were never sent
 * @param drained whether all that were sent have ended
 */
public record Measurement(
    BenchResult result,
    LatencyRecorder latencies,
    List<Interval> timeline,
    long notStarted,
    boolean drained) {
  private static final int SECOND_MILLIS = 1_000;
  private static final int DRAIN_MILLIS = 30_000;

  /** Is told of each second. */
  @FunctionalInterface
  public interface Progress {
    void show(boolean warmingUp, int second, Interval interval);
  }

  /**
   * Starts the loop, measures it after the warm-up, and stops it.
   *
   * @throws CapstanException when it has ended with a refusal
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
      loop.newTally(); // what is under way ends faster, as the load goes away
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
    // The loop ends by itself only with a refusal: this is the pause of a second.
    for (int second = 1; second <= seconds && !loop.awaitIdle(SECOND_MILLIS); second++) {
      long now = loop.ticker.nanos();
      Interval interval = tally.takeInterval(now - before);
      before = now;
      timeline.add(interval);
      progress.show(warmingUp, second, interval);
    }
    return timeline;
  }

  public void writeTo(JsonGenerator json) throws IOException {
    result.writeTo(json);
    json.writeNumberField("not_started", notStarted);
    json.writeArrayFieldStart("timeline");
    for (Interval interval : timeline) {
      interval.writeTo(json);
    }
    json.writeEndArray();
  }
}
