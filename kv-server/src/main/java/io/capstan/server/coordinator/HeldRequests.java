package io.capstan.server.coordinator;

import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Pauses;
import io.capstan.server.core.PauseRefusals;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Placements;
import io.capstan.v1.Error;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The requests that a coordinator holds during a conversion's pause (conversion.md R38), and then
 * routes again. A refusal would make their clients back off for much longer than a pause lasts.
 *
 * <p>They wait before admission, so that the pause does not count as overload. Thread-safe.
 */
final class HeldRequests {
  /** The longest hold. It ends before a client's hedge, which would leave a write in doubt. */
  static final long HOLD_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  static final long BYTES_MAX = 32 << 20;

  /** The estimated memory of a held request, apart from its operation. */
  private static final int OVERHEAD_BYTES = 1 << 10;

  /** One attempt, whose stage never fails. It refuses a request that is still paused. */
  interface Attempt {
    CompletionStage<OperationResponse> execute(OperationRequest request, long beganNanos);
  }

  private final Placements placements;
  private final Pauses pauses;
  private final Attempt attempt;
  private final Ticker ticker;
  private final AtomicLong heldBytes = new AtomicLong();

  HeldRequests(Placements placements, Attempt attempt, Ticker ticker) {
    this.placements = placements;
    this.pauses = new Pauses(placements);
    this.attempt = attempt;
    this.ticker = ticker;
  }

  CompletionStage<OperationResponse> execute(OperationRequest request, long beganNanos) {
    long holdNanos = Math.min(HOLD_NANOS_MAX, (request.deadlineNanos() - beganNanos) / 4);
    return execute(request, beganNanos, beganNanos + holdNanos);
  }

  private CompletionStage<OperationResponse> execute(
      OperationRequest request, long beganNanos, long untilNanos) {
    ClusterState state = placements.now();
    if (Pauses.blocks(state, request) && tryHold(request, untilNanos)) {
      return resume(state, request, untilNanos);
    }
    return attempt
        .execute(request, beganNanos)
        .thenCompose(response ->
            wasInterrupted(state, request, response.outcome().getError())
                    && tryHold(request, untilNanos)
                ? resume(state, request, untilNanos)
                : CompletableFuture.completedFuture(response));
  }

  /** Returns true if an attempt had no effect because it met a fence or the swap. */
  private boolean wasInterrupted(ClusterState tried, OperationRequest request, Error error) {
    if (error.getCode() != Failure.KEYSPACE_GONE.proto()) {
      return PauseRefusals.matches(error);
    }
    ClusterState now = placements.now();
    return Pauses.blocks(now, request) || Pauses.wasConverted(tried, now, request);
  }

  private boolean tryHold(OperationRequest request, long untilNanos) {
    if (untilNanos - ticker.nanos() < Pauses.POLL_NANOS) {
      return false;
    }
    if (heldBytes.addAndGet(bytes(request)) > BYTES_MAX) {
      heldBytes.addAndGet(-bytes(request));
      return false;
    }
    return true;
  }

  private CompletionStage<OperationResponse> resume(
      ClusterState known, OperationRequest request, long untilNanos) {
    return pauses
        .poll(known)
        .handle((later, failure) -> heldBytes.addAndGet(-bytes(request)))
        .thenCompose(released -> execute(request, ticker.nanos(), untilNanos));
  }

  private static long bytes(OperationRequest request) {
    return (long) OVERHEAD_BYTES + request.operation().getSerializedSize();
  }
}
