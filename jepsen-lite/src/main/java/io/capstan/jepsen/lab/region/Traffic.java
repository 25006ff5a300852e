package io.capstan.jepsen.lab.region;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.Keyspace;
import io.capstan.error.CapstanException;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.cluster.LoadDriver;
import io.capstan.jepsen.lab.load.Ledger;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Clients of several kinds, whose failures and stale reads are counted by kind. Not thread-safe.
 */
final class Traffic implements AutoCloseable {
  static final Duration PAUSE = Duration.ofMillis(100);

  private final LoadDriver driver = new LoadDriver("lab-regions");
  private final Map<String, Counts> kinds = new LinkedHashMap<>();

  /** Starts a client that repeats a numbered exchange, which fails by throwing. */
  void start(String kind, Duration pause, LongConsumer exchange) {
    Counts counts = kinds.computeIfAbsent(kind, added -> new Counts());
    driver.startClosedLoop(pause, number -> counts.run(() -> exchange.accept(number)));
  }

  /** Starts a client that writes new rows and reads each back. Returns the ledger of its writes. */
  Ledger startWriter(String kind, Keyspace rows) {
    Ledger ledger = new Ledger(rows.async()::put, 0);
    start(
        kind,
        PAUSE,
        number -> {
          String key = kind + "/" + number;
          var unused = ledger.write(key, 1).toCompletableFuture().join();
          requireFresh(rows.get(key.getBytes(UTF_8)).value().isPresent());
        });
    return ledger;
  }

  /** Writes a value, and throws unless the next read returns it. */
  static void putAndGet(Keyspace rows, String key, byte[] value) {
    var unused = rows.put(key.getBytes(UTF_8), value);
    requireFresh(
        rows.get(key.getBytes(UTF_8))
            .value()
            .filter(found -> Arrays.equals(found.bytes(), value))
            .isPresent());
  }

  static void requireFresh(boolean fresh) {
    if (!fresh) {
      throw new IllegalStateException("a read missed its session's write");
    }
  }

  /** Stops the clients, and checks that each kind was served without a failure. */
  void check(Findings findings) {
    close();
    kinds.forEach((kind, counts) -> counts.check(kind, findings));
  }

  @Override
  public void close() {
    driver.stop();
  }

  private record Failed(RuntimeException thrown, long fromNanos, long untilNanos) {}

  private static final class Counts {
    private final List<Duration> latencies = new ArrayList<>();
    private final List<Failed> failures = new ArrayList<>();

    void run(Runnable exchange) {
      long start = Ticker.system().nanos();
      try {
        exchange.run();
        synchronized (this) {
          latencies.add(Duration.ofNanos(Ticker.system().nanos() - start));
        }
      } catch (RuntimeException e) {
        synchronized (this) {
          failures.add(new Failed(e, start, Ticker.system().nanos()));
        }
      }
    }

    synchronized void check(String kind, Findings findings) {
      var stats =
          new ServiceStats(
              latencies.size(), failures.size(), 0, latencies.stream().sorted().toList());
      findings.addRequests(stats.requests());
      findings.liveness().addServed(stats.ok());
      for (Failed one : failures) {
        findings
            .liveness()
            .addFailure(
                kind, CapstanException.from(one.thrown()), one.fromNanos(), one.untilNanos());
      }
      String summary =
          "%d of %d failed, median %d ms, longest %d ms%s"
              .formatted(
                  stats.fail(),
                  stats.requests(),
                  stats.latency(0.5).toMillis(),
                  stats.latency(1).toMillis(),
                  failures.isEmpty() ? "" : "; first: " + failures.get(0).thrown());
      // A stale read counts as INTERNAL, which no stall excuses.
      if (stats.ok() > 0) {
        findings.checkLiveness(kind, summary, failures.isEmpty());
      } else {
        findings.check(kind, summary, false);
      }
    }
  }
}
