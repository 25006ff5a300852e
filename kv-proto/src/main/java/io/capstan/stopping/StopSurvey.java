package io.capstan.stopping;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The requests behind a {@link StopVerdict}. Nothing is cached, because a node may have stopped a
 * moment ago. Thread-safe.
 *
 * @param known fetches the metadata as some node knows it
 * @param latest fetches the most recent metadata that is available
 * @param probe fetches a member's status with {@code GetNodeStatusRequest.probe}
 */
public record StopSurvey(
    Supplier<CompletionStage<GetClusterResponse>> known,
    Supplier<CompletionStage<GetClusterResponse>> latest,
    Function<String, CompletionStage<GetNodeStatusResponse>> probe,
    Timers timers) {
  /** The time for which a probed node waits for its peers. */
  public static final Duration PEER_TIMEOUT = Duration.ofMillis(1500);

  /** The time to wait for a probed node, which includes {@link #PEER_TIMEOUT}. */
  public static final Duration PROBE_TIMEOUT = Duration.ofSeconds(4);

  /** The furthest that a voter may be behind its leader. */
  static final Duration LAG_MAX = Duration.ofSeconds(1);

  /** Checks whether the nodes can stop together. Fails with INVALID_ARGUMENT for a wrong id. */
  public CompletionStage<StopVerdict> check(List<String> nodes) {
    List<String> stopping = nodes.stream().distinct().toList();
    return observe(stopping)
        .thenCompose(first -> {
          var check = new StopCheck(first, stopping);
          StopVerdict verdict = check.since(first);
          // Under load, followers always trail a little, so they get time to catch up.
          return verdict.equals(check.ignoringLag()) && !first.isOutdated()
              ? completedFuture(verdict)
              : timers
                  .delay(LAG_MAX)
                  .thenCompose(due -> observe(stopping))
                  .thenApply(second -> new StopCheck(second, stopping).since(first));
        });
  }

  /** Reads the metadata after the statuses, so that it is normally at least as recent. */
  private CompletionStage<Observation> observe(List<String> stopping) {
    return known
        .get()
        .thenCompose(cluster -> statuses(members(cluster, stopping)))
        .thenCompose(
            statuses -> latest.get().thenApply(cluster -> new Observation(cluster, statuses)));
  }

  private static List<String> members(GetClusterResponse cluster, List<String> stopping) {
    List<String> members = cluster.getNodesList().stream().map(Node::getId).toList();
    for (String node : stopping) {
      if (!members.contains(node)) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "no member has the id \"%s\"; the members are %s"
                .formatted(node, String.join(", ", members)));
      }
    }
    return members;
  }

  private CompletionStage<Map<String, GetNodeStatusResponse>> statuses(List<String> members) {
    Map<String, GetNodeStatusResponse> statuses = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        members.stream()
            .map(id -> probe.apply(id).thenAccept(status -> statuses.put(id, status)))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new);
    return timers
        .failAfter(PROBE_TIMEOUT, CompletableFuture.allOf(calls))
        .handle((done, silence) -> Map.copyOf(statuses));
  }
}
