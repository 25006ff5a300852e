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
import io.capstan.v1.ResponseFrame;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One request from its first attempt to its one outcome.
 *
 * <p>Attempts come in rounds: each round asks every replica at most once, as refusals lead it, and
 * between rounds the call waits, unless another call finds a new leader meanwhile. Rounds go on
 * until the deadline, also when all who answer say that too few replicas are there: one that
 * returns by then makes the call succeed, and the deadline is what its caller finds this worth.
 * What a failed write may claim is for {@link WriteFate} to say.
 *
 * <p>A get that takes too long has a second call, at other nodes ({@link Hedges}). The first answer
 * of the two counts.
 *
 * <p>Thread safety: one thread at a time runs the call, handed on by {@link Turn}; the fields are
 * confined to it, but for those that the sweep reads.
 */
final class Call implements Exchange.Listener, IdWaiter {
  private final CallContext context;
  private final Request request;
  private final WriteFate write;
  private final Itinerary itinerary;
  private final Remedies remedies;
  private final Deadline deadline;
  private final CompletableFuture<Completion> future;

  /** Whether it is the second call for one get: it tells its caller an answer and nothing else. */
  private final boolean hedge;

  /** Whether it is one of the calls that a client may have so many of: it is no part of another. */
  private final boolean counted;

  private final Turn turn = new Turn();
  private final Reason reason = new Reason();
  private int attempts;
  private int rounds;

  /** When a second call is made. Null: never, or there was one. For the sweep too. */
  private volatile @Nullable Alone alone;

  private long sentNanos;
  private volatile boolean hedged;

  /** Whether a pause between rounds is over before its time. */
  private volatile BooleanSupplier pauseIsOver = Call::never;

  /** A call that nothing was sent of. */
  Call(CallContext context, Request request) {
    this(
        context,
        request,
        new WriteFate(request),
        Deadline.in(request.deadlineNanos(), context.ticker),
        new CompletableFuture<>(),
        false,
        true);
  }

  /** The retry of a write that may have happened. */
  Call(CallContext context, UnknownWrite held, long deadlineNanos) {
    this(
        context,
        held.request(),
        new WriteFate(held),
        Deadline.in(deadlineNanos, context.ticker),
        new CompletableFuture<>(),
        false,
        true);
  }

  /** The same get once more, for another node than the one that does not answer. */
  private Call(Call slow, Alone waiting) {
    this(
        slow.context,
        slow.request,
        new WriteFate(slow.request),
        slow.deadline,
        slow.future,
        true,
        slow.counted);
    itinerary.leaveOut(waiting.nodeId());
    attempts = waiting.attempts();
  }

  private Call(
      CallContext context,
      Request request,
      WriteFate write,
      Deadline deadline,
      CompletableFuture<Completion> future,
      boolean hedge,
      boolean counted) {
    this.context = context;
    this.request = request;
    this.write = write;
    this.itinerary = new Itinerary(context, request);
    this.remedies = new Remedies(write, itinerary);
    this.deadline = deadline;
    this.future = future;
    this.hedge = hedge;
    this.counted = counted;
  }

  /** A question of the client's own, which takes no room from the calls of the application. */
  static Call uncounted(CallContext context, Request question) {
    return new Call(
        context,
        question,
        new WriteFate(question),
        Deadline.in(question.deadlineNanos(), context.ticker),
        new CompletableFuture<>(),
        false,
        false);
  }

  /**
   * A get that waits for one node.
   *
   * @param attempts up to that one
   */
  private record Alone(String nodeId, int attempts, long untilNanos) {}

  CompletableFuture<Completion> start() {
    context.started(this, counted && !hedge);
    proceed();
    return future;
  }

  boolean hasEnded() {
    return turn.hasEnded();
  }

  boolean isWatch() {
    return request.isWatch();
  }

  /**
   * Ends what has waited too long. Called by the sweep only.
   *
   * @param mayHedge whether answers would have been heard
   */
  void tick(long nowNanos, boolean mayHedge) {
    Exchange out = turn.outTooLong(nowNanos);
    if (out != null) {
      timeOut(out);
    } else if (turn.isParkedTooLong(nowNanos) || pauseIsOver.getAsBoolean()) {
      stopWaiting();
    } else if (mayHedge) {
      hedge(nowNanos);
    }
  }

  /** Asks a second node, when the first takes too long. */
  private void hedge(long nowNanos) {
    Alone waiting = alone;
    if (waiting != null
        && nowNanos - waiting.untilNanos() >= 0
        && turn.isOut()
        && context.hedges.spend()) {
      hedged = true;
      alone = null;
      var unused = new Call(this, waiting).start();
    }
  }

  /** Ends a wait, whatever it was for. What is in flight is not concerned. */
  void stopWaiting() {
    if (turn.resume()) {
      if (write.needsIdentity()) {
        itinerary.strongShard().ifPresent(shard -> context.ids.cancel(shard, this));
      }
      proceed();
    }
  }

  // Attempts.

  /** Goes as far as it can without waiting; a bug on the way ends this call and no other. */
  private void proceed() {
    try {
      step();
    } catch (RuntimeException e) {
      fail(CapstanException.of(Failure.INTERNAL, "the client failed: " + e));
    }
  }

  private void step() {
    pauseIsOver =
        Call::never; // no other wait may end early: an id that comes late would be a second one
    ClusterView view = context.views.current();
    if (future.isDone()) { // by the other of two calls for one get
      end();
    } else if (context.closed) {
      fail(CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    } else if (deadline.isPassed()) {
      giveUp();
    } else if (view == null) {
      awaitView();
    } else if (request.needsOnlyTheView()) {
      succeed(ResponseFrame.Item.getDefaultInstance());
    } else {
      goOn(view);
    }
  }

  private void awaitView() {
    park(deadline.endNanos(), this::refreshView);
  }

  private void refreshView() {
    var unused = context.views.refresh().whenComplete((view, failure) -> viewArrived(failure));
  }

  private void viewArrived(@Nullable Throwable failure) {
    if (turn.resume()) {
      if (failure == null) {
        proceed();
      } else {
        CapstanException cause = GrpcErrors.fromStatus(failure);
        setBack(cause, cause.failure().retryable());
      }
    }
  }

  private void goOn(ClusterView view) {
    Target known;
    try {
      request.session().ifPresent(session -> session.requireOf(view.newSession()));
      known = itinerary.target(view);
    } catch (CapstanException e) {
      fail(e);
      return;
    }
    identify(known, view);
  }

  /** Gives a write what makes its attempts one write, before the first of them. */
  private void identify(Target known, ClusterView view) {
    if (!write.needsIdentity()) {
      attempt(known, view);
    } else if (known.eventual() && FirstPhase.isNeeded(view, request)) {
      park(deadline.endNanos(), () -> askForLatestStamp(view));
    } else if (known.eventual()) {
      stamp(view, false);
      attempt(known, view);
    } else {
      park(deadline.endNanos(), () -> context.ids.acquire(known.number(), this));
    }
  }

  private void stamp(ClusterView view, boolean isLater) {
    write.identify(context.envelope.stamped(view, request, context.stamps, isLater));
  }

  /** In the time of one attempt, so that there can be another. */
  private void askForLatestStamp(ClusterView view) {
    var unused =
        uncounted(context, FirstPhase.of(request, deadline.attemptNanos()))
            .start()
            .whenComplete((answer, failure) -> latestStampSeen(view, failure));
  }

  private void latestStampSeen(ClusterView view, @Nullable Throwable failure) {
    if (turn.resume()) {
      if (failure == null) {
        stamp(view, true);
        proceed();
      } else {
        refusedBefore(GrpcErrors.fromStatus(failure));
      }
    }
  }

  @Override
  public boolean granted(WriteId granted) {
    if (!turn.resume()) {
      return false;
    }
    write.identify(new Identity.Remembered(granted));
    proceed();
    return true;
  }

  @Override
  public void refused(CapstanException cause) {
    if (turn.resume()) {
      refusedBefore(cause);
    }
  }

  /** What the write needs before its first attempt was refused. */
  private void refusedBefore(CapstanException cause) {
    setBack(cause, cause.failure().retryable() || !cause.failure().definite());
  }

  /** What an attempt needs cannot be had, or not now. */
  private void setBack(CapstanException cause, boolean passing) {
    reason.ended(cause, rounds);
    if (passing) {
      backOff(0);
    } else {
      fail(cause);
    }
  }

  private void attempt(Target known, ClusterView view) {
    itinerary.next(view, known).ifPresentOrElse(to -> send(view, known, to), () -> backOff(0));
  }

  private void send(ClusterView view, Target known, Node to) {
    attempts++;
    long limit = deadline.attemptNanos();
    NodeStream stream = context.nodes.stream(to.getAddress());
    Exchange out =
        new Exchange(
            context.envelope.header(view, known, request, write.identity(), limit),
            request.operation(),
            this);
    sentNanos = context.ticker.nanos();
    alone =
        request.isGet() && !hedge && !hedged && context.envelope.servedByAny(view, known, request)
            ? new Alone(to.getId(), attempts, sentNanos + context.hedges.delayNanos())
            : null;
    turn.fly(out, sentNanos + limit);
    stream.send(out);
  }

  // Ends of attempts. Whoever ended the exchange runs the call.

  @Override
  public void answered(ResponseFrame.Item answer) {
    turn.landed();
    if (answer.getOutcome().hasError()) {
      refusedBy(CapstanException.from(answer.getOutcome().getError()));
    } else {
      succeed(answer);
    }
  }

  @Override
  public void lost(boolean sent, CapstanException cause) {
    turn.landed();
    if (cause.failure() == Failure.UNAUTHENTICATED) {
      refusedBy(cause); // the node took nothing of the stream
      return;
    }
    itinerary.unanswered();
    if (sent) {
      write.unanswered();
    }
    reason.ended(cause, rounds);
    proceed();
  }

  private void timeOut(Exchange out) {
    Exchange.Cancelled cancelled = out.cancel();
    if (cancelled != Exchange.Cancelled.TOO_LATE) {
      boolean sent = cancelled == Exchange.Cancelled.AFTER_IT_WAS_SENT;
      lost(
          sent,
          CapstanException.of(
              sent ? Failure.DEADLINE_EXCEEDED : Failure.UNAVAILABLE,
              itinerary.described() + " did not answer in time"));
    }
  }

  private void refusedBy(CapstanException refusal) {
    write.refused(refusal.failure());
    RetryRules.Next next = RetryRules.after(refusal.failure(), write.mayHaveHappened());
    reason.refused(refusal, next, rounds);
    switch (remedies.apply(next, refusal)) {
      case FAIL -> fail(refusal);
      case GO_ON -> proceed();
      case BACK_OFF -> backOff(refusal.error().getRetryAfterMillis());
      case AWAIT_VIEW -> awaitView();
    }
  }

  // Waiting.

  private void backOff(long atLeastMillis) {
    if (hedge) {
      end(); // the other call waits
      return;
    }
    BooleanSupplier newLeader = itinerary.newRoundLater();
    pauseIsOver = atLeastMillis == 0 ? newLeader : Call::never;
    long wait = context.backoff.nextNanos(rounds++, atLeastMillis);
    context.live.backsOff(this);
    boolean refusedWrite = atLeastMillis > 0 && request.isWrite() && !write.mayHaveHappened();
    long until =
        refusedWrite ? deadline.endOfPause(wait, context.live.pauseMillis()) : deadline.endOf(wait);
    park(until, () -> {});
  }

  /**
   * @param register what leads to {@link Turn#resume}; runs when it already may
   */
  private void park(long untilNanos, Runnable register) {
    turn.park(untilNanos);
    register.run();
    if (context.closed) {
      stopWaiting();
    }
  }

  // Ends.

  private void succeed(ResponseFrame.Item answer) {
    if (request.isGet() && attempts == 1) {
      context.hedges.answered(context.ticker.nanos() - sentNanos);
    }
    if (future.isDone()) { // nobody sees this answer
      end();
      return;
    }
    itinerary.served();
    try {
      context.answered(request, answer);
    } catch (CapstanException e) {
      write.unanswered();
      fail(e);
      return;
    }
    end();
    write.letGo();
    long elapsed = deadline.elapsedNanos();
    Completion completion =
        new Completion(
            answer.getOutcome(),
            answer.getHeader().getReceipt(),
            attempts,
            itinerary.address(),
            elapsed);
    if (!isWatch()) {
      context.limit.succeeded(elapsed, deadline.endNanos() - deadline.startNanos());
    }
    tell(() -> future.complete(completion));
  }

  /** Makes room for another call before the caller hears of this one's end. */
  private void tell(BooleanSupplier completion) {
    if (!counted) {
      var unused = completion.getAsBoolean();
      return;
    }
    context.underWay.decrementAndGet();
    if (!completion.getAsBoolean()) { // the other call for one get was first
      context.underWay.incrementAndGet();
    }
  }

  private void giveUp() {
    if (!isWatch()) {
      context.limit.timedOut();
    }
    fail(FinalFailures.timeIsUp(reason.known(), deadline.totalMillis(), attempts));
  }

  private void fail(CapstanException cause) {
    end();
    if (!hedge) {
      Throwable failure = write.failed(cause, itinerary::requestId);
      tell(() -> future.completeExceptionally(failure));
    }
  }

  private void end() {
    turn.end();
    context.ended(this);
  }

  private static boolean never() {
    return false;
  }
}
