package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.HeldToken;
import io.capstan.client.session.IdWaiter;
import io.capstan.client.session.Stamps;
import io.capstan.client.session.WriteId;
import io.capstan.client.session.WriteIds;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import io.capstan.v1.OpenSession;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * Where requests are handed in: each becomes a {@link Call} that ends by its deadline.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class Requests implements AutoCloseable {
  private static final long OPEN_SESSION_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final CallContext context;

  /**
   * Keeps no time until it is told on which thread.
   *
   * @param token raised by every answer
   * @param stamps of writes in EVENTUAL keyspaces
   * @param random where the jitter of back-offs comes from
   * @param callsMax calls under way at a time, about; retries of unknown writes not counted in
   */
  public Requests(
      Cluster cluster,
      HeldToken token,
      Stamps stamps,
      Ticker ticker,
      RandomGenerator random,
      int callsMax) {
    this.context =
        new CallContext(
            cluster,
            token,
            new WriteIds(this::openSession),
            stamps,
            new Backoff(random),
            new CallLimit(callsMax, ticker.nanos()),
            ticker);
  }

  /** Keeps time on a thread of the scheduler, until the scheduler ends. */
  public void keepTimeOn(ScheduledExecutorService scheduler) {
    context.live.keepTimeOn(scheduler);
  }

  /**
   * The future fails with a {@link CapstanException}, perhaps inside a {@link CompletionException}:
   * at once as OVERLOADED when about as many calls are under way as may be.
   */
  public CompletableFuture<Completion> submit(Request request) {
    CompletionException refusal =
        context.limit.refusal(
            context.underWay.get(), request.isWatch() ? 0 : context.live.working());
    return refusal == null
        ? new Call(context, request).start()
        : CompletableFuture.failedFuture(refusal);
  }

  /**
   * Sends a write again under its id, however many calls are under way.
   *
   * @throws IllegalStateException if it is being retried, was answered or was forgotten
   */
  public CompletableFuture<Completion> retry(UnknownWrite write, long deadlineNanos) {
    write.beginRetry();
    return new Call(context, write, deadlineNanos).start();
  }

  /** The view, fetched if there is none yet; ends by the deadline. */
  public CompletableFuture<ClusterView> view(long deadlineNanos) {
    ClusterView view = context.views.current();
    if (view != null) {
      return CompletableFuture.completedFuture(view);
    }
    return submit(Request.forTheView(deadlineNanos)).thenApply(found -> viewNow());
  }

  /**
   * A view that has a keyspace, if a node that can be asked knows it; ends by the deadline, or by
   * the limit of a refresh.
   */
  public CompletableFuture<ClusterView> viewWith(String keyspace, long deadlineNanos) {
    long end = endAfter(deadlineNanos);
    return view(deadlineNanos)
        .thenCompose(
            view ->
                view.keyspace(keyspace).isPresent()
                    ? CompletableFuture.completedFuture(view)
                    : context
                        .views
                        .refresh()
                        .exceptionally(failure -> view)
                        .completeOnTimeout(view, leftUntil(end), TimeUnit.NANOSECONDS));
  }

  /**
   * Ends when there is a view, and each shard has opened the session that the first write to it
   * waits for; fails with what was wrong last.
   */
  public CompletableFuture<ClusterView> ready(long deadlineNanos) {
    long end = endAfter(deadlineNanos);
    return view(deadlineNanos)
        .thenCompose(
            view ->
                CompletableFuture.allOf(
                        view.shards().stream()
                            .map(shard -> session(shard.getId(), end))
                            .toArray(CompletableFuture<?>[]::new))
                    .thenApply(opened -> true)
                    .completeOnTimeout(false, leftUntil(end), TimeUnit.NANOSECONDS)
                    .thenApply(
                        opened -> {
                          requireOpened(opened, deadlineNanos);
                          return view;
                        }));
  }

  private static void requireOpened(boolean opened, long deadlineNanos) {
    if (!opened) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "not every shard has opened a session within %d ms: one may have no leader; see kv admin node list"
              .formatted(TimeUnit.NANOSECONDS.toMillis(deadlineNanos)));
    }
  }

  private CompletableFuture<Void> session(int shard, long endNanos) {
    CompletableFuture<Void> opened = new CompletableFuture<>();
    context.ids.acquire(
        shard,
        new IdWaiter() {
          @Override
          public boolean granted(WriteId id) {
            opened.complete(null);
            return false; // nothing is written
          }

          @Override
          public void refused(CapstanException cause) {
            opened.completeExceptionally(cause);
          }
        });
    return opened.exceptionallyCompose(
        failure -> {
          CapstanException cause = GrpcErrors.fromStatus(failure);
          boolean again = cause.failure().retryable() || !cause.failure().definite();
          return again && !context.closed && leftUntil(endNanos) > 1
              ? session(shard, endNanos)
              : CompletableFuture.failedFuture(cause);
        });
  }

  /** The one end of what takes several requests, for {@link #leftUntil}. */
  public long endAfter(long nanos) {
    return context.ticker.nanos() + nanos;
  }

  /** The deadline of a request that begins now; at least 1, with which it fails soon. */
  public long leftUntil(long endNanos) {
    return Math.max(1, endNanos - context.ticker.nanos());
  }

  /** Registers a session in a shard; writes that are under way wait for it. */
  private CompletableFuture<OpenSessionResult> openSession(int shard) {
    Operation open =
        Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setShard(shard)).build();
    Request request =
        new Request(
            open,
            OperationHeader.getDefaultInstance(),
            view -> Target.shard(shard),
            OPEN_SESSION_NANOS);
    return new Call(context, request)
        .start()
        .thenApply(completion -> completion.outcome().getOpenSession());
  }

  /** Ends every call that waits; those in flight end with their streams. */
  @Override
  public void close() {
    context.closed = true;
    context.live.close();
  }

  private ClusterView viewNow() {
    ClusterView view = context.views.current();
    if (view == null) {
      throw new IllegalStateException("a view was found and is gone");
    }
    return view;
  }
}
