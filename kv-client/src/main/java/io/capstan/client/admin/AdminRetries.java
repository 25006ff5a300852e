package io.capstan.client.admin;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.ClusterViews;
import io.capstan.client.routing.FreshViews;
import io.capstan.client.transport.AdminCalls;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.runtime.Ticker;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The retry loop of administrative calls, which tries one node after another. Thread-safe. */
public final class AdminRetries {
  /** Maximum number of view refreshes while waiting for a new keyspace to appear. */
  private static final int REFRESHES_MAX = 20;

  private static final Duration ATTEMPT_MIN = Duration.ofMillis(100);

  private final ClusterViews views;
  private final FreshViews freshViews;
  private final Executor delayed;
  private final Ticker ticker;
  private final Duration deadline;

  private record FailedAttempt(String address, Duration duration, CapstanException cause) {}

  public AdminRetries(
      ClusterViews views,
      FreshViews freshViews,
      Executor delayed,
      Ticker ticker,
      Duration deadline) {
    this.views = views;
    this.freshViews = freshViews;
    this.delayed = delayed;
    this.ticker = ticker;
    this.deadline = deadline;
  }

  /** Reports a timeout or unknown outcome as UNAVAILABLE, because the call is safe to repeat. */
  public static <T> CompletionStage<T> asRead(CompletionStage<T> answer) {
    return answer.exceptionallyCompose(failure -> {
      CapstanException cause = GrpcErrors.fromStatus(failure);
      return CompletableFuture.failedFuture(
          cause.failure() == Failure.DEADLINE_EXCEEDED || cause.failure() == Failure.OUTCOME_UNKNOWN
              ? CapstanException.of(Failure.UNAVAILABLE, cause.error().getMessage())
              : cause);
    });
  }

  /** Reports a timeout as OUTCOME_UNKNOWN, because the change may have been applied. */
  private static <T> CompletableFuture<T> asChange(CompletableFuture<T> answer) {
    return answer.exceptionallyCompose(failure -> {
      CapstanException cause = GrpcErrors.fromStatus(failure);
      return CompletableFuture.failedFuture(
          cause.failure() == Failure.DEADLINE_EXCEEDED
              ? CapstanException.of(Failure.OUTCOME_UNKNOWN, cause.error().getMessage())
              : cause);
    });
  }

  /** Sends a read or an idempotent change, which may be repeated after any transient failure. */
  public <T> CompletionStage<T> idempotent(
      BiFunction<String, Duration, CompletableFuture<T>> call) {
    return change((address, limit) -> asRead(call.apply(address, limit)).toCompletableFuture());
  }

  /** Sends a call that is safe to repeat to one member, once. */
  public <T> CompletionStage<T> at(String nodeId, Function<String, CompletionStage<T>> call) {
    return asRead(
        freshViews.within(deadline).thenCompose(view -> call.apply(address(view, nodeId))));
  }

  /** Returns a member's address, or throws INVALID_ARGUMENT. */
  public static String address(ClusterView view, String nodeId) {
    return view.node(nodeId)
        .map(Node::getAddress)
        .orElseThrow(() ->
            CapstanException.of(
                Failure.INVALID_ARGUMENT,
                "no member has the id \""
                    + nodeId
                    + "\"; the members are "
                    + view.nodes().stream().map(Node::getId).toList()));
  }

  /** Sends a change, which is repeated only while it has definitely not been applied. */
  public <T> CompletionStage<T> change(BiFunction<String, Duration, CompletableFuture<T>> call) {
    return change(call, (view, result) -> true);
  }

  /** Sends a change, and then waits briefly for a cluster view that shows it. */
  <T> CompletionStage<T> change(
      BiFunction<String, Duration, CompletableFuture<T>> call,
      BiPredicate<ClusterView, T> isVisible) {
    long deadlineNanos = ticker.nanos() + deadline.toNanos();
    return freshViews
        .within(deadline)
        .thenCompose(view ->
            inRounds(
                addresses(view),
                address -> asChange(call.apply(address, remaining(deadlineNanos))),
                deadlineNanos))
        .thenCompose(
            result -> awaitVisible(result, view -> isVisible.test(view, result), REFRESHES_MAX));
  }

  /** Returns the time left, but at least {@link #ATTEMPT_MIN} so a last attempt can succeed. */
  private Duration remaining(long deadlineNanos) {
    Duration left = Duration.ofNanos(deadlineNanos - ticker.nanos());
    return left.compareTo(ATTEMPT_MIN) < 0 ? ATTEMPT_MIN : left;
  }

  /** Refreshes the view until it shows a change. A failed refresh does not affect the result. */
  private <T> CompletableFuture<T> awaitVisible(
      T result, Predicate<ClusterView> isVisible, int refreshes) {
    return views
        .refresh()
        .thenCompose(view ->
            isVisible.test(view) || refreshes <= 1
                ? CompletableFuture.completedFuture(result)
                : CompletableFuture.completedFuture(result)
                    .thenComposeAsync(
                        made -> awaitVisible(made, isVisible, refreshes - 1), delayed))
        .exceptionally(failure -> result);
  }

  /** Retries in rounds, because all nodes reject changes during a metadata group election. */
  private <T> CompletableFuture<T> inRounds(
      List<String> addresses, Function<String, CompletableFuture<T>> call, long deadlineNanos) {
    return tryEach(addresses, call, deadlineNanos, null)
        .exceptionallyCompose(failure ->
            AdminCalls.mayTryElsewhere(failure) && hasTimeForARound(deadlineNanos)
                ? CompletableFuture.completedFuture(addresses)
                    .thenComposeAsync(again -> inRounds(again, call, deadlineNanos), delayed)
                : CompletableFuture.failedFuture(failure));
  }

  /** A round with little time left would time out, and turn a refusal into an unknown outcome. */
  private boolean hasTimeForARound(long deadlineNanos) {
    return deadlineNanos - ticker.nanos() > deadline.toNanos() / 10;
  }

  /**
   * Tries one round. If the deadline passes, it reports the longest attempt instead of the last,
   * whose node may be healthy and just have had too little time.
   */
  private <T> CompletableFuture<T> tryEach(
      List<String> addresses,
      Function<String, CompletableFuture<T>> call,
      long deadlineNanos,
      @Nullable FailedAttempt longestSoFar) {
    String address = addresses.get(0);
    long startNanos = ticker.nanos();
    return call.apply(address)
        .exceptionallyCompose(failure -> {
          if (!AdminCalls.mayTryElsewhere(failure)) {
            return CompletableFuture.failedFuture(failure);
          }
          long nowNanos = ticker.nanos();
          Duration duration = Duration.ofNanos(nowNanos - startNanos);
          FailedAttempt longest =
              longestSoFar == null || duration.compareTo(longestSoFar.duration()) > 0
                  ? new FailedAttempt(address, duration, GrpcErrors.fromStatus(failure))
                  : longestSoFar;
          if (addresses.size() > 1) {
            return tryEach(addresses.subList(1, addresses.size()), call, deadlineNanos, longest);
          }
          return CompletableFuture.failedFuture(
              nowNanos - deadlineNanos >= 0 ? timedOut(longest) : failure);
        });
  }

  private CapstanException timedOut(FailedAttempt longest) {
    var error = longest.cause().error();
    String message =
        "not served within %d ms: %s failed after %d ms: %s"
            .formatted(
                deadline.toMillis(),
                longest.address(),
                longest.duration().toMillis(),
                error.getMessage());
    return CapstanException.from(error.toBuilder().setMessage(message).build());
  }

  /**
   * Returns all node addresses, starting with the node that supplied the view, then the nearest.
   */
  private List<String> addresses(ClusterView view) {
    return views.locality().byDistance(view.nodes()).stream()
        .sorted(Comparator.comparing(node -> !node.getId().equals(view.answeredBy())))
        .map(Node::getAddress)
        .toList();
  }
}
