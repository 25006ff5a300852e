package bench.conversion;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** An application's requests to one keyspace, whose rows all exist. */
final class Traffic {
  private static final int VALUE_BYTES = 100;
  private static final int FILL_IN_FLIGHT = 1024;

  /** Room for all requests of a deadline, so that the rate never depends on the responses. */
  private static final int IN_FLIGHT_MAX = 16_384;

  /** Writes and reads alternate, which gives 500 of each per second. */
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private final AsyncKeyspace keyspace;
  private final int rows;
  private final SplittableRandom random = new SplittableRandom(1);
  private final AtomicLong failures = new AtomicLong();

  /** The longest time from a write's scheduled start to its response, and the failed requests. */
  record Result(double longestWriteMillis, long failures) {}

  Traffic(AsyncKeyspace keyspace, int rows) {
    this.keyspace = keyspace;
    this.rows = rows;
  }

  String name() {
    return keyspace.name();
  }

  int rows() {
    return rows;
  }

  void fill() {
    Semaphore permits = new Semaphore(FILL_IN_FLIGHT);
    for (int row = 0; row < rows; row++) {
      permits.acquireUninterruptibly();
      track(keyspace.put(key(row), value()), permits::release);
    }
    permits.acquireUninterruptibly(FILL_IN_FLIGHT);
    if (failures.get() > 0) {
      throw new IllegalStateException(failures + " rows could not be written");
    }
  }

  /** Sends requests at the fixed rate until {@code end} is done, and awaits their responses. */
  Result runUntil(Future<?> end) {
    Semaphore permits = new Semaphore(IN_FLIGHT_MAX);
    AtomicLong longestNanos = new AtomicLong();
    long startNanos = System.nanoTime();
    for (long sent = 0; !end.isDone(); sent++) {
      long dueNanos = startNanos + sent * INTERVAL_NANOS;
      LockSupport.parkNanos(dueNanos - System.nanoTime());
      permits.acquireUninterruptibly();
      byte[] key = key(random.nextInt(rows));
      if (sent % 2 == 0) {
        track(
            keyspace.put(key, value()),
            () -> {
              longestNanos.accumulateAndGet(System.nanoTime() - dueNanos, Math::max);
              permits.release();
            });
      } else {
        track(keyspace.get(key).thenApply(row -> row.value().orElseThrow()), permits::release);
      }
    }
    permits.acquireUninterruptibly(IN_FLIGHT_MAX);
    return new Result(longestNanos.get() / 1e6, failures.getAndSet(0));
  }

  private void track(CompletionStage<?> request, Runnable ended) {
    var unused =
        request.whenComplete((response, failure) -> {
          if (failure != null && failures.getAndIncrement() == 0) {
            System.err.println("a request failed: " + failure);
          }
          ended.run();
        });
  }

  private static byte[] key(int row) {
    return ("user" + (1_000_000_000 + row)).getBytes(UTF_8);
  }

  /** Returns random letters, which need no quotes in an export. */
  private byte[] value() {
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < value.length; i++) {
      value[i] = (byte) ('a' + random.nextInt(26));
    }
    return value;
  }
}
