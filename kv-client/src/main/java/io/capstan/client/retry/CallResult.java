package io.capstan.client.retry;

import io.capstan.error.CapstanException;
import io.capstan.v1.ResponseFrame;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * The delivery of a call's outcome, which also releases the write's identity and the call's slot.
 * Confined to its call, but a get shares the future with its hedge.
 *
 * @param counted whether the call counts toward the limit on calls in flight. Internal requests do
 *     not
 */
record CallResult(
    CallContext context,
    Request request,
    WriteState write,
    CallRoute route,
    Deadline deadline,
    CompletableFuture<Completion> future,
    boolean counted) {

  /** Completes the call with a response that arrived at the ticker time {@code now}. */
  void succeed(ResponseFrame.Item answer, int attempts, boolean levelRaised, long now) {
    write.releaseIdentity();
    long elapsed = now - deadline.startNanos();
    Completion completion =
        new Completion(
            answer.getOutcome(),
            levelRaised
                ? Envelope.asSessionRead(answer.getHeader().getReceipt())
                : answer.getHeader().getReceipt(),
            attempts,
            route.address(),
            elapsed,
            SeenRows.areSettled(answer)
                && !context.envelope.mayUseLocalQuorum(context.views.current(), request));
    if (!request.isWatch() && !request.operation().getTransact().hasReserve()) {
      context.limit.succeeded(elapsed, deadline.endNanos() - deadline.startNanos());
    }
    completeFuture(() -> future.complete(completion));
  }

  void fail(CapstanException cause) {
    Throwable failure = endWrite(cause);
    completeFuture(() -> future.completeExceptionally(failure));
  }

  /** Returns the failure to report. The write's rows stay in doubt while its outcome is unknown. */
  private CapstanException endWrite(CapstanException cause) {
    if (!write.mayHaveHappened() || write.isSingleShard() || cause.failure().recorded()) {
      return write.failed(cause, route::requestId);
    }
    Runnable unmark = context.envelope.markInDoubt(context.views.current(), request);
    CapstanException failure = write.failed(cause, route::requestId);
    UnknownWrite.of(failure).ifPresent(unknown -> unknown.onEnd(unmark));
    return failure;
  }

  private void completeFuture(BooleanSupplier completion) {
    context.beforeCompletion(request);
    if (counted) {
      context.completeCounted(completion);
    } else {
      var unused = completion.getAsBoolean();
    }
  }
}
