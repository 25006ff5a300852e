package io.capstan.jepsen.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.client.AsyncKeyspace;
import io.capstan.client.retry.UnknownWrite;
import io.capstan.error.GrpcErrors;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.history.Recorder;
import io.capstan.runtime.Ticker;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A write workload with bounded concurrency that records its history.
 *
 * <p>Thread safety: only one thread at a time may run a loop.
 */
final class Writes {
  private static final int KEY_DIGITS = 7;

  private final AsyncKeyspace keyspace;
  private final int inFlightMax;
  private final Semaphore permits;
  private final Recorder recorder = new Recorder(Ticker.system());
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final Map<Event, UnknownWrite> unknown = new ConcurrentHashMap<>();
  private int next;

  Writes(AsyncKeyspace keyspace, int inFlightMax) {
    this.keyspace = keyspace;
    this.inFlightMax = inFlightMax;
    this.permits = new Semaphore(inFlightMax);
  }

  List<Event> history() {
    return recorder.events();
  }

  int acknowledged() {
    return acknowledged.get();
  }

  /** Returns the writes with unknown outcomes, keyed by invocation. */
  Map<Event, UnknownWrite> unknown() {
    return unknown;
  }

  int inFlight() {
    return inFlightMax - permits.availablePermits();
  }

  /** Repeatedly puts a row with a unique key, and a value equal to that key. */
  void add(BooleanSupplier keepRunning) throws InterruptedException {
    loop(
        keepRunning,
        number -> {
          String value = ("%0" + KEY_DIGITS + "d").formatted(number);
          Event invoke = recorder.invoke(number, "add", value, value);
          follow(invoke, keyspace.put(value.getBytes(UTF_8), value.getBytes(UTF_8)));
        });
  }

  /** Repeatedly increments the key by 1. */
  void increment(String key, BooleanSupplier keepRunning) throws InterruptedException {
    loop(
        keepRunning,
        number -> {
          Event invoke = recorder.invoke(number, "increment", key, "1");
          follow(invoke, keyspace.increment(key.getBytes(UTF_8), 1));
        });
  }

  /** Retries each unknown write once with its request id. Its outcome may remain unknown. */
  void retryUnknown() throws InterruptedException {
    AsyncKeyspace patient = keyspace.with(keyspace.options().withDeadline(Lab.LONG_DEADLINE));
    for (Map.Entry<Event, UnknownWrite> entry : List.copyOf(unknown.entrySet())) {
      acquirePermits(1);
      unknown.remove(entry.getKey());
      follow(entry.getKey(), patient.retry(entry.getValue()));
    }
    awaitAll();
  }

  /** Waits until nothing is in flight; every request ends by its deadline. */
  void awaitAll() throws InterruptedException {
    acquirePermits(inFlightMax);
    permits.release(inFlightMax);
  }

  private interface Numbered {
    void send(int number);
  }

  private void loop(BooleanSupplier keepRunning, Numbered operation) throws InterruptedException {
    while (keepRunning.getAsBoolean()) {
      acquirePermits(1);
      operation.send(next++);
    }
  }

  private void acquirePermits(int count) throws InterruptedException {
    if (!permits.tryAcquire(count, Lab.TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
      throw new AssertionError("requests in flight did not end within " + Lab.TIMEOUT);
    }
  }

  private void follow(Event invoke, CompletionStage<?> stage) {
    CompletionStage<?> unused = stage.whenComplete((answer, failure) -> ended(invoke, failure));
  }

  private void ended(Event invoke, @Nullable Throwable failure) {
    if (failure == null) {
      acknowledged.incrementAndGet();
      recorder.end(invoke, Event.Type.OK, null);
    } else {
      boolean definite = GrpcErrors.fromStatus(failure).failure().definite();
      recorder.end(invoke, definite ? Event.Type.FAIL : Event.Type.INFO, null);
      UnknownWrite.of(failure).ifPresent(write -> unknown.put(invoke, write));
    }
    permits.release();
  }
}
