package io.capstan.server.transport;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.core.quorum.Footprints;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A stream of requests to another node's replicas. The heap that pending requests occupy is
 * bounded, so a slow peer causes hinted handoff rather than memory growth. Thread-safe.
 */
final class ReplicaStream
    extends FramedStream<ReplicaRequest, ReplicaAnswer, ReplicaFrame, ReplicaAnswers> {
  static final int FORMAT = 1;

  /** The size above which a request is sent in fragments, because a frame could not hold it. */
  private static final int FRAGMENT_BYTES = 2 << 20;

  private final ReplicaFrame template;
  private final long inFlightBytesMax;
  private final AtomicLong inFlightBytes = new AtomicLong();
  private volatile boolean probeDue;

  /** The rest of a request that is being sent in fragments. Confined to {@link #nextFrame}. */
  private ByteString unsent = ByteString.EMPTY;

  /**
   * Creates a stream that is not connected yet.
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
    ReplicaRequest request = builder.setId(nextId()).build();
    int bytes = footprint(request);
    if (!Footprints.fits(bytes, inFlightBytes.getAndAdd(bytes), inFlightBytesMax)) {
      release(request);
      return CompletableFuture.failedFuture(
          CapstanException.of(
              Failure.OVERLOADED,
              "%d bytes of requests to the replica are unanswered".formatted(inFlightBytesMax)));
    }
    return enqueue(request.getId(), request, request.getSerializedSize());
  }

  @Override
  void release(ReplicaRequest request) {
    inFlightBytes.addAndGet(-footprint(request));
  }

  private static int footprint(ReplicaRequest request) {
    if (request.hasRelayOutcome()) {
      return Footprints.REQUEST_BYTES / 4; // The relayed request accounts for the operation.
    }
    int rows = request.getMutations().getMutationsCount() + request.getReadKeys().getKeysCount();
    return request.getSerializedSize() + Footprints.REQUEST_BYTES + rows * Footprints.ROW_BYTES;
  }

  /** Sends an empty request ahead of the queue. Every release responds without using its disk. */
  void probe() {
    probeDue = true;
    drain();
  }

  /** Fails the unanswered requests up to an ID, and aborts the stream if one of them is a write. */
  void expire(long throughId, Supplier<CapstanException> cause) {
    Predicate<ReplicaRequest> overdue = request -> request.getId() <= throughId;
    if (isWaitingFor(overdue.and(request -> request.hasMutation() || request.hasMutations()))) {
      abort(cause.get());
    } else {
      fail(overdue, cause);
    }
  }

  @Override
  @Nullable ReplicaFrame nextFrame() {
    if (probeDue) {
      probeDue = false;
      return template.toBuilder().addRequests(ReplicaRequest.getDefaultInstance()).build();
    }
    if (!unsent.isEmpty()) {
      return nextFragment();
    }
    return hasQueued() ? nextBatch() : null;
  }

  private @Nullable ReplicaFrame nextBatch() {
    ReplicaFrame.Builder frame = template.toBuilder();
    takeBatch(frame::addRequests);
    if (frame.getRequestsCount() == 1
        && frame.getRequests(0).getSerializedSize() > FRAGMENT_BYTES) {
      unsent = frame.getRequests(0).toByteString();
      return nextFragment();
    }
    return frame.getRequestsCount() == 0 ? null : frame.build();
  }

  private ReplicaFrame nextFragment() {
    ByteString fragment = unsent.substring(0, Math.min(FRAGMENT_BYTES, unsent.size()));
    unsent = unsent.substring(fragment.size());
    return template.toBuilder().setFragment(fragment).setLastFragment(unsent.isEmpty()).build();
  }

  @Override
  void deliver(ReplicaAnswers frame) {
    for (ReplicaAnswer answer : frame.getAnswersList()) {
      CompletableFuture<ReplicaAnswer> result = remove(answer.getId());
      if (result != null && answer.hasError()) {
        result.completeExceptionally(CapstanException.from(answer.getError()));
      } else if (result != null) {
        result.complete(answer);
      }
    }
  }
}
