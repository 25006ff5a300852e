package io.capstan.server.transport;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Flushes;
import io.capstan.server.core.quorum.Footprints;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A single gRPC stream of replica requests to another node. Requests are batched into frames, and
 * responses are matched by ID. A broken stream stays broken, and all its requests in flight fail.
 *
 * <p>The heap that requests in flight occupy is bounded, so a slow peer causes hinted handoff
 * rather than memory growth. Any thread may queue requests; one thread at a time packs them into
 * frames while the stream is ready.
 *
 * <p>Thread-safe; gRPC calls the observer's methods one at a time.
 */
final class ReplicaStream implements ClientResponseObserver<ReplicaFrame, ReplicaAnswers> {
  static final int FORMAT = 1;
  private static final int REQUESTS_PER_FRAME = 256;
  private static final int BYTES_PER_FRAME = 512 << 10;

  /** The size above which a request is sent in fragments, because a frame could not hold it. */
  private static final int FRAGMENT_BYTES = 2 << 20;

  private final ReplicaFrame template;
  private final long inFlightBytesMax;
  private final Queue<Pending> queue = new ConcurrentLinkedQueue<>();
  private final Map<Long, Pending> inFlight = new ConcurrentHashMap<>();
  private final AtomicLong inFlightBytes = new AtomicLong();
  private final AtomicLong lastId = new AtomicLong();
  private final AtomicInteger work = new AtomicInteger();
  private final Runnable flush = this::drain;
  private final AtomicLong answers = new AtomicLong();
  private final AtomicBoolean failed = new AtomicBoolean();
  private final AtomicBoolean probeDue = new AtomicBoolean();
  private volatile @Nullable ClientCallStreamObserver<ReplicaFrame> requests;
  private volatile @Nullable CapstanException broken;

  /** Accessed only by the draining thread. */
  private boolean cancelled;

  /**
   * The unsent rest of a request that is being sent in fragments. Accessed like {@code cancelled}.
   */
  private ByteString unsent = ByteString.EMPTY;

  private record Pending(
      ReplicaRequest request, int bytes, CompletableFuture<ReplicaAnswer> promise) {}

  /**
   * Creates a stream, which starts sending when gRPC starts the call.
   *
   * @param template the frame template, which identifies the sender and has no requests
   * @param inFlightBytesMax maximum size of the requests in flight; further requests are rejected
   */
  ReplicaStream(ReplicaFrame template, long inFlightBytesMax) {
    this.template = template;
    this.inFlightBytesMax = inFlightBytesMax;
  }

  /** Queues a request for the next flush, or fails with UNAVAILABLE or OVERLOADED. */
  CompletionStage<ReplicaAnswer> send(ReplicaRequest.Builder builder) {
    ReplicaRequest request = builder.setId(lastId.incrementAndGet()).build();
    Pending pending = new Pending(request, footprint(request), new CompletableFuture<>());
    if (!Footprints.fits(
        pending.bytes(), inFlightBytes.getAndAdd(pending.bytes()), inFlightBytesMax)) {
      inFlightBytes.addAndGet(-pending.bytes());
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED,
              "%d bytes of requests to the replica are unanswered".formatted(inFlightBytesMax)));
    }
    inFlight.put(request.getId(), pending);
    queue.add(pending);
    Flushes.soon(flush);
    if (broken != null) {
      failAll();
    }
    return pending.promise();
  }

  private static int footprint(ReplicaRequest request) {
    int rows = request.getMutations().getMutationsCount() + request.getReadKeys().getKeysCount();
    return request.getSerializedSize() + Footprints.REQUEST_BYTES + rows * Footprints.ROW_BYTES;
  }

  /** Sends an empty request ahead of the queue. Every release responds without using its disk. */
  void probe() {
    probeDue.set(true);
    drain();
  }

  /** Returns the ID of the latest request. IDs increase. */
  long lastId() {
    return lastId.get();
  }

  /** Fails the unanswered requests up to an ID, and aborts the stream if one of them is a write. */
  void expire(long throughId, Supplier<CapstanException> cause) {
    for (Pending pending : inFlight.values()) {
      ReplicaRequest request = pending.request();
      if (request.getId() > throughId) {
        continue;
      }
      if (request.hasMutation() || request.hasMutations()) {
        abort(cause.get());
        return;
      }
      fail(request.getId(), cause.get());
    }
  }

  boolean isBroken() {
    return broken != null;
  }

  /** Returns the number of responses received so far. An empty frame counts as one. */
  long answers() {
    return answers.get();
  }

  /** Returns true if any request is in flight. */
  boolean isWaiting() {
    return !inFlight.isEmpty();
  }

  /** Aborts the stream and fails all requests in flight. */
  void abort(CapstanException cause) {
    if (failed.compareAndSet(false, true)) {
      broken = cause;
      drain();
    }
    failAll();
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<ReplicaFrame> stream) {
    stream.setOnReadyHandler(this::drain);
    requests = stream;
  }

  @Override
  public void onNext(ReplicaAnswers frame) {
    answers.addAndGet(Math.max(1, frame.getAnswersCount()));
    Flushes.after(() -> frame.getAnswersList().forEach(this::settle));
  }

  private void settle(ReplicaAnswer answer) {
    Pending pending = inFlight.remove(answer.getId());
    if (pending == null) {
      return;
    }
    inFlightBytes.addAndGet(-pending.bytes());
    if (answer.hasError()) {
      pending.promise().completeExceptionally(CapstanException.from(answer.getError()));
    } else {
      pending.promise().complete(answer);
    }
  }

  @Override
  public void onError(Throwable failure) {
    abort(GrpcErrors.fromStatus(failure));
  }

  @Override
  public void onCompleted() {
    abort(CapstanException.of(Failure.UNAVAILABLE, "the peer ended the stream"));
  }

  private void failAll() {
    CapstanException cause = broken;
    if (cause == null) {
      return;
    }
    List.copyOf(inFlight.keySet()).forEach(id -> fail(id, cause));
    queue.clear();
  }

  private void fail(long id, CapstanException cause) {
    Pending pending = inFlight.remove(id);
    if (pending != null) {
      inFlightBytes.addAndGet(-pending.bytes());
      pending.promise().completeExceptionally(cause);
    }
  }

  /**
   * Sends the queued requests, and cancels the call if the stream is broken. Both happen here
   * because gRPC calls are not thread-safe, and sending on a canceled call throws.
   */
  private void drain() {
    if (work.getAndIncrement() != 0) {
      return;
    }
    int seen = 1;
    do {
      ClientCallStreamObserver<ReplicaFrame> stream = requests;
      while (stream != null
          && broken == null
          && stream.isReady()
          && (probeDue.get() || !queue.isEmpty() || !unsent.isEmpty())) {
        stream.onNext(nextFrame());
      }
      CapstanException cause = broken;
      if (stream != null && cause != null && !cancelled) {
        cancelled = true;
        stream.cancel(cause.getMessage(), null);
      }
      seen = work.addAndGet(-seen);
    } while (seen != 0);
  }

  private ReplicaFrame nextFrame() {
    ReplicaFrame.Builder frame = template.toBuilder();
    if (probeDue.compareAndSet(true, false)) {
      return frame.addRequests(ReplicaRequest.getDefaultInstance()).build();
    }
    int bytes = 0;
    while (unsent.isEmpty()
        && frame.getRequestsCount() < REQUESTS_PER_FRAME
        && bytes < BYTES_PER_FRAME) {
      Pending pending = queue.poll();
      if (pending == null) {
        break;
      }
      if (pending.request().getSerializedSize() > FRAGMENT_BYTES) {
        unsent = pending.request().toByteString();
      } else {
        frame.addRequests(pending.request());
        bytes += pending.request().getSerializedSize();
      }
    }
    if (frame.getRequestsCount() == 0) {
      int size = Math.min(FRAGMENT_BYTES, unsent.size());
      frame.setFragment(unsent.substring(0, size)).setLastFragment(size == unsent.size());
      unsent = unsent.substring(size);
    }
    return frame.build();
  }
}
