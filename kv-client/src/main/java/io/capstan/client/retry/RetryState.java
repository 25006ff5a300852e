package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;

/**
 * The history of a call's failed attempts, which decides its next step, its backoff and the cause
 * to report at its deadline. Confined to its call.
 */
final class RetryState {
  private static final String CONNECT_FIRST = "in Java, wait for that first with connect(Duration)";

  private final CallContext context;
  private final Request request;
  private final WriteState write;
  private final CallRoute route;
  private final Deadline deadline;
  private final RecoveryActions recovery;

  private Reason reason = new Reason();
  private boolean connecting;

  /** Whether this call waited at least half of its time for the client's first cluster view. */
  private boolean connectedLate;

  private int rounds;
  private int probes;
  private int frozenRounds;

  RetryState(
      CallContext context, Request request, WriteState write, CallRoute route, Deadline deadline) {
    this.context = context;
    this.request = request;
    this.write = write;
    this.route = route;
    this.deadline = deadline;
    this.recovery = new RecoveryActions(write, route);
  }

  /** Records that the call waits for the client's first cluster view. */
  void awaitsFirstView() {
    connecting = true;
  }

  /** Records that the client has a view, so that earlier failures to get one explain nothing. */
  void hasView() {
    if (connecting) {
      connecting = false;
      connectedLate = deadline.isHalfSpentSince(deadline.startNanos());
      reason = new Reason();
    }
  }

  /** Records an attempt without a response, or a failed prerequisite. */
  void failed(CapstanException cause) {
    reason.ended(cause, rounds);
  }

  /** Records a node's rejection, and returns the call's next step. */
  RecoveryActions.Then rejected(CapstanException refusal) {
    write.refused(refusal.failure());
    RetryRules.Next next = RetryRules.after(refusal.failure(), write.mayHaveHappened());
    reason.refused(refusal, next, rounds);
    return recovery.apply(next, refusal);
  }

  /** Returns the most informative of the recent failures, or else what the call is waiting for. */
  CapstanException cause() {
    if (connectedLate) {
      String late = "the request spent most of that time waiting to connect; " + CONNECT_FIRST;
      return reason
          .known()
          .map(last -> CapstanException.of(last.failure(), last.error().getMessage() + "; " + late))
          .orElseGet(() -> CapstanException.of(Failure.UNAVAILABLE, late));
    }
    return reason.known().orElseGet(() -> CapstanException.of(Failure.UNAVAILABLE, whyUnsent()));
  }

  private String whyUnsent() {
    if (context.views.current() == null) {
      return "the client has not connected yet; " + CONNECT_FIRST;
    }
    OptionalInt shard = route.strongShard();
    if (write.needsIdentity() && shard.isPresent()) {
      return "the write got no request id, and was not sent: shard "
          + shard.getAsInt()
          + " may have no majority, or be slow to answer this client";
    }
    return "the deadline passed before the request could be sent";
  }

  /**
   * Starts a backoff, and returns the ticker time at which it ends.
   *
   * @param atLeastMillis the minimum delay that a node asked for, or 0
   */
  long startBackoff(long atLeastMillis, boolean hasOverdue) {
    long wait = backoffNanos(atLeastMillis);
    if (hasOverdue) {
      wait = Math.max(wait, Backoff.overdueNanos(request.operation().getSerializedSize()));
    }
    boolean refusedWrite = atLeastMillis > 0 && request.isWrite() && !write.mayHaveHappened();
    return refusedWrite
        ? deadline.endOfPause(
            wait, context.live.pauseMillis() + TimeUnit.NANOSECONDS.toMillis(route.travelNanos()))
        : deadline.endOf(wait);
  }

  private long backoffNanos(long atLeastMillis) {
    if (atLeastMillis == 0 && frozenRounds < Backoff.FROZEN_ROUNDS && route.mayBeFrozen()) {
      frozenRounds++;
      return Backoff.FROZEN_NANOS;
    }
    OptionalInt shard = route.strongShard();
    // The usual delay before the first retry is shorter than a probe's.
    if (rounds > 0
        && atLeastMillis == 0
        && request.isWrite()
        && shard.isPresent()
        && context.backoff.mayProbe(shard.getAsInt(), probes, context.ticker.nanos())) {
      probes++;
      return Backoff.PROBE_NANOS;
    }
    return context.backoff.nextNanos(rounds++, atLeastMillis);
  }
}
