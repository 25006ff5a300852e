package io.capstan.jepsen.lab.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.jepsen.lab.LabLiveness;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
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

  /** The reason why each request has not succeeded so far, by key. */
  private final Map<String, String> unserved = new ConcurrentSkipListMap<>();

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
        new SteadyLoad(number -> liveness.track(send(keys.next())), writesPerSecond, ticker);
  }

  private CompletionStage<?> send(String key) {
    unserved.put(key, "no response");
    return writeAndRead(key)
        .whenComplete((value, failure) -> {
          if (failure == null) {
            unserved.remove(key);
          } else {
            unserved.put(key, String.valueOf(Futures.unwrap(failure).getMessage()));
          }
        });
  }

  private CompletionStage<?> writeAndRead(String key) {
    long start = ticker.nanos();
    return ledger
        .write(key, 1)
        .whenComplete((written, failure) -> longestWriteNanos.accumulate(ticker.nanos() - start))
        .thenCompose(written -> rows.async().get(key.getBytes(UTF_8)))
        .thenApply(read ->
            read.value()
                .orElseThrow(() -> new IllegalStateException(key + " was absent after its write")));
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

  public String keyspace() {
    return rows.name();
  }

  /** Describes each request that failed, got no response, or did not read back its write. */
  public List<String> failedRequests() {
    return unserved.entrySet().stream()
        .map(request -> "%s %s: %s".formatted(keyspace(), request.getKey(), request.getValue()))
        .toList();
  }

  /** Reads every row, and describes each lost write. */
  public List<String> lostWrites() {
    return ledger.lost(rows);
  }

  /** Describes each write that is lost in the given rows, such as those of one replica. */
  public List<String> lostWrites(Map<String, byte[]> found) {
    return ledger.lost(found);
  }

  /** Reads every row, and describes failed requests and lost writes. Call {@link #close} first. */
  public List<String> problems() {
    List<String> problems = new ArrayList<>();
    SteadyLoad.Counts sent = load.currentWindow();
    if (hasUnservedRequests()) {
      problems.add(
          "%s: %d requests failed, first with %s"
              .formatted(name, sent.due() - sent.served(), sent.firstFailure()));
    }
    List<String> lost = lostWrites();
    if (!lost.isEmpty()) {
      problems.add("%s: %d writes were lost: %s".formatted(name, lost.size(), lost.get(0)));
    }
    return problems;
  }

  /** Returns true if one of the {@link #problems} is that requests failed. */
  public boolean hasUnservedRequests() {
    return load.currentWindow().served() < load.currentWindow().due();
  }

  /** Stops the load, and waits for the requests in flight. */
  @Override
  public void close() {
    load.close();
    load.currentWindow().awaitResponses(Duration.ofMinutes(1));
  }
}
