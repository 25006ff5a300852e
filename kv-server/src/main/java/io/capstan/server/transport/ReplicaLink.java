package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The stream of replica requests on one connection, reopened whenever it breaks. The owner must
 * call {@link #maintain} periodically. Thread-safe.
 *
 * <p>Health is judged by progress: if requests are in flight and the peer sends no response within
 * the timeout, the connection is dropped regardless of its TCP state.
 */
final class ReplicaLink {
  /** Maximum size of the requests in flight; about one second of writes. */
  private static final long UNANSWERED_BYTES_MAX = 32L << 20;

  private final PeerConnection connection;
  private final ReplicaFrame template;
  private final LongSupplier epoch;
  private final Duration helloTimeout;
  private final long timeoutNanos;
  private final Ticker ticker;
  private final AtomicBoolean opening = new AtomicBoolean();
  private volatile @Nullable ReplicaStream stream;
  // Guarded by this.
  private long progressSeen;
  private long progressAtNanos;

  /**
   * Creates a link, which opens its stream on the first call to {@link #maintain}.
   *
   * @param template the frame template, without requests or epoch
   * @param timeout how long the peer may send no response while requests are in flight
   */
  ReplicaLink(
      PeerConnection connection,
      ReplicaFrame template,
      LongSupplier epoch,
      Duration helloTimeout,
      Duration timeout,
      Ticker ticker) {
    this.connection = connection;
    this.template = template;
    this.epoch = epoch;
    this.helloTimeout = helloTimeout;
    this.timeoutNanos = timeout.toNanos();
    this.ticker = ticker;
  }

  PeerConnection connection() {
    return connection;
  }

  /** Returns true if the stream is open and has no request in flight. */
  boolean isIdle() {
    ReplicaStream now = stream;
    return now != null && !now.isBroken() && !now.isWaiting();
  }

  boolean isUp() {
    ReplicaStream now = stream;
    return now != null && !now.isBroken();
  }

  CompletionStage<ReplicaAnswer> send(ReplicaRequest.Builder request) {
    ReplicaStream now = stream;
    if (now == null || now.isBroken()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.UNAVAILABLE, "no stream to the replica at " + connection.address()));
    }
    return now.send(request);
  }

  /** Opens the stream if it is not open, and aborts it if it makes no progress. */
  void maintain() {
    ReplicaStream now = stream;
    if (now == null || now.isBroken()) {
      open();
    } else if (!isProgressing(now)) {
      now.abort(
          CapstanException.of(
              Failure.UNAVAILABLE,
              "the replica at " + connection.address() + " has stopped responding"));
      connection.disconnect();
    }
  }

  void close() {
    ReplicaStream now = stream;
    if (now != null) {
      now.abort(CapstanException.of(Failure.UNAVAILABLE, "this node is shutting down"));
    }
  }

  private synchronized boolean isProgressing(ReplicaStream now) {
    long answers = now.answers();
    if (!now.isWaiting() || answers != progressSeen) {
      progressSeen = answers;
      progressAtNanos = ticker.nanos();
      return true;
    }
    return ticker.nanos() - progressAtNanos < timeoutNanos;
  }

  private void open() {
    if (!opening.compareAndSet(false, true)) {
      return;
    }
    var unused =
        connection
            .greet(helloTimeout)
            .whenComplete(
                (hello, refusal) -> {
                  try {
                    if (refusal == null) {
                      begin();
                    }
                  } finally {
                    opening.set(false);
                  }
                });
  }

  private synchronized void begin() {
    ReplicaStream opened =
        new ReplicaStream(
            template.toBuilder().setEpoch(epoch.getAsLong()).build(), UNANSWERED_BYTES_MAX);
    progressSeen = 0;
    progressAtNanos = ticker.nanos();
    connection.stream(PeerGrpc.getReplicateMethod(), opened);
    stream = opened;
  }
}
