package io.capstan.jepsen.failover;

import io.capstan.client.AsyncKeyspace;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.runtime.Ticker;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * An open-loop writer that puts rows at a fixed rate without waiting for responses, so that a
 * cluster stall affects every write scheduled during it.
 *
 * <p>Thread safety: confined to one thread.
 */
final class SteadyWrites implements AutoCloseable {
  private static final int PER_SECOND = 100;
  private static final int KEYS = 1000;

  private final AsyncKeyspace rows;
  private final Ticker ticker;
  private final LoadDriver driver = new LoadDriver("steady-writes");
  private final Queue<Write> ended = new ConcurrentLinkedQueue<>();

  /**
   * A completed write, with times read from the ticker.
   *
   * @param failed whether the caller received an error
   */
  record Write(long sentNanos, long endedNanos, boolean failed) {
    long nanos() {
      return endedNanos - sentNanos;
    }
  }

  SteadyWrites(AsyncKeyspace rows, Ticker ticker) {
    this.rows = rows;
    this.ticker = ticker;
  }

  void start() {
    driver.startFixedRate(PER_SECOND, ticker, (number, dueNanos) -> write(number));
  }

  private void write(long number) {
    byte[] row = ("failover:" + number % KEYS).getBytes(StandardCharsets.UTF_8);
    long sent = ticker.nanos();
    var unused =
        rows.put(row, row)
            .whenComplete(
                (answer, failure) -> ended.add(new Write(sent, ticker.nanos(), failure != null)));
  }

  /** Returns the completed writes that were sent at or after the given time. */
  List<Write> since(long nanos) {
    return ended.stream().filter(write -> write.sentNanos() - nanos >= 0).toList();
  }

  /** Stops sending writes. */
  @Override
  public void close() {
    driver.stop();
  }
}
