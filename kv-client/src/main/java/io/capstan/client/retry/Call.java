package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.transport.AttemptHeader;
import io.capstan.client.transport.Exchange;
import io.capstan.client.transport.NodeStream;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Futures;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.ResponseFrame;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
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
 * <p>A slow get is hedged much sooner, by a second call to other nodes ({@link HedgedGet}), and the
 * first response wins.
 *
 * <p>{@link IdentityAssignment} prepares a write, {@link RetryState} evaluates failed attempts, and
 * {@link CallResult} delivers the outcome.
 *
 * <p>Thread safety: one thread at a time runs the call, with handoff through {@link CallOwnership}.
 * Fields are confined to that thread, except those that the sweep reads.
 */
final class Call implements Exchange.Listener {
  private final CallContext context;
  private final Request request;
  private final WriteState write;
  private final CallRoute callRoute;
  private final SkewRecovery skew;
  private final Deadline deadline;
  private final CompletableFuture<Completion> future;
  private final CallResult result;

  /** Whether this call is the hedge of a get, which reports success but never failure. */
  private final boolean hedge;

  /** The state that a get shares with its hedge. Null for other requests. */
  private final @Nullable HedgedGet get;

  private final CallOwnership ownership = new CallOwnership();
  private int attempts;
  private boolean levelRaised;
  private boolean resentToHolder;
  private boolean viewRechecked;

  private long sentNanos;

  // Created on first use, because most calls need at most one of them.
  private @Nullable IdentityAssignment assignment;
  private @Nullable RetryState retries;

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
        null,
        true);
  }

  /** Creates a call that retries a write of unknown outcome. */
  Call(CallContext context, UnknownWrite held, long deadlineNanos) {
    this(
        context,
        held.request(),
        new WriteState(held),
        Deadline.in(deadlineNanos, context.ticker),
        null,
        true);
  }

  /** Creates the hedge of a slow get, which skips the node that has not responded. */
  private Call(Call slow, HedgedGet.Pending waiting) {
    this(
        slow.context,
        slow.request,
        new WriteState(slow.request),
        slow.deadline,
        slow,
        slow.result.counted());
    callRoute.exclude(waiting.nodeId());
    attempts = waiting.attempts();
  }

  private Call(
      CallContext context,
      Request request,
      WriteState write,
      Deadline deadline,
      @Nullable Call original,
      boolean counted) {
    this.context = context;
    this.request = request;
    this.write = write;
    this.callRoute = new CallRoute(context, request, write);
    this.skew = new SkewRecovery(context.stamps, context.envelope, request, write);
    this.deadline = deadline;
    this.future = original == null ? new CompletableFuture<>() : original.future;
    this.result = new CallResult(context, request, write, callRoute, deadline, future, counted);
    this.hedge = original != null;
    this.get = original != null ? original.get : request.isGet() ? new HedgedGet() : null;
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
        null,
        false);
  }

  CompletableFuture<Completion> start() {
    context.started(this, result.counted() && !hedge);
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
    } else if (mayHedge && get != null && !hedge) {
      hedgeIfDue(get, nowNanos);
    }
  }

  /** Sends the get to a second node if the first is too slow and the hedging budget allows it. */
  private void hedgeIfDue(HedgedGet get, long nowNanos) {
    HedgedGet.Pending due = get.dueAt(nowNanos);
    if (due != null && ownership.isInFlight() && context.hedges.spend()) {
      get.start(new Call(this, due));
    }
  }

  /** Resumes the call if it is parked for any reason. Has no effect on an attempt in flight. */
  void stopWaiting() {
    if (ownership.resume()) {
      if (write.needsIdentity()) {
        assignment().cancel();
      }
      proceed();
    }
  }

  // Attempts.

  /** Advances the call until it must wait. An unexpected exception fails only this call. */
  void proceed() {
    try {
      step();
    } catch (RuntimeException e) {
      failUnexpectedly(e);
    }
  }

  private void failUnexpectedly(RuntimeException e) {
    fail(CapstanException.of(Failure.INTERNAL, "the client failed: " + e));
  }

  private void step() {
    if (backoffEndsEarly != null) { // a volatile write costs far more than a read
      backoffEndsEarly = null; // ending another wait early could grant the write a second id
    }
    ClusterView view = context.views.current();
    if (view == null) {
      retries().awaitsFirstView();
    } else if (retries != null) {
      retries.hasView();
    }
    Optional<OverdueAttempts.Attempt> late = overdue.ended();
    if (future.isDone()) { // completed by the other call of a hedged get
      end();
    } else if (late.isPresent()) {
      endedLate(late.get());
    } else if (context.isClosed()) {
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
    park(deadline.endNanos(), () -> resumeAfter(context.views.refresh(), this::viewArrived));
  }

  private void viewArrived(@Nullable Throwable failure) {
    if (failure == null) {
      proceed();
    } else {
      CapstanException cause = GrpcErrors.fromStatus(failure);
      prerequisiteFailed(cause, cause.failure().retryable());
    }
  }

  /** Fails the call, but only after one refresh, because the view that refuses it may be stale. */
  private void refuse(CapstanException refusal) {
    if (viewRechecked) {
      fail(refusal);
    } else {
      viewRechecked = true;
      retries().failed(refusal);
      awaitView();
    }
  }

  private void route(ClusterView view) {
    CapstanException refusal = callRoute.regionalRefusal(view);
    if (refusal != null) {
      refuse(refusal);
      return;
    }
    if (write.isInDoubtBeforeConversion(view) && resolveAfterConversion(view)) {
      return;
    }
    Target target;
    try {
      request.session().ifPresent(session -> session.requireOf(view.newSession()));
      target = callRoute.target(view);
    } catch (CapstanException e) {
      fail(e);
      return;
    }
    if (!write.needsIdentity() || assignment().assign(target, view)) {
      attempt(target, view);
    }
  }

  /** Returns false if the write can be sent to its converted keyspace as it is. */
  private boolean resolveAfterConversion(ClusterView view) {
    if (write.identity() instanceof Identity.Remembered sent) {
      var unused = callRoute.target(view); // the report of an unknown outcome needs it
      Request lookup = ConvertedWrite.lookup(request, sent, deadline.leftNanos());
      park(deadline.endNanos(), () -> resumeWith(uncounted(context, lookup).start()));
    } else if (view.isEventual(request.header().getKeyspace())) {
      return false;
    } else if (overdue.isEmpty()) {
      fail(ConvertedWrite.stampIsGone(request));
    } else {
      awaitOverdue();
    }
    return true;
  }

  private void resumeWith(CompletableFuture<Completion> lookup) {
    resumeAfter(
        lookup,
        failure -> {
          if (failure != null) {
            CapstanException cause = GrpcErrors.fromStatus(failure);
            prerequisiteFailed(cause, cause.failure().mayPass());
          } else {
            lookedUp(lookup.join().outcome().getFindOutcome().getOutcome());
          }
        });
  }

  /** Continues with the write's final outcome, which no open attempt can change. */
  private void lookedUp(Outcome outcome) {
    if (!outcome.hasError()) {
      succeed(ResponseFrame.Item.newBuilder().setOutcome(outcome).build());
    } else if (ConvertedWrite.wasNotApplied(outcome) && write.restartAfterFence()) {
      overdue.cancel();
      setOverdue(OverdueAttempts.NONE);
      callRoute.resetTarget();
      callRoute.newRound();
      proceed();
    } else {
      fail(CapstanException.from(outcome.getError()));
    }
  }

  private IdentityAssignment assignment() {
    if (assignment == null) {
      assignment = new IdentityAssignment(this, context, request, write, callRoute, deadline);
    }
    return assignment;
  }

  private RetryState retries() {
    if (retries == null) {
      retries = new RetryState(context, request, write, callRoute, deadline);
    }
    return retries;
  }

  /** Handles a failed prerequisite of an attempt: backs off if transient, otherwise fails. */
  void prerequisiteFailed(CapstanException cause, boolean isTransient) {
    retries().failed(cause);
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
    if (get != null && !hedge) {
      get.skipHedgedNode(callRoute);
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
    AttemptHeader header =
        context.envelope.header(view, target, request, write, limit, callRoute.isFollowerRead());
    levelRaised = header.shared().getLevel() != request.header().getLevel();
    Exchange exchange =
        new Exchange(header, write.toSend().operation(), view.replicaSetOf(target), this);
    if (get != null) {
      trackGet(get, view, target, to);
    }
    int pollMillis = request.operation().getReadChanges().getWaitMillis();
    long wait = deadline.hedgeNanos(sentNanos, pollMillis, callRoute.travelNanos());
    ownership.awaitResponse(exchange, sentNanos + wait);
    stream.send(exchange);
  }

  private void trackGet(HedgedGet get, ClusterView view, Target target, Node to) {
    if (hedge) {
      get.hedgeSent(to);
    } else if (overdue.isEmpty() && context.envelope.servedByAny(view, target, request)) {
      long delay = context.hedges.delayNanos() + callRoute.travelNanos();
      get.originalSent(new HedgedGet.Pending(to.getId(), attempts, sentNanos + delay));
    } else {
      get.originalSent(null);
    }
  }

  // Attempt completion. The thread that ended the exchange runs the call.

  @Override
  public void answered(ResponseFrame.Item answer) {
    ownership.exchangeEnded();
    if (answer.getOutcome().hasError()) {
      onRejection(skew.refused(CapstanException.from(answer.getOutcome().getError())));
    } else {
      succeed(answer);
    }
  }

  @Override
  public void lost(boolean sent, CapstanException cause) {
    ownership.exchangeEnded();
    if (cause.failure() == Failure.UNAUTHENTICATED) {
      onRejection(cause); // the node processed nothing from the stream
      return;
    }
    callRoute.unanswered();
    if (sent) {
      write.unanswered();
    }
    retries().failed(cause);
    proceed();
  }

  /** Stops waiting for the attempt in flight, which stays open if it was sent. */
  private void detach(Exchange exchange, boolean timedOut) {
    CompletableFuture<ResponseFrame.Item> answer = new CompletableFuture<>();
    Exchange.Cancelled state = exchange.detach(answer);
    if (state == Exchange.Cancelled.TOO_LATE) {
      return;
    }
    ownership.exchangeEnded();
    boolean sent = state == Exchange.Cancelled.AFTER_IT_WAS_SENT;
    if (sent) {
      setOverdue(
          overdue.with(new OverdueAttempts.Attempt(callRoute.node(), exchange, sentNanos, answer)));
      context.limit.overdue();
    }
    if (timedOut) {
      callRoute.unanswered();
      retries().failed(FinalFailures.noResponse(callRoute.node(), sent));
    }
    proceed();
  }

  /** Handles the end of an overdue attempt like that of the current one. */
  private void endedLate(OverdueAttempts.Attempt attempt) {
    setOverdue(overdue.without(attempt));
    callRoute.returnTo(attempt.node());
    OperationHeader sent = attempt.exchange().header().shared();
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
    switch (retries().rejected(refusal)) {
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
    context.live.backsOff(this);
    park(retries().startBackoff(atLeastMillis, !overdue.isEmpty()), () -> {});
  }

  /** Takes ownership of the call, or returns false if it is not parked. */
  boolean tryResume() {
    return ownership.resume();
  }

  /** Passes the stage's failure, or null, to {@code next}, unless the call is no longer parked. */
  void resumeAfter(CompletableFuture<?> stage, Consumer<@Nullable Throwable> next) {
    Futures.onCompletion(
        stage,
        (value, failure) -> {
          if (ownership.resume()) {
            try {
              next.accept(failure);
            } catch (RuntimeException e) {
              failUnexpectedly(e);
            }
          }
        });
  }

  /**
   * Parks the call until it is resumed or {@code untilNanos} is reached.
   *
   * @param register arranges the call to {@link CallOwnership#resume}; it runs after parking, so it
   *     may resume immediately
   */
  void park(long untilNanos, Runnable register) {
    ownership.park(untilNanos);
    register.run();
    if (context.isClosed()) {
      stopWaiting();
    }
  }

  // Call completion.

  private void succeed(ResponseFrame.Item answer) {
    long now = context.ticker.nanos();
    if (request.isGet() && attempts == 1) {
      context.hedges.answered(Math.max(1, now - sentNanos - callRoute.travelNanos()));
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
    result.succeed(answer, attempts, levelRaised, now);
  }

  private void giveUp() {
    for (OverdueAttempts.Attempt open : overdue.all()) {
      retries().failed(FinalFailures.noResponse(open.node(), true));
      context.limit.overdue();
    }
    if (!isWatch()) {
      context.limit.timedOut();
    }
    fail(FinalFailures.deadlineExceeded(retries().cause(), deadline.totalMillis(), attempts));
  }

  private void fail(CapstanException cause) {
    end();
    if (!hedge) {
      skew.callFailed();
      result.fail(cause);
    }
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
