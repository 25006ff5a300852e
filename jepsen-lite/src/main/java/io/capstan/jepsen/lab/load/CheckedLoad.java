package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.stream.LongStream;

/**
 * A fixed-rate load that writes each key once and reads it back, so that no later write can hide a
 * lost one. Not thread-safe.
 */
public final class CheckedLoad implements AutoCloseable {
  private static final int PADDING_BYTES = 100;

  private final String name;
  private final Keyspace rows;
  private final Iterator<String> keys;
  private final Ledger ledger;
  private final Ticker ticker = Ticker.system();
  private final LongAccumulator longestWriteNanos = new LongAccumulator(Math::max, 0);
  private final SteadyLoad load;

  /**
   * Starts the load.
   *
   * @param name the prefix of the keys, and of problem descriptions
   * @param rows a keyspace whose reads see every acknowledged write
   * @param slices the slices of the keys
   */
  public CheckedLoad(
      String name, Keyspace rows, SliceRange slices, int writesPerSecond, LabLiveness liveness) {
    this.name = name;
    this.rows = rows;
    this.keys =
        LongStream.iterate(0, number -> number + 1)
            .mapToObj(number -> name + "-" + number)
            .filter(key -> SliceRanges.contains(slices, Token.sliceOf(key.getBytes(UTF_8))))
            .iterator();
    this.ledger = new Ledger(rows.async()::put, PADDING_BYTES);
    this.load =
        new SteadyLoad(
            number -> liveness.track(writeAndRead(keys.next())), writesPerSecond, ticker);
  }

  private CompletionStage<?> writeAndRead(String key) {
    long start = ticker.nanos();
    return ledger
        .write(key, 1)
        .whenComplete((written, failure) -> longestWriteNanos.accumulate(ticker.nanos() - start))
        .thenCompose(written -> rows.async().get(key.getBytes(UTF_8)))
        .thenApply(
            read ->
                read.value()
                    .orElseThrow(
                        () -> new IllegalStateException(key + " was absent after its write")));
  }

  /** Returns the highest latency of the writes that have ended since the previous call. */
  public Duration takeLongestWrite() {
    return Duration.ofNanos(longestWriteNanos.getThenReset());
  }

  public long acknowledged() {
    return ledger.acknowledged();
  }

  public long failures() {
    return load.failures();
  }

  /** Reads every row, and describes failed requests and lost writes. Call {@link #close} first. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    SteadyLoad.Stretch sent = load.current();
    if (sent.served() < sent.due()) {
      problems.add(
          "%s: %d requests failed, first with %s"
              .formatted(name, sent.due() - sent.served(), sent.firstFailure()));
    }
    List<String> lost = ledger.lost(rows);
    if (!lost.isEmpty()) {
      problems.add("%s: %d writes were lost: %s".formatted(name, lost.size(), lost.get(0)));
    }
    return problems;
  }

  /** Stops the load, and waits for the requests in flight. */
  @Override
  public void close() {
    load.close();
    load.current().awaitAnswers(Duration.ofMinutes(1));
  }
}
