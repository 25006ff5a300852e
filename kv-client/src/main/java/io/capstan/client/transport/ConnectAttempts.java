package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The attempts to reach one member in one way: directly, or through seeds. Not thread-safe. */
final class ConnectAttempts {
  private final Ticker ticker;
  private int running;
  private @Nullable CapstanException failure;
  private long failedNanos;

  ConnectAttempts(Ticker ticker) {
    this.ticker = ticker;
  }

  void started() {
    running++;
  }

  void ended() {
    running--;
  }

  void failed(CapstanException cause) {
    failure = cause;
    failedNanos = ticker.nanos();
  }

  void succeeded() {
    failure = null;
  }

  boolean isRunning() {
    return running > 0;
  }

  boolean hasFailed() {
    return failure != null;
  }

  boolean hasFailedWith(Failure code) {
    return failure != null && failure.failure() == code;
  }

  /** Returns true if no attempt is running, and none has failed within {@code interval}. */
  boolean isDue(Duration interval) {
    return running == 0 && (failure == null || ticker.nanos() - failedNanos >= interval.toNanos());
  }

  String reason() {
    return failure == null
        ? "no response"
        : failure.error().getMessage().replaceFirst("^the call ended with \\w+: ", "");
  }

  /** Returns the error code if the client was rejected, which is no problem of the network. */
  Optional<Failure> rejection() {
    return Stream.of(Failure.UNAUTHENTICATED, Failure.PERMISSION_DENIED, Failure.WRONG_CLUSTER)
        .filter(this::hasFailedWith)
        .findAny();
  }
}
