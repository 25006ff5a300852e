package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One pipeline of forwarded operations. Operations that queue up before the writer runs share a
 * frame.
 *
 * <p>An operation that fails while it is queued definitely had no effect. Once it is in a frame,
 * only the other node can say so. A node that is silent for {@value #SILENCE_MILLIS} ms is probed,
 * which distinguishes a slow operation from a partition without waiting for the operation's
 * deadline.
 *
 * <p>Thread-safe.
 */
final class ForwardingStream
    extends FramedStream<
        ForwardingStream.Forwarded, ResponseFrame.Item, RequestFrame, ResponseFrame> {
  private static final int FORMAT = 1;

  /** Below the servers' message limit: exceeding that would break the stream for all callers. */
  private static final int ITEM_BYTES_MAX = Limits.FRAME_BYTES_MAX + (32 << 10);

  private static final long SWEEP_MILLIS = 100;
  private static final long SILENCE_MILLIS = 500;

  /** The collaborators that all streams share. See {@link ForwardingLinks}. */
  record Environment(
      Supplier<RequestContext> context,
      Duration timeout,
      Executor writer,
      Ticker ticker,
      ScheduledExecutorService timers) {}

  record Forwarded(RequestFrame.Item.Builder item, long deadlineNanos) {}

  private final PeerConnection connection;
  private final Environment environment;
  private final Sweeper sweeper;
  private final AtomicBoolean flushScheduled = new AtomicBoolean();

  // Confined to nextFrame.
  private long lastFrame;

  // Confined to the sweep.
  private long framesSeen;
  private long silentMillis;

  private ForwardingStream(PeerConnection connection, Environment environment) {
    this.connection = connection;
    this.environment = environment;
    this.sweeper = new Sweeper(environment.timers(), SWEEP_MILLIS, this::isWaiting, this::sweep);
  }

  /** Returns a stream that queues operations until the handshake completes. */
  static ForwardingStream open(PeerConnection connection, Environment environment) {
    ForwardingStream stream = new ForwardingStream(connection, environment);
    Runnable connect =
        () -> stream.connect(connection, KeyValueGrpc.getPipelineMethod(), environment.timeout());
    // The stream must not be canceled with the gRPC call that happens to open it.
    environment.writer().execute(Context.ROOT.wrap(connect));
    return stream;
  }

  /** Queues an operation. See {@link Forwarder#forward}. */
  CompletionStage<ResponseFrame.Item> send(RequestFrame.Item.Builder item, long deadlineNanos) {
    int bytes = item.getOperation().getSerializedSize() + item.getHeader().getSerializedSize();
    if (bytes > ITEM_BYTES_MAX) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.LIMIT_EXCEEDED,
              "request bytes: %d, limit FRAME_BYTES_MAX = %d"
                  .formatted(bytes, Limits.FRAME_BYTES_MAX)));
    }
    long id = nextId();
    var result = enqueue(id, new Forwarded(item.setId(id), deadlineNanos), bytes);
    sweeper.soon();
    return result;
  }

  @Override
  void flush() {
    if (flushScheduled.compareAndSet(false, true)) {
      environment
          .writer()
          .execute(() -> {
            flushScheduled.set(false);
            drain();
          });
    }
  }

  @Override
  @Nullable RequestFrame nextFrame() {
    if (!hasQueued()) {
      return null;
    }
    RequestFrame.Builder frame =
        RequestFrame.newBuilder().setFormat(FORMAT).setContext(environment.context().get());
    long now = environment.ticker().nanos();
    takeBatch(next -> {
      long millisLeft = TimeUnit.NANOSECONDS.toMillis(next.deadlineNanos() - now);
      next.item().getHeaderBuilder().setDeadlineMillis((int) Math.max(1, millisLeft));
      frame.addItems(next.item());
    });
    return frame.getItemsCount() == 0 ? null : frame.setNumber(++lastFrame).build();
  }

  @Override
  void deliver(ResponseFrame frame) {
    for (ResponseFrame.Item item : frame.getItemsList()) {
      CompletableFuture<ResponseFrame.Item> result = remove(item.getId());
      if (result != null) {
        result.complete(item);
      }
    }
  }

  @Override
  CapstanException failure(CapstanException cause, boolean sent) {
    String address = connection.address();
    String reason = cause.error().getMessage();
    return sent
        ? CapstanException.of(
            Failure.OUTCOME_UNKNOWN,
            "the request was forwarded to the node at %s, which did not answer: %s"
                .formatted(address, reason))
        : CapstanException.of(
            Failure.UNAVAILABLE,
            "the request could not be forwarded to the node at %s: %s".formatted(address, reason));
  }

  /** Enforces all deadlines with one timer, which runs only while operations are pending. */
  private void sweep() {
    long now = environment.ticker().nanos();
    fail(
        pending -> now - pending.deadlineNanos() >= 0,
        () -> CapstanException.of(Failure.DEADLINE_EXCEEDED, "the deadline passed"));
    long frames = framesReceived();
    silentMillis = (frames == framesSeen ? silentMillis : 0) + SWEEP_MILLIS;
    framesSeen = frames;
    if (silentMillis % SILENCE_MILLIS == 0 && isOpen()) {
      probe();
    }
  }

  /**
   * Aborts the stream unless the node responds in time, to the probe or to any operation. The probe
   * is a separate call, because a busy pipeline stops reading frames.
   */
  private void probe() {
    long framesBefore = framesReceived();
    var request =
        ClockRequest.newBuilder().setClusterId(environment.context().get().getClusterId());
    Deadline deadline = Deadline.after(environment.timeout().toNanos(), TimeUnit.NANOSECONDS);
    Futures.onCompletion(
        connection.send(PeerGrpc.getClockMethod(), request.build(), deadline),
        (clock, failure) -> {
          if (failure != null && deadline.isExpired() && framesReceived() == framesBefore) {
            abort(CapstanException.of(Failure.UNAVAILABLE, "it has stopped responding"));
          }
        });
  }
}
