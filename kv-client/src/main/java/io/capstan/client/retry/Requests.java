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
import io.capstan.runtime.Timers;
import io.capstan.v1.OpenSession;
import io.capstan.v1.OpenSessionResult;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Shard;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** The entry point for requests, each of which runs as a {@link Call}. Thread-safe. */
public final class Requests implements AutoCloseable {
  /** The retry period for opening a session, after which waiting writes learn why it fails. */
  private static final long OPEN_SESSION_RETRY_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The longest wait for a slow node to open a session, during which no other is opened. */
  private static final long OPEN_SESSION_NANOS_MAX = TimeUnit.SECONDS.toNanos(30);

  private final CallContext context;
  private final RandomGenerator random;

  /**
   * Creates an instance. Timeouts do not fire until {@link #startSweeps} is called.
   *
   * @param token the default session's token, which responses advance
   * @param stamps the stamp generator for writes in EVENTUAL keyspaces
   * @param random the source of backoff jitter and ids
   * @param callsMax the approximate limit on calls in flight, which does not apply to retries of
   *     unknown writes
   */
  public Requests(
      Cluster cluster,
      HeldToken token,
      Stamps stamps,
      StampLag lag,
      Ticker ticker,
      Timers timeouts,
      RandomGenerator random,
      int callsMax) {
    this.random = random;
    this.context =
        new CallContext(
            cluster,
            token,
            new WriteIds(this::openSession),
            stamps,
            lag,
            new Backoff(random),
            new CallLimit(callsMax, ticker.nanos()),
            ticker,
            timeouts);
  }

  /** Returns a random number other than 0. */
  public long randomId() {
    return random.nextLong() | 1;
  }

  /** Sets the listener that runs when a write ends in any way, before its caller is notified. */
  public void onWriteEnd(Consumer<Request> listener) {
    context.onWriteEnd(listener);
  }

  /** Runs timeouts and backoffs on {@code timers}. */
  public void startSweeps(Timers timers) {
    context.live.startSweeps(timers);
    context.settler.scheduleWith(
        (task, millis) -> timers.schedule(Duration.ofMillis(millis), task));
  }

  /**
   * Starts a request. The future fails with a {@link CapstanException}, possibly wrapped in a
   * {@link CompletionException}. It fails immediately with OVERLOADED if the limit on calls in
   * flight is reached.
   */
  public CompletableFuture<Completion> submit(Request request) {
    CompletionException refusal =
        context.limit.refusal(context.inFlight(), request.isWatch() ? 0 : context.live.working());
    return refusal == null
        ? new Call(context, request).start()
        : CompletableFuture.failedFuture(refusal);
  }

  /**
   * Retries a write under its original request id, ignoring the limit on calls in flight.
   *
   * @throws IllegalStateException if the write is already being retried, has been resolved, or was
   *     forgotten
   */
  public CompletableFuture<Completion> retry(UnknownWrite write, long deadlineNanos) {
    write.beginRetry();
    return new Call(context, write, deadlineNanos).start();
  }

  /** Returns the round trip to the most distant region, or 0 without several regions. */
  public long roundTripNanos() {
    return context.locality.longestNanos();
  }

  /** Returns the cached cluster view, or null before the first one has arrived. */
  public @Nullable ClusterView cachedView() {
    return context.views.current();
  }

  /** Returns the cached cluster view, or fetches one within the deadline. */
  public CompletableFuture<ClusterView> view(long deadlineNanos) {
    ClusterView view = context.views.current();
    if (view != null) {
      return CompletableFuture.completedFuture(view);
    }
    return submit(Request.forTheView(deadlineNanos)).thenApply(found -> viewNow());
  }

  /**
   * Returns a cluster view, refreshing it once if it lacks {@code keyspace}. Falls back to the
   * cached view if the refresh fails or the deadline passes.
   */
  public CompletableFuture<ClusterView> viewWith(String keyspace, long deadlineNanos) {
    return viewWhere(view -> view.keyspace(keyspace).isPresent(), deadlineNanos);
  }

  /** Returns true if the cached view is as new as every response that has arrived. */
  public boolean isViewCurrent() {
    return context.views.isCurrent();
  }

  /** Like {@link #viewWith}, but refreshes a view that is not {@code suitable}. */
  public CompletableFuture<ClusterView> viewWhere(
      Predicate<ClusterView> suitable, long deadlineNanos) {
    long end = endAfter(deadlineNanos);
    return view(deadlineNanos)
        .thenCompose(view ->
            suitable.test(view)
                ? CompletableFuture.completedFuture(view)
                : completeAt(end, context.views.refresh().exceptionally(failure -> view), view));
  }

  /**
   * Completes once a view is available and every shard has opened the session that its first write
   * needs. Otherwise fails with the last error.
   */
  public CompletableFuture<ClusterView> ready(long deadlineNanos) {
    if (context.isClosed()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.CLIENT_CLOSED, "the client is closed"));
    }
    long end = endAfter(deadlineNanos);
    Map<Integer, String> errors = new ConcurrentHashMap<>();
    return view(deadlineNanos)
        .thenCompose(view ->
            completeAt(end, openSessions(view, end, errors), false)
                .thenApply(opened -> {
                  requireOpened(opened, deadlineNanos, errors);
                  return view;
                }));
  }

  private CompletableFuture<Boolean> openSessions(
      ClusterView view, long end, Map<Integer, String> errors) {
    return CompletableFuture.allOf(
            view.shards().stream()
                .filter(view.layout()::isServing)
                .map(shard -> session(shard.getId(), end, errors))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(opened -> true);
  }

  private <T> CompletableFuture<T> completeAt(
      long endNanos, CompletableFuture<T> future, T fallback) {
    return context.timeouts.completeAfter(Duration.ofNanos(leftUntil(endNanos)), future, fallback);
  }

  private static void requireOpened(
      boolean opened, long deadlineNanos, Map<Integer, String> errors) {
    if (!opened) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "not every shard has opened a session within %d ms: %s; see kv admin node list"
              .formatted(
                  TimeUnit.NANOSECONDS.toMillis(deadlineNanos),
                  errors.values().stream().findAny().orElse("one may have no leader")));
    }
  }

  /** Opens a shard's session. Until that succeeds, {@code errors} holds the shard's last error. */
  private CompletableFuture<Void> session(int shard, long endNanos, Map<Integer, String> errors) {
    CompletableFuture<Void> opened = new CompletableFuture<>();
    context.ids.acquire(
        shard,
        new IdWaiter() {
          @Override
          public boolean granted(WriteId id) {
            errors.remove(shard);
            opened.complete(null);
            return false; // no write needs the id
          }

          @Override
          public long leftNanos() {
            return leftUntil(endNanos);
          }

          @Override
          public void refused(CapstanException cause) {
            opened.completeExceptionally(cause);
          }
        });
    return opened.exceptionallyCompose(failure -> {
      if (viewNow().layout().find(shard) == null) {
        return CompletableFuture.allOf(); // a merge has removed the shard
      }
      CapstanException cause = GrpcErrors.fromStatus(failure);
      errors.put(shard, "shard " + shard + ": " + cause.error().getMessage());
      boolean again = cause.failure().retryable() || !cause.failure().definite();
      return again && !context.isClosed() && leftUntil(endNanos) > 1
          ? session(shard, endNanos, errors)
          : CompletableFuture.failedFuture(cause);
    });
  }

  /** Returns the ticker time {@code nanos} from now, to pass to {@link #leftUntil}. */
  public long endAfter(long nanos) {
    return context.ticker.nanos() + nanos;
  }

  /** Returns the nanoseconds left, but at least 1 so that a late request simply times out. */
  public long leftUntil(long endNanos) {
    return Math.max(1, endNanos - context.ticker.nanos());
  }

  /** Opens a session in a shard, on behalf of the writes waiting for one. */
  private CompletableFuture<OpenSessionResult> openSession(int shard, long waitNanos) {
    context.ids.retain(viewNow().layout());
    Operation open =
        Operation.newBuilder().setOpenSession(OpenSession.newBuilder().setShard(shard)).build();
    Request request =
        new Request(
            open,
            OperationHeader.getDefaultInstance(),
            view -> sessionTarget(view, shard),
            Math.max(OPEN_SESSION_RETRY_NANOS, Math.min(waitNanos, OPEN_SESSION_NANOS_MAX)));
    return Call.prerequisite(context, request, OPEN_SESSION_RETRY_NANOS)
        .start()
        .thenApply(completion -> completion.outcome().getOpenSession());
  }

  private static Target sessionTarget(ClusterView view, int id) {
    Shard shard = view.layout().find(id);
    if (shard == null) {
      throw CapstanException.of(
          Failure.EPOCH_STALE, "shard " + id + " has been merged into another one");
    }
    return view.targetOf(shard);
  }

  /** Fails all parked calls. Attempts in flight fail when their streams close. */
  @Override
  public void close() {
    context.close();
  }

  private ClusterView viewNow() {
    ClusterView view = context.views.current();
    if (view == null) {
      throw new IllegalStateException("the cluster view is missing after it was fetched");
    }
    return view;
  }

  /** Returns true for a SESSION read of rows that a transaction of unknown outcome writes. */
  public boolean needsStrong(ClusterView view, Request read) {
    return context.envelope.needsStrong(view, read);
  }
}
