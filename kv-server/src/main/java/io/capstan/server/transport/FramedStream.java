package io.capstan.server.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Flushes;
import io.capstan.runtime.Futures;
import io.grpc.MethodDescriptor;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.time.Duration;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A gRPC stream to another node, which batches requests into frames and matches responses by ID.
 * Subclasses define the wire format. A broken stream stays broken, and its pending requests fail.
 *
 * <p>A request that fails while it is queued is never sent, so it definitely had no effect.
 *
 * <p>Thread-safe. Any thread may queue requests; one thread at a time packs and sends frames. No
 * lock is held while a result completes, so its callbacks may send again.
 *
 * @param <Q> a request
 * @param <R> a response
 * @param <F> a frame of requests
 * @param <G> a frame of responses
 */
abstract class FramedStream<Q, R, F, G> implements ClientResponseObserver<F, G> {
  private static final Logger LOG = LoggerFactory.getLogger(FramedStream.class);
  private static final int REQUESTS_PER_FRAME = 256;
  private static final int BYTES_PER_FRAME = 512 << 10;

  private final Queue<Pending<Q, R>> queue = new ConcurrentLinkedQueue<>();
  private final Map<Long, Pending<Q, R>> unanswered = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();
  private final AtomicLong framesReceived = new AtomicLong();
  private final AtomicInteger drainRequests = new AtomicInteger();
  private final AtomicReference<@Nullable CapstanException> brokenBy = new AtomicReference<>();
  private final Runnable flush = this::flush;
  private volatile @Nullable ClientCallStreamObserver<F> call;
  private volatile boolean started;

  /** A request without a response. It inherits its flag, which saves an allocation. */
  private static final class Pending<Q, R> extends AtomicBoolean {
    final CompletableFuture<R> result = new CompletableFuture<>();
    final Q request;
    final int bytes;

    Pending(Q request, int bytes) {
      this.request = request;
      this.bytes = bytes;
    }

    boolean isClaimed() {
      return get();
    }

    /** Returns true for one caller only, which either sends the request or fails it as unsent. */
    boolean claim() {
      return compareAndSet(false, true);
    }
  }

  /**
   * Returns a frame built with {@link #takeBatch}, or null if there is nothing to send. Calls never
   * overlap.
   */
  abstract @Nullable F nextFrame();

  /** Completes the result that {@link #remove} returns for each response in the frame. */
  abstract void deliver(G frame);

  /** Returns the failure of a request that will get no response. */
  CapstanException failure(CapstanException cause, boolean sent) {
    return cause;
  }

  /** Releases the resources of a request. Called once, before its result completes. */
  void release(Q request) {}

  /** Arranges for a {@link #drain} after requests were queued. */
  void flush() {
    drain();
  }

  /** Starts the call after the handshake, or breaks the stream. Requests queue up meanwhile. */
  final void connect(PeerConnection connection, MethodDescriptor<F, G> method, Duration timeout) {
    Futures.onCompletion(
        connection.greet(timeout).thenRun(() -> connection.stream(method, this)),
        (done, failure) -> {
          if (failure == null) {
            afterStart();
          } else if (Futures.unwrap(failure) instanceof CapstanException) {
            abort(CapstanException.of(Failure.UNAVAILABLE, "the handshake failed"));
          } else {
            abortAfterBug(failure);
          }
        });
  }

  @Override
  public final void beforeStart(ClientCallStreamObserver<F> starting) {
    starting.setOnReadyHandler(this::drain);
    call = starting;
  }

  /** Starts sending. gRPC forbids the use of a call until it has started. */
  final void afterStart() {
    started = true;
    drain();
  }

  final boolean isOpen() {
    return started && !isBroken();
  }

  final boolean isBroken() {
    return brokenBy.get() != null;
  }

  /** Returns true if any request is queued or in flight. */
  final boolean isWaiting() {
    return !unanswered.isEmpty();
  }

  final boolean isWaitingFor(Predicate<Q> selected) {
    return unanswered.values().stream().anyMatch(pending -> selected.test(pending.request));
  }

  final long framesReceived() {
    return framesReceived.get();
  }

  final long nextId() {
    return lastId.incrementAndGet();
  }

  /** Returns the ID of the latest request. IDs increase. */
  final long lastId() {
    return lastId.get();
  }

  /** Queues a request, which takes {@code bytes} in a frame, for the next flush. */
  final CompletionStage<R> enqueue(long id, Q request, int bytes) {
    Pending<Q, R> pending = new Pending<>(request, bytes);
    unanswered.put(id, pending);
    queue.add(pending);
    // Checked last, because a concurrent abort may have missed the request.
    CapstanException cause = brokenBy.get();
    if (cause == null) {
      Flushes.soon(flush);
    } else {
      fail(any -> true, () -> cause);
    }
    return pending.result;
  }

  final boolean hasQueued() {
    return !queue.isEmpty();
  }

  /** Dequeues the requests of one frame, which then count as sent. A large one travels alone. */
  final void takeBatch(Consumer<Q> frame) {
    int count = 0;
    long bytes = 0;
    while (count < REQUESTS_PER_FRAME) {
      Pending<Q, R> next = queue.peek();
      if (next == null || (count > 0 && bytes + next.bytes > BYTES_PER_FRAME)) {
        return;
      }
      queue.remove(next); // Not poll: another thread may have failed and removed the head.
      if (next.claim()) {
        frame.accept(next.request);
        count++;
        bytes += next.bytes;
      }
    }
  }

  /**
   * Sends frames while the call is ready, and cancels the call if the stream is broken. Both happen
   * here because gRPC calls are not thread-safe, and sending on a canceled call throws.
   */
  final void drain() {
    if (drainRequests.getAndIncrement() != 0) {
      return;
    }
    int seen = 1;
    do {
      ClientCallStreamObserver<F> usable = started ? call : null;
      if (usable != null) {
        sendFrames(usable);
        CapstanException cause = brokenBy.get();
        if (cause != null) {
          call = null;
          usable.cancel(cause.getMessage(), null);
        }
      }
      seen = drainRequests.addAndGet(-seen);
    } while (seen != 0);
  }

  private void sendFrames(ClientCallStreamObserver<F> usable) {
    try {
      while (!isBroken() && usable.isReady()) {
        F frame = nextFrame();
        if (frame == null) {
          return;
        }
        usable.onNext(frame);
      }
    } catch (RuntimeException bug) {
      abortAfterBug(bug);
    }
  }

  @Override
  public final void onNext(G frame) {
    framesReceived.incrementAndGet();
    Flushes.after(() -> deliver(frame));
  }

  /** Returns a request's result for the caller to complete, or null if the request has ended. */
  final @Nullable CompletableFuture<R> remove(long id) {
    Pending<Q, R> pending = unanswered.remove(id);
    if (pending == null) {
      return null;
    }
    release(pending.request);
    return pending.result;
  }

  @Override
  public final void onError(Throwable failure) {
    abort(GrpcErrors.fromStatus(failure));
  }

  @Override
  public final void onCompleted() {
    abort(CapstanException.of(Failure.UNAVAILABLE, "the peer ended the stream"));
  }

  /** Breaks the stream and fails all pending requests. Only the first cause counts. */
  final void abort(CapstanException cause) {
    CapstanException earlier = brokenBy.compareAndExchange(null, cause);
    drain();
    fail(any -> true, () -> earlier == null ? cause : earlier);
  }

  private void abortAfterBug(Throwable bug) {
    LOG.error("A stream to another node failed", bug);
    abort(CapstanException.of(Failure.INTERNAL, "the stream failed: " + bug));
  }

  /** Fails the selected requests. Queued ones are dropped, and late responses are ignored. */
  final void fail(Predicate<Q> selected, Supplier<CapstanException> cause) {
    unanswered.forEach((id, pending) -> {
      if (selected.test(pending.request) && remove(id) != null) {
        boolean sent = !pending.claim();
        pending.result.completeExceptionally(failure(cause.get(), sent));
      }
    });
    queue.removeIf(Pending::isClaimed);
  }
}
