package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.limits.Limits;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Ticker;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One pipeline of forwarded operations. Operations that queue up before the writer runs share a
 * frame. A broken stream stays broken.
 *
 * <p>An operation that fails while it is queued definitely had no effect. Once it is in a frame,
 * only the other node can say so. A node that is silent for {@value #SILENCE_MILLIS} ms is probed,
 * which distinguishes a slow operation from a partition without waiting for the operation's
 * deadline.
 *
 * <p>Thread-safe. Results are completed outside the monitor, because they may start retries.
 */
final class ForwardingStream implements ClientResponseObserver<RequestFrame, ResponseFrame> {
  private static final int FORMAT = 1;
  private static final int ITEMS_PER_FRAME = 256;
  private static final int BYTES_PER_FRAME = 512 << 10;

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

  private record Pending(
      RequestFrame.Item.Builder item,
      int bytes,
      long deadlineNanos,
      CompletableFuture<ResponseFrame.Item> result) {}

  private final PeerConnection connection;
  private final Environment environment;
  private final Runnable wakeWriter = this::scheduleFlush;
  private final AtomicLong framesReceived = new AtomicLong();
  private volatile boolean open;
  private volatile @Nullable String brokenBy;

  // Guarded by this.
  private final Queue<Pending> queued = new ArrayDeque<>();
  private final Map<Long, Pending> sent = new HashMap<>();
  private @Nullable ClientCallStreamObserver<RequestFrame> frames;
  private long lastId;
  private long lastFrame;
  private long silentMillis;
  private boolean flushScheduled;
  private boolean sweepScheduled;

  private ForwardingStream(PeerConnection connection, Environment environment) {
    this.connection = connection;
    this.environment = environment;
  }

  /** Returns a stream that queues operations until the handshake completes. */
  static ForwardingStream open(PeerConnection connection, Environment environment) {
    ForwardingStream stream = new ForwardingStream(connection, environment);
    // The stream must not be canceled with the gRPC call that happens to open it.
    environment.writer().execute(Context.ROOT.wrap(stream::connect));
    return stream;
  }

  private void connect() {
    var unused =
        connection
            .greet(environment.timeout())
            .whenComplete(
                (hello, failure) -> {
                  if (failure != null) {
                    abort("the handshake failed");
                    return;
                  }
                  connection.stream(KeyValueGrpc.getPipelineMethod(), this);
                  open = true;
                  flush();
                });
  }

  boolean isOpen() {
    return open && !isBroken();
  }

  boolean isBroken() {
    return brokenBy != null;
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
    return enqueue(new Pending(item, bytes, deadlineNanos, new CompletableFuture<>()));
  }

  private synchronized CompletionStage<ResponseFrame.Item> enqueue(Pending pending) {
    String reason = brokenBy;
    if (reason != null) {
      return CompletableFuture.failedFuture(unsent(reason));
    }
    queued.add(pending);
    scheduleSweep();
    Flushes.soon(wakeWriter);
    return pending.result();
  }

  private synchronized void scheduleFlush() {
    if (!flushScheduled) {
      flushScheduled = true;
      environment.writer().execute(this::flush);
    }
  }

  private synchronized void flush() {
    flushScheduled = false;
    while (isOpen() && frames != null && !queued.isEmpty() && frames.isReady()) {
      frames.onNext(nextFrame());
    }
  }

  private RequestFrame nextFrame() {
    RequestFrame.Builder frame = RequestFrame.newBuilder();
    long now = environment.ticker().nanos();
    int bytes = 0;
    do {
      Pending pending = queued.remove();
      long millisLeft = TimeUnit.NANOSECONDS.toMillis(pending.deadlineNanos() - now);
      pending.item().getHeaderBuilder().setDeadlineMillis((int) Math.max(1, millisLeft));
      frame.addItems(pending.item().setId(++lastId));
      sent.put(lastId, pending);
      bytes += pending.bytes();
    } while (!queued.isEmpty()
        && frame.getItemsCount() < ITEMS_PER_FRAME
        && bytes + queued.element().bytes() <= BYTES_PER_FRAME);
    return frame
        .setFormat(FORMAT)
        .setNumber(++lastFrame)
        .setContext(environment.context().get())
        .build();
  }

  @Override
  public synchronized void beforeStart(ClientCallStreamObserver<RequestFrame> stream) {
    stream.setOnReadyHandler(this::flush);
    frames = stream;
  }

  @Override
  public void onNext(ResponseFrame frame) {
    framesReceived.incrementAndGet();
    Flushes.after(() -> frame.getItemsList().forEach(this::complete));
  }

  private void complete(ResponseFrame.Item item) {
    Pending pending;
    synchronized (this) {
      silentMillis = 0;
      pending = sent.remove(item.getId());
    }
    if (pending != null) {
      pending.result().complete(item);
    }
  }

  @Override
  public void onError(Throwable failure) {
    abort(GrpcErrors.fromStatus(failure).error().getMessage());
  }

  @Override
  public void onCompleted() {
    abort("it ended the stream");
  }

  private void abort(String reason) {
    ClientCallStreamObserver<RequestFrame> started;
    synchronized (this) {
      started = isOpen() ? frames : null;
      brokenBy = reason;
    }
    fail(pending -> true, reason);
    if (started != null) {
      started.cancel(reason, null);
    }
  }

  private synchronized void scheduleSweep() {
    if (!sweepScheduled && !(queued.isEmpty() && sent.isEmpty())) {
      sweepScheduled = true;
      var unused = environment.timers().schedule(this::sweep, SWEEP_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** Enforces all deadlines with one timer, which runs only while operations are pending. */
  private void sweep() {
    long now = environment.ticker().nanos();
    fail(pending -> now - pending.deadlineNanos() >= 0, "the deadline passed");
    boolean silent;
    synchronized (this) {
      silentMillis += SWEEP_MILLIS;
      silent = silentMillis % SILENCE_MILLIS == 0;
      sweepScheduled = false;
      scheduleSweep();
    }
    if (silent && isOpen()) {
      probe();
    }
  }

  /** Aborts the stream unless the node responds in time, to the probe or to any operation. */
  private void probe() {
    long framesBefore = framesReceived.get();
    var request =
        ClockRequest.newBuilder().setClusterId(environment.context().get().getClusterId());
    Deadline deadline = Deadline.after(environment.timeout().toNanos(), TimeUnit.NANOSECONDS);
    var unused =
        connection
            .send(PeerGrpc.getClockMethod(), request.build(), deadline)
            .whenComplete(
                (clock, failure) -> {
                  if (failure != null
                      && deadline.isExpired()
                      && framesReceived.get() == framesBefore) {
                    abort("it has stopped responding");
                  }
                });
  }

  private void fail(Predicate<Pending> failed, String reason) {
    List<Pending> neverSent;
    List<Pending> unanswered;
    synchronized (this) {
      neverSent = remove(queued, failed);
      unanswered = remove(sent.values(), failed);
    }
    neverSent.forEach(pending -> pending.result().completeExceptionally(unsent(reason)));
    unanswered.forEach(pending -> pending.result().completeExceptionally(unanswered(reason)));
  }

  private static List<Pending> remove(Collection<Pending> from, Predicate<Pending> selected) {
    List<Pending> removed = from.stream().filter(selected).toList();
    from.removeIf(selected);
    return removed;
  }

  private CapstanException unsent(String reason) {
    return CapstanException.of(
        Failure.UNAVAILABLE,
        "the request could not be forwarded to the node at %s: %s"
            .formatted(connection.address(), reason));
  }

  private CapstanException unanswered(String reason) {
    return CapstanException.of(
        Failure.OUTCOME_UNKNOWN,
        "the request was forwarded to the node at %s, which did not answer: %s"
            .formatted(connection.address(), reason));
  }
}
