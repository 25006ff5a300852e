package io.capstan.server.cluster.conversion;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MemberCalls;
import io.capstan.server.metadata.MembershipView;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Both ends of {@code Peer.Convert}. A member executes a step only once it has stored the call's
 * epoch, so that not even a power failure takes it back to earlier metadata. Thread-safe.
 */
public final class MemberSteps implements MemberCalls {
  private static final Duration FETCH_TIMEOUT = Duration.ofMillis(1500);
  private static final Duration REFETCH_DELAY = Duration.ofMillis(110);

  private final ConversionContext context;
  private final MembershipView view;
  private final Function<ConversionCall, CompletionStage<ConversionReply>> steps;

  public MemberSteps(
      ConversionContext context, Function<ConversionCall, CompletionStage<ConversionReply>> steps) {
    this.context = context;
    this.view = context.view();
    this.steps = steps;
  }

  @Override
  public CompletionStage<ConversionReply> call(Node member, ConversionCall call, Duration timeout) {
    ConversionCall sent = call.toBuilder().setClusterIncarnation(view.get().incarnation()).build();
    CompletableFuture<ConversionReply> reply =
        CompletableFuture.completedFuture(sent)
            .thenCompose(it ->
                member.getId().equals(context.self())
                    ? answer(it)
                    : context.peers().call(member, it, timeout));
    return context
        .timers()
        .failAfter(view.plusRoundTrips(timeout, 5), reply)
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(named(member, failure)));
  }

  private static CapstanException named(Node member, Throwable failure) {
    CapstanException cause =
        Futures.unwrap(failure) instanceof TimeoutException
            ? CapstanException.of(Failure.DEADLINE_EXCEEDED, "it did not respond in time")
            : CapstanException.from(failure);
    String message = "node %s: %s".formatted(member.getId(), cause.error().getMessage());
    return CapstanException.from(cause.error().toBuilder().setMessage(message).build());
  }

  /** Handles a call from any member, including this one. Never blocks. */
  public CompletionStage<ConversionReply> answer(ConversionCall call) {
    ClusterState state = view.get();
    if (!state.formed()) {
      return refusal(Failure.UNAVAILABLE, "it has no cluster yet");
    }
    if (call.getClusterIncarnation() != state.incarnation()) {
      return refusal(Failure.WRONG_CLUSTER, "it belongs to another cluster");
    }
    return stored(call.getEpoch())
        .thenComposeAsync(stored -> steps.apply(call), context.executor())
        .thenApply(reply -> reply.toBuilder().setEpoch(view.get().epoch()).build());
  }

  private CompletionStage<Void> stored(long epoch) {
    CompletableFuture<ClusterState> known =
        context
            .timers()
            .failAfter(
                view.plusRoundTrips(FETCH_TIMEOUT, 2), view.reached(epoch).toCompletableFuture());
    fetchUntil(known, epoch);
    return known
        .exceptionallyCompose(
            late -> refusal(Failure.UNAVAILABLE, "it cannot fetch the metadata of epoch " + epoch))
        .thenCompose(state ->
            view.storedEpoch() >= epoch
                ? CompletableFuture.allOf()
                : refusal(Failure.UNAVAILABLE, "it cannot store the metadata; see its log"));
  }

  private void fetchUntil(CompletableFuture<?> known, long epoch) {
    if (!known.isDone()) {
      Futures.ignoreFailure(view.fetched(epoch));
      context.timers().schedule(REFETCH_DELAY, () -> fetchUntil(known, epoch));
    }
  }

  private static <T> CompletionStage<T> refusal(Failure failure, String message) {
    return CompletableFuture.failedFuture(CapstanException.of(failure, message));
  }
}
