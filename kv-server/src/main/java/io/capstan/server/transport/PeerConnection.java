package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.util.TlsFailures;
import io.grpc.CallOptions;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * A connection to one peer address, with a handshake before the first call. Thread-safe.
 *
 * <p>A rejected handshake (wrong cluster, incompatible formats, or a node ID conflict) is logged
 * once and cached until the connection breaks, because only a new process could respond
 * differently. DISK_REPLACED is cached for only one second, because the peer may learn that this
 * node has rejoined. Other handshake failures are not cached.
 *
 * <p>A call that times out drops the connection: after a partition, TCP's retransmission backoff
 * would delay recovery, whereas a new connection starts immediately. For the same reason, the next
 * call retries a failed connection, at most every {@value #RECONNECT_MILLIS} ms, instead of waiting
 * for gRPC's exponential backoff.
 */
final class PeerConnection implements PeerLinks.Link, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerConnection.class);
  private static final int RECONNECT_MILLIS = 200;

  /**
   * The minimum time between drops for timeouts. Overlapping calls would otherwise drop each new
   * connection before it opens.
   */
  private static final long DROP_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(4);

  private static final long DISK_REFUSAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Generous: a snapshot chunk holds at least one row, and a deduplication record can be large. */
  private static final int ANSWER_BYTES_MAX = 256 << 20;

  /** The handshake errors with which a peer rejects this node, as opposed to transient failures. */
  private static final Set<Failure> REFUSALS =
      Set.of(
          Failure.WRONG_CLUSTER,
          Failure.VERSION_UNSUPPORTED,
          Failure.NODE_ID_TAKEN,
          Failure.DISK_REPLACED);

  private final String address;
  private final ManagedChannel channel;
  private final Greeting greeting;
  private final Ticker ticker;
  private final boolean logged;
  private final Runnable helloFailed;
  private final AtomicLong reconnectedAtNanos;
  private final AtomicLong nextDropNanos;

  /** The pending, completed or rejected handshake; null at first and after a disconnect. */
  private final AtomicReference<@Nullable CompletableFuture<HelloResponse>> cachedHandshake =
      new AtomicReference<>();

  /** Whether the last handshake succeeded. A failure is logged only after a success. */
  private final AtomicBoolean reachable = new AtomicBoolean();

  private final AtomicBoolean lost = new AtomicBoolean();

  /** The security failure that was logged last, or empty after a successful handshake. */
  private final AtomicReference<String> securityFailure = new AtomicReference<>("");

  private volatile @Nullable DiskRefusal diskRefusal;

  /** A handshake that failed with DISK_REPLACED, and when it did. */
  private record DiskRefusal(CompletableFuture<HelloResponse> handshake, long nanos) {}

  /**
   * Creates a connection that connects on the first call.
   *
   * @param channel the channel, which is closed with this connection
   * @param logged whether to log when the peer becomes unreachable and when it recovers
   * @param helloFailed called for each failed handshake, whatever the cause
   */
  PeerConnection(
      String address,
      ManagedChannel channel,
      Greeting greeting,
      Ticker ticker,
      boolean logged,
      Runnable helloFailed) {
    this.address = address;
    this.channel = channel;
    this.greeting = greeting;
    this.ticker = ticker;
    this.logged = logged;
    this.helloFailed = helloFailed;
    this.nextDropNanos = new AtomicLong(ticker.nanos());
    this.reconnectedAtNanos = new AtomicLong(ticker.nanos());
    watch(channel.getState(false));
  }

  @Override
  public String address() {
    return address;
  }

  /** Performs the handshake unless it is cached. Fails with a definite {@link CapstanException}. */
  CompletionStage<HelloResponse> greet(Duration timeout) {
    DiskRefusal refused = diskRefusal;
    if (refused != null && ticker.nanos() - refused.nanos() >= DISK_REFUSAL_NANOS) {
      cachedHandshake.compareAndSet(refused.handshake(), null);
    }
    CompletableFuture<HelloResponse> handshake = new CompletableFuture<>();
    CompletableFuture<HelloResponse> existing = cachedHandshake.compareAndExchange(null, handshake);
    if (existing != null) {
      return existing;
    }
    reconnectSoon();
    Deadline deadline = Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    Futures.onCompletion(
        send(PeerGrpc.getHelloMethod(), greeting.request(), deadline),
        (response, thrown) -> settle(handshake, response, thrown));
    return handshake;
  }

  /** Sends a unary call without a handshake. Fails with {@link CapstanException}. */
  <Q, R> CompletionStage<R> send(MethodDescriptor<Q, R> method, Q request, Deadline deadline) {
    Reply<R> reply = new Reply<>();
    CallOptions options =
        CallOptions.DEFAULT.withDeadline(deadline).withMaxInboundMessageSize(ANSWER_BYTES_MAX);
    try {
      ClientCalls.asyncUnaryCall(channel.newCall(method, options), request, reply);
    } catch (IllegalStateException e) {
      // gRPC can fail to start a call that races with disconnect().
      reply.onError(e);
    }
    return reply.future;
  }

  /** Opens a bidirectional stream. The handshake must have succeeded. */
  <Q, R> void stream(MethodDescriptor<Q, R> method, StreamObserver<R> responses) {
    CallOptions options = CallOptions.DEFAULT.withMaxInboundMessageSize(ANSWER_BYTES_MAX);
    var unused = ClientCalls.asyncBidiStreamingCall(channel.newCall(method, options), responses);
  }

  /** Drops an unresponsive connection, so that the next call reconnects. */
  void disconnect() {
    channel.enterIdle();
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  private void settle(
      CompletableFuture<HelloResponse> handshake,
      @Nullable HelloResponse response,
      @Nullable Throwable thrown) {
    Optional<CapstanException> refusal =
        response != null ? greeting.refusal(response) : refusedByPeer(thrown);
    if (refusal.isPresent()) {
      boolean isTransient = refusal.get().failure() == Failure.DISK_REPLACED;
      if (!isTransient || diskRefusal == null) {
        // A node that cannot rejoin logs the error when it stops.
        LOG.atLevel(isTransient ? Level.WARN : Level.ERROR)
            .log("Handshake with {} was rejected: {}", address, refusal.get().getMessage());
      }
      if (isTransient) {
        diskRefusal = new DiskRefusal(handshake, ticker.nanos());
      }
      helloFailed.run();
      handshake.completeExceptionally(refusal.get());
    } else if (response != null) {
      reachable.set(true);
      securityFailure.set("");
      if (lost.getAndSet(false) && logged) {
        LOG.info("The node at {} is reachable again", address);
      }
      handshake.complete(response);
    } else {
      cachedHandshake.compareAndSet(handshake, null);
      if (reachable.getAndSet(false) && logged && !channel.isShutdown()) {
        lost.set(true);
        LOG.warn("The node at {} is no longer reachable: {}", address, reason(thrown));
      }
      logSecurityFailure(thrown);
      helloFailed.run();
      handshake.completeExceptionally(unreachable(thrown));
    }
  }

  /** Logs a failure that waiting will not fix, even if the peer has never been reachable. */
  private void logSecurityFailure(@Nullable Throwable thrown) {
    boolean denied =
        thrown instanceof CapstanException refusal
            && (refusal.failure() == Failure.UNAUTHENTICATED
                || refusal.failure() == Failure.PERMISSION_DENIED);
    Optional<String> cause =
        denied ? Optional.of(reason(thrown)) : TlsFailures.within(reason(thrown));
    if (logged
        && cause.isPresent()
        && !cause.get().equals(securityFailure.getAndSet(cause.get()))) {
      LOG.warn("Cannot connect to the node at {}: {}", address, cause.get());
    }
  }

  private static String reason(@Nullable Throwable thrown) {
    return thrown == null
        ? "no response"
        : String.valueOf(GrpcErrors.fromStatus(thrown).getMessage());
  }

  private static Optional<CapstanException> refusedByPeer(@Nullable Throwable thrown) {
    return thrown instanceof CapstanException refusal && REFUSALS.contains(refusal.failure())
        ? Optional.of(refusal)
        : Optional.empty();
  }

  /** Returns a definite failure, because the call after the handshake was never sent. */
  private CapstanException unreachable(@Nullable Throwable thrown) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the node at %s cannot be reached: %s".formatted(address, reason(thrown)));
  }

  /** Clears the cached handshake whenever the underlying connection is lost. */
  private void watch(ConnectivityState seen) {
    if (seen == ConnectivityState.SHUTDOWN) {
      return;
    }
    channel.notifyWhenStateChanged(
        seen,
        () -> {
          ConnectivityState now = channel.getState(false);
          if (seen == ConnectivityState.READY || now == ConnectivityState.IDLE) {
            cachedHandshake.set(null);
          }
          watch(now);
        });
  }

  private void disconnectIfDue() {
    long now = ticker.nanos();
    long due = nextDropNanos.get();
    if (now - due >= 0 && nextDropNanos.compareAndSet(due, now + DROP_INTERVAL_NANOS)) {
      disconnect();
    }
  }

  private void reconnectSoon() {
    long now = ticker.nanos();
    long last = reconnectedAtNanos.get();
    boolean due = now - last >= TimeUnit.MILLISECONDS.toNanos(RECONNECT_MILLIS);
    if (due
        && channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE
        && reconnectedAtNanos.compareAndSet(last, now)) {
      channel.resetConnectBackoff();
    }
  }

  private final class Reply<R> implements StreamObserver<R> {
    private final CompletableFuture<R> future = new CompletableFuture<>();
    private @Nullable R value;

    @Override
    public void onNext(R response) {
      value = response;
    }

    @Override
    public void onError(Throwable thrown) {
      CapstanException failure = GrpcErrors.fromStatus(thrown);
      if (failure.failure() == Failure.DEADLINE_EXCEEDED) {
        disconnectIfDue();
      }
      future.completeExceptionally(failure);
    }

    @Override
    public void onCompleted() {
      R response = value;
      if (response == null) {
        onError(new IllegalStateException("the call to " + address + " ended without a response"));
      } else {
        future.complete(response);
      }
    }
  }
}
