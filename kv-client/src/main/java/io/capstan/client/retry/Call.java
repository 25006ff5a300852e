package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.IdWaiter;
import io.capstan.client.session.WriteId;
import io.capstan.client.transport.Exchange;
import io.capstan.client.transport.NodeStream;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.ResponseFrame;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The state machine of one request, from its first attempt to its final outcome.
 *
 * <p>Attempts are made in rounds. Each round tries every replica at most once, following leader
 * hints. Between rounds the call backs off, unless another call discovers a new leader. Rounds
 * continue until the deadline even if every node reports too few replicas, because a replica may
 * still return and the deadline is how long the caller is willing to wait. {@link WriteState}
 * decides whether a failed write is reported as definite or unknown.
 *
 * <p>An attempt that outlasts its hedge delay stays open ({@link OverdueAttempts}), while the
 * rounds continue without its node. That is safe because all attempts of a write share one {@link
 * Identity}.
 *
 * <p>A slow get is hedged much sooner, by a second call to other nodes ({@link Hedges}), and the
 * first response wins.
 *
 * <p>Thread safety: one thread at a time runs the call, with handoff through {@link CallOwnership}.
 * Fields are confined to that thread, except those that the sweep reads.
 */
final class Call implements Exchange.Listener, IdWaiter {
  private final CallContext context;
  private final Request request;
  private final WriteState write;
  private final CallRoute callRoute;
  private final RecoveryActions recovery;
  private final SkewRecovery skew;
  private final Deadline deadline;
  private final CompletableFuture<Completion> future;

  /** Whether this call is the hedge of a get, which reports success but never failure. */
  private final boolean hedge;

  /** Whether this call counts toward the limit on calls in flight. Internal requests do not. */
  private final boolean counted;

  private final CallOwnership ownership = new CallOwnership();
  private final Reason reason = new Reason();
  private int attempts;
  private boolean levelRaised;
  private boolean resentToHolder;
  private int rounds;
  private int probes;
  private int frozenRounds;

  /** Null if this call cannot be hedged or already was. Also read by the sweep. */
  private volatile @Nullable PendingHedge pendingHedge;

  private long sentNanos;

  /** The second call of a hedged get. Set by the sweep. */
  private volatile @Nullable Call hedgeCall;

  /** The node that this call, if it is a hedge, has tried last. Read by the original call. */
  private volatile @Nullable String hedgeNodeId;

  /** The overdue attempts. The sweep also reads them, to resume the call on a late response. */
  private volatile OverdueAttempts overdue = OverdueAttempts.NONE;

  /** Returns true if the current backoff should end early. Null outside a backoff. */
  private volatile @Nullable BooleanSupplier backoffEndsEarly;

  Call(CallContext context, Request request) {
    this(
        context,
        request,
        new WriteState(request),
        Deadline.in(request.deadlineNanos(), context.ticker),
        new CompletableFuture<>(),
        false,
        true);
  }

  /** Creates a call that retries a write of unknown outcome. */
  Call(CallContext context, UnknownWrite held, long deadlineNanos) {
    this(
        context,
        held.request(),
        new WriteState(held),
        Deadline.in(deadlineNanos, context.ticker),
        new CompletableFuture<>(),
        false,
        true);
  }

  /** Creates the hedge of a slow get, which skips the node that has not responded. */
  private Call(Call slow, PendingHedge waiting) {
    this(
        slow.context,
        slow.request,
        new WriteState(slow.request),
        slow.deadline,
        slow.future,
        true,
        slow.counted);
    callRoute.exclude(waiting.nodeId());
    attempts = waiting.attempts();
  }

  private Call(
      CallContext context,
      Request request,
      WriteState write,
      Deadline deadline,
      CompletableFuture<Completion> future,
      boolean hedge,
      boolean counted) {
    this.context = context;
    this.request = request;
    this.write = write;
    this.callRoute = new CallRoute(context, request, write);
    this.recovery = new RecoveryActions(write, callRoute);
    this.skew = new SkewRecovery(context.stamps, context.envelope, request, write);
    this.deadline = deadline;
    this.future = future;
    this.hedge = hedge;
    this.counted = counted;
  }

  /** Creates an internal call, which does not count toward the limit on calls in flight. */
  static Call uncounted(CallContext context, Request request) {
    return prerequisite(context, request, request.deadlineNanos());
  }

  /**
   * Creates an internal call that fails after {@code retryNanos} unless a node holds an attempt.
   */
  static Call prerequisite(CallContext context, Request request, long retryNanos) {
    return new Call(
        context,
        request,
        new WriteState(request),
        Deadline.in(retryNanos, request.deadlineNanos(), context.ticker),
        new CompletableFuture<>(),
        false,
        false);
  }

  /**
   * A get that is waiting for a single node and is hedged at {@code untilNanos}.
   *
   * @param attempts the number of attempts so far, including this one
   */
  private record PendingHedge(String nodeId, int attempts, long untilNanos) {}

  CompletableFuture<Completion> start() {
    context.started(this, counted && !hedge);
    proceed();
    return future;
  }

  boolean hasEnded() {
    return ownership.hasEnded();
  }

  boolean isWatch() {
    return request.isWatch();
  }

  /**
   * Handles late responses, and expired timeouts, backoffs and hedge delays. Called only by the
   * sweep.
   *
   * @param mayHedge false if the process was just paused, so responses may be waiting unread
   */
  void tick(long nowNanos, boolean mayHedge) {
    boolean succeeded = overdue.anySucceeded();
    Exchange exchange =
        succeeded ? ownership.exchangeInFlight() : ownership.timedOutExchange(nowNanos);
    if (exchange != null) {
      detach(exchange, !succeeded);
    } else if (succeeded || ownership.isParkedTooLong(nowNanos) || endsBackoffEarly()) {
      stopWaiting();
    } else if (mayHedge) {
      hedge(nowNanos);
    }
  }

  /** Sends the get to a second node if the first is too slow and the hedging budget allows it. */
  private void hedge(long nowNanos) {
    PendingHedge waiting = pendingHedge;
    if (waiting != null
        && nowNanos - waiting.untilNanos() >= 0
        && ownership.isInFlight()
        && context.hedges.spend()) {
      Call second = new Call(this, waiting);
      hedgeCall = second;
      pendingHedge = null;
      var unused = second.start();
    }
  }

  /** Resumes the call if it is parked for any reason. Has no effect on an attempt in flight. */
  void stopWaiting() {
    if (ownership.resume()) {
      if (write.needsIdentity()) {
        callRoute.strongShard().ifPresent(shard -> context.ids.cancel(shard, this));
      }
      proceed();
    }
  }

  // Attempts.

  /** Advances the call until it must wait. An unexpected exception fails only this call. */
  private void proceed() {
    try {
      step();
    } catch (RuntimeException e) {
      fail(CapstanException.of(Failure.INTERNAL, "the client failed: " + e));
    }
  }

  private void step() {
    if (backoffEndsEarly != null) { // a volatile write costs far more than a read
      backoffEndsEarly = null; // ending another wait early could grant the write a second id
    }
    ClusterView view = context.views.current();
    Optional<OverdueAttempts.Attempt> late = overdue.ended();
    if (future.isDone()) { // completed by the other call of a hedged get
      end();
    } else if (late.isPresent()) {
      endedLate(late.get());
    } else if (context.closed) {
      fail(CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    } else if (deadline.isPassed(!overdue.isEmpty())) {
      giveUp();
    } else if (hedge && !overdue.isEmpty()) {
      awaitOverdue(); // the original call tries the remaining nodes
    } else if (view == null) {
      awaitView();
    } else if (request.needsOnlyTheView()) {
      succeed(ResponseFrame.Item.getDefaultInstance());
    } else {
      route(view);
    }
  }

  private void awaitView() {
    park(deadline.endNanos(), this::refreshView);
  }

  private void refreshView() {
    var unused = context.views.refresh().whenComplete((view, failure) -> viewArrived(failure));
  }

  private void viewArrived(@Nullable Throwable failure) {
    if (ownership.resume()) {
      if (failure == null) {
        proceed();
      } else {
        CapstanException cause = GrpcErrors.fromStatus(failure);
        prerequisiteFailed(cause, cause.failure().retryable());
      }
    }
  }

  private void route(ClusterView view) {
    Target target;
    try {
      request.session().ifPresent(session -> session.requireOf(view.newSession()));
      target = callRoute.target(view);
    } catch (CapstanException e) {
      fail(e);
      return;
    }
    identify(target, view);
  }

  /** Assigns a write its request id or stamp before the first attempt, and then proceeds. */
  private void identify(Target target, ClusterView view) {
    if (!write.needsIdentity()) {
      attempt(target, view);
    } else if (target.eventual() && FirstPhase.isNeeded(view, request)) {
      park(deadline.endNanos(), () -> readLatestStamp(view));
    } else if (target.eventual()) {
      if (stamp(view, false)) {
        attempt(target, view);
      }
    } else {
      park(deadline.endNanos(), () -> context.ids.acquire(target.number(), this));
    }
  }

  /** Stamps the write, and returns false if the call is now parked. */
  private boolean stamp(ClusterView view, boolean isLater) {
    write.identify(context.envelope.stamped(view, request, context.stamps, isLater));
    if (request.putTtlMillis() == 0) {
      return true;
    }
    if (context.lag.isKnown()) {
      write.extendTtl(context.lag);
      return true;
    }
    park(deadline.endNanos(), this::measureLag);
    return false;
  }

  /** Waits for at most half of the deadline, because the write may need fewer nodes. */
  private void measureLag() {
    var unused =
        context
            .lag
            .measure()
            .copy()
            .orTimeout(deadline.leftNanos() / 2, TimeUnit.NANOSECONDS)
            .whenComplete(
                (measured, failure) -> {
                  if (ownership.resume()) {
                    write.extendTtl(context.lag);
                    proceed();
                  }
                });
  }

  /** Runs a register write's first phase. */
  private void readLatestStamp(ClusterView view) {
    long retryNanos = deadline.hedgeNanos(context.ticker.nanos(), 0);
    var unused =
        prerequisite(context, FirstPhase.of(request, deadline.leftNanos()), retryNanos)
            .start()
            .whenComplete((answer, failure) -> latestStampSeen(view, failure));
  }

  private void latestStampSeen(ClusterView view, @Nullable Throwable failure) {
    if (ownership.resume()) {
      if (failure != null) {
        identityFailed(GrpcErrors.fromStatus(failure));
      } else if (stamp(view, true)) {
        proceed();
      }
    }
  }

  @Override
  public boolean granted(WriteId granted) {
    if (!ownership.resume()) {
      return false;
    }
    write.identify(callRoute.identityOf(granted));
    proceed();
    return true;
  }

  @Override
  public long leftNanos() {
    return deadline.leftNanos();
  }

  @Override
  public void refused(CapstanException cause) {
    if (ownership.resume()) {
      identityFailed(cause);
    }
  }

  /** Handles a failure to obtain a write's request id or stamp. */
  private void identityFailed(CapstanException cause) {
    prerequisiteFailed(cause, cause.failure().retryable() || !cause.failure().definite());
  }

  /** Handles a failed prerequisite of an attempt: backs off if transient, otherwise fails. */
  private void prerequisiteFailed(CapstanException cause, boolean isTransient) {
    reason.ended(cause, rounds);
    if (isTransient) {
      backOff(0);
    } else {
      fail(cause);
    }
  }

  private void attempt(Target target, ClusterView view) {
    if (!overdue.isEmpty()) {
      skipHolders();
    }
    Call second = hedgeCall;
    String hedgedAt = second == null || second.hasEnded() ? null : second.hedgeNodeId;
    if (hedgedAt != null) {
      callRoute.skip(hedgedAt);
    }
    callRoute
        .next(view, target)
        .ifPresentOrElse(to -> send(view, target, to), () -> endRound(view));
  }

  /**
   * Skips the nodes that hold an attempt. Once per call, a node that has held one for half of the
   * deadline is asked again, in case the request or its response was lost within a live stream.
   */
  private void skipHolders() {
    for (OverdueAttempts.Attempt open : overdue.all()) {
      if (resentToHolder || !deadline.isHalfSpentSince(open.sentNanos())) {
        callRoute.skip(open.node().getId());
      }
    }
  }

  private void endRound(ClusterView view) {
    skew.roundFailed(view);
    if (callRoute.mayBeFrozen() && !write.mayHaveHappened()) {
      write.releaseIdentity(); // the id would block the window for the shard's other slices
    }
    backOff(0);
  }

  private void send(ClusterView view, Target target, Node to) {
    attempts++;
    resentToHolder |= overdue.isHeldBy(to);
    write.routedBy(view);
    sentNanos = context.ticker.nanos();
    long limit = deadline.nodeTimeoutNanos(sentNanos);
    NodeStream stream = context.nodes.stream(to.getAddress());
    OperationHeader header = context.envelope.header(view, target, request, write, limit);
    levelRaised = header.getLevel() != request.header().getLevel();
    Exchange exchange =
        new Exchange(header, write.toSend().operation(), view.replicaSetOf(target), this);
    if (hedge) {
      hedgeNodeId = to.getId();
    }
    pendingHedge =
        request.isGet()
                && !hedge
                && hedgeCall == null
                && overdue.isEmpty()
                && context.envelope.servedByAny(view, target, request)
            ? new PendingHedge(to.getId(), attempts, sentNanos + context.hedges.delayNanos())
            : null;
    int pollMillis = request.operation().getReadChanges().getWaitMillis();
    ownership.awaitResponse(exchange, sentNanos + deadline.hedgeNanos(sentNanos, pollMillis));
    stream.send(exchange);
  }

  // Attempt completion. The thread that ended the exchange runs the call.

  @Override
  public void answered(ResponseFrame.Item answer) {
    ownership.landed();
    if (answer.getOutcome().hasError()) {
      onRejection(skew.refused(CapstanException.from(answer.getOutcome().getError())));
    } else {
      succeed(answer);
    }
  }

  @Override
  public void lost(boolean sent, CapstanException cause) {
    ownership.landed();
    if (cause.failure() == Failure.UNAUTHENTICATED) {
      onRejection(cause); // the node processed nothing from the stream
      return;
    }
    callRoute.unanswered();
    if (sent) {
      write.unanswered();
    }
    reason.ended(cause, rounds);
    proceed();
  }

  /** Stops waiting for the attempt in flight, which stays open if it was sent. */
  private void detach(Exchange exchange, boolean timedOut) {
    CompletableFuture<ResponseFrame.Item> answer = new CompletableFuture<>();
    Exchange.Cancelled state = exchange.detach(answer);
    if (state == Exchange.Cancelled.TOO_LATE) {
      return;
    }
    ownership.landed();
    boolean sent = state == Exchange.Cancelled.AFTER_IT_WAS_SENT;
    if (sent) {
      setOverdue(
          overdue.with(new OverdueAttempts.Attempt(callRoute.node(), exchange, sentNanos, answer)));
      context.limit.overdue();
    }
    if (timedOut) {
      callRoute.unanswered();
      reason.ended(FinalFailures.noResponse(callRoute.node(), sent), rounds);
    }
    proceed();
  }

  /** Handles the end of an overdue attempt like that of the current one. */
  private void endedLate(OverdueAttempts.Attempt attempt) {
    setOverdue(overdue.without(attempt));
    callRoute.returnTo(attempt.node());
    OperationHeader sent = attempt.exchange().header();
    levelRaised = sent.getLevel() != request.header().getLevel();
    ResponseFrame.Item answer;
    try {
      answer = attempt.answer().join();
    } catch (CompletionException broken) {
      lost(true, GrpcErrors.fromStatus(broken));
      return;
    }
    if (sent.getSingleShard()
        && !write.isSingleShard()
        && answer.getOutcome().getError().getCode() == Failure.CROSS_SHARD.proto()) {
      proceed(); // later attempts are no longer restricted to one shard
      return;
    }
    if (attempt.hasSucceeded()) {
      write.unanswered(); // an exception while the response is handled must not report a refusal
    }
    answered(answer);
  }

  private void setOverdue(OverdueAttempts open) {
    overdue = open;
    write.setOpenAttempts(!open.isEmpty());
  }

  private void onRejection(CapstanException refusal) {
    write.refused(refusal.failure());
    RetryRules.Next next = RetryRules.after(refusal.failure(), write.mayHaveHappened());
    reason.refused(refusal, next, rounds);
    switch (recovery.apply(next, refusal)) {
      case FAIL -> {
        if (request.isWrite() && !overdue.isEmpty() && !refusal.failure().recorded()) {
          awaitOverdue(); // the refusal says nothing about the earlier attempts
        } else {
          fail(refusal);
        }
      }
      case CONTINUE -> proceed();
      case BACK_OFF -> backOff(refusal.error().getRetryAfterMillis());
      case AWAIT_VIEW -> awaitView();
    }
  }

  // Waiting.

  /** Waits for the end of an overdue attempt, without making further attempts. */
  private void awaitOverdue() {
    backoffEndsEarly = this::hasLateResult;
    park(deadline.endNanos(), () -> {});
  }

  private boolean hasLateResult() {
    return overdue.ended().isPresent() || future.isDone();
  }

  private void backOff(long atLeastMillis) {
    if (hedge) {
      end(); // only the original call backs off
      return;
    }
    BooleanSupplier newLeader = callRoute.newRoundLater();
    backoffEndsEarly = () -> hasLateResult() || (atLeastMillis == 0 && newLeader.getAsBoolean());
    long wait = backoffNanos(atLeastMillis);
    if (!overdue.isEmpty()) {
      wait = Math.max(wait, Backoff.overdueNanos(request.operation().getSerializedSize()));
    }
    context.live.backsOff(this);
    boolean refusedWrite = atLeastMillis > 0 && request.isWrite() && !write.mayHaveHappened();
    long until =
        refusedWrite ? deadline.endOfPause(wait, context.live.pauseMillis()) : deadline.endOf(wait);
    park(until, () -> {});
  }

  private long backoffNanos(long atLeastMillis) {
    if (atLeastMillis == 0 && frozenRounds < Backoff.FROZEN_ROUNDS && callRoute.mayBeFrozen()) {
      frozenRounds++;
      return Backoff.FROZEN_NANOS;
    }
    OptionalInt shard = callRoute.strongShard();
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

  /**
   * Parks the call until it is resumed or {@code untilNanos} is reached.
   *
   * @param register arranges the call to {@link CallOwnership#resume}; it runs after parking, so it
   *     may resume immediately
   */
  private void park(long untilNanos, Runnable register) {
    ownership.park(untilNanos);
    register.run();
    if (context.closed) {
      stopWaiting();
    }
  }

  // Call completion.

  private void succeed(ResponseFrame.Item answer) {
    long now = context.ticker.nanos();
    if (request.isGet() && attempts == 1) {
      context.hedges.answered(now - sentNanos);
    }
    if (future.isDone()) { // the response is discarded
      end();
      return;
    }
    callRoute.served();
    try {
      context.answered(request, answer);
    } catch (CapstanException e) {
      write.unanswered();
      fail(e);
      return;
    }
    end();
    skew.callSucceeded();
    write.releaseIdentity();
    long elapsed = now - deadline.startNanos();
    Completion completion =
        new Completion(
            answer.getOutcome(),
            levelRaised
                ? Envelope.asSessionRead(answer.getHeader().getReceipt())
                : answer.getHeader().getReceipt(),
            attempts,
            callRoute.address(),
            elapsed,
            SeenRows.areSettled(answer));
    if (!isWatch()) {
      context.limit.succeeded(elapsed, deadline.endNanos() - deadline.startNanos());
    }
    completeFuture(() -> future.complete(completion));
  }

  /** Completes the future, first freeing this call's slot so that the caller can start another. */
  private void completeFuture(BooleanSupplier completion) {
    if (!counted) {
      var unused = completion.getAsBoolean();
      return;
    }
    context.inFlight.decrementAndGet();
    if (!completion.getAsBoolean()) { // the other call of a hedged get completed first
      context.inFlight.incrementAndGet();
    }
  }

  private void giveUp() {
    for (OverdueAttempts.Attempt open : overdue.all()) {
      reason.ended(FinalFailures.noResponse(open.node(), true), rounds);
      context.limit.overdue();
    }
    if (!isWatch()) {
      context.limit.timedOut();
    }
    fail(FinalFailures.deadlineExceeded(reason.known(), deadline.totalMillis(), attempts));
  }

  private void fail(CapstanException cause) {
    end();
    if (!hedge) {
      skew.callFailed();
      Throwable failure = endWrite(cause);
      completeFuture(() -> future.completeExceptionally(failure));
    }
  }

  /** Returns the failure to report. The write's rows stay in doubt while its outcome is unknown. */
  private CapstanException endWrite(CapstanException cause) {
    if (!write.mayHaveHappened() || write.isSingleShard() || cause.failure().recorded()) {
      return write.failed(cause, callRoute::requestId);
    }
    Runnable unmark = context.envelope.markInDoubt(context.views.current(), request);
    CapstanException failure = write.failed(cause, callRoute::requestId);
    UnknownWrite.of(failure).ifPresent(unknown -> unknown.onEnd(unmark));
    return failure;
  }

  private void end() {
    ownership.end();
    overdue.cancel();
    context.ended(this);
  }

  private boolean endsBackoffEarly() {
    BooleanSupplier condition = backoffEndsEarly;
    return condition != null && condition.getAsBoolean();
  }
}
