package io.capstan.client.transport;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.HostLookup;
import io.capstan.transport.Tunnels;
import io.capstan.v1.GetClusterResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The check that a client's seeds belong to one cluster. Without it, each start of an application
 * would pick one of the clusters at random. Thread-safe.
 *
 * <p>Only the seeds that the first view does not list are asked, so seeds that are the advertised
 * addresses cost nothing. A seed that fails or does not respond in time is no objection.
 */
public final class SeedAgreement {
  private final List<String> seeds;
  private final ChannelFactory channels;
  private final Timers timers;
  private final Duration limit;

  /** Creates a check that waits up to {@code limit} for the other seeds. */
  public SeedAgreement(List<String> seeds, ChannelFactory channels, Timers timers, Duration limit) {
    this.seeds = seeds.stream().distinct().toList();
    this.channels = channels;
    this.timers = timers;
    this.limit = limit;
  }

  /** Passes on the view of one seed, or fails with WRONG_CLUSTER if another contradicts it. */
  public CompletableFuture<GetClusterResponse> confirm(String first, GetClusterResponse view) {
    return CompletableFuture.allOf(
            seeds.stream()
                .filter(seed -> !seed.equals(first) && !isListed(seed, view))
                .map(seed -> ask(seed, view).thenAccept(other -> compare(first, view, seed, other)))
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(agreed -> view);
  }

  private static boolean isListed(String seed, GetClusterResponse view) {
    return view.getNodesList().stream().anyMatch(node -> node.getAddress().equals(seed));
  }

  private CompletableFuture<GetClusterResponse> ask(String seed, GetClusterResponse fallback) {
    return timers.completeAfter(limit, fetch(seed).exceptionally(failure -> fallback), fallback);
  }

  /** Uses a channel of its own, because gRPC would keep reconnecting to a seed that is down. */
  private CompletableFuture<GetClusterResponse> fetch(String seed) {
    // gRPC logs a stack trace for an unknown host, but a custom factory may have its own names.
    CompletableFuture<?> resolved =
        Tunnels.of(channels).isPresent() ? HostLookup.of(seed) : CompletableFuture.allOf();
    return resolved
        .thenApply(found -> channels.open(seed))
        .thenCompose(channel ->
            AdminCalls.cluster(channel, limit)
                .whenComplete((view, failure) -> channel.shutdownNow()));
  }

  private static void compare(
      String first, GetClusterResponse view, String second, GetClusterResponse other) {
    if (!Responder.of(other).belongsTo(view)) {
      String id = other.getClusterId();
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          "the seeds belong to different clusters: %s to %s, and %s to %s; list only nodes of one cluster"
              .formatted(
                  first,
                  view.getClusterId(),
                  second,
                  id.equals(view.getClusterId()) ? "another one of the same name" : id));
    }
  }
}
