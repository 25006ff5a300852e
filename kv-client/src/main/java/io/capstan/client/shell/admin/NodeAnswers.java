package io.capstan.client.shell.admin;

import io.capstan.client.CapstanClient;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.shell.Terminal;
import io.capstan.client.shell.output.Bytes;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Timers;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** The responses and failures of a request sent to every node, keyed by node ID. */
public record NodeAnswers<T>(
    ClusterView view, Map<String, T> responses, Map<String, Throwable> unresponsive) {
  private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(2);

  /** Fetches the status of all nodes, with a short timeout because it is only informational. */
  public static CompletionStage<NodeAnswers<GetNodeStatusResponse>> statuses(CapstanClient client) {
    return ask(
        client,
        node ->
            Timers.system()
                .completeAfter(
                    STATUS_TIMEOUT,
                    client.admin().nodeStatus(node).thenApply(Optional::of).toCompletableFuture(),
                    Optional.empty())
                .thenApply(status -> status.orElseThrow(NodeAnswers::timedOut)));
  }

  private static CapstanException timedOut() {
    return CapstanException.of(
        Failure.UNAVAILABLE, "no response within %d s".formatted(STATUS_TIMEOUT.toSeconds()));
  }

  /** Sends the request to all nodes in parallel. */
  public static <T> CompletionStage<NodeAnswers<T>> ask(
      CapstanClient client, Function<String, CompletionStage<T>> request) {
    return ask(client, List.of(), request);
  }

  /**
   * Sends the request to the given nodes, or to all if none is given. Fails with INVALID_ARGUMENT,
   * before sending anything, if one is not a member.
   */
  public static <T> CompletionStage<NodeAnswers<T>> ask(
      CapstanClient client, List<String> nodes, Function<String, CompletionStage<T>> request) {
    return client.cluster().thenCompose(view -> ask(view, nodes, request));
  }

  private static <T> CompletionStage<NodeAnswers<T>> ask(
      ClusterView view, List<String> nodes, Function<String, CompletionStage<T>> request) {
    List<String> members = view.nodes().stream().map(Node::getId).toList();
    for (String id : nodes) {
      if (!members.contains(id)) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT,
            "no member has the id \"%s\"; the members are %s".formatted(id, members));
      }
    }
    Map<String, T> responses = new ConcurrentHashMap<>();
    Map<String, Throwable> failures = new ConcurrentHashMap<>();
    CompletableFuture<?>[] calls =
        members.stream()
            .filter(id -> nodes.isEmpty() || nodes.contains(id))
            .map(id ->
                request
                    .apply(id)
                    .handle((answer, failure) ->
                        failure == null ? responses.put(id, answer) : failures.put(id, failure))
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls)
        .thenApply(
            done -> new NodeAnswers<>(view, new TreeMap<>(responses), new TreeMap<>(failures)));
  }

  /**
   * Prints a warning for each node that did not respond.
   *
   * @throws CapstanException if no node responded
   */
  public void reportUnresponsive(Terminal terminal) {
    if (responses.isEmpty()) {
      throw CapstanException.from(unresponsive.values().iterator().next());
    }
    warnOfUnresponsive(terminal);
  }

  public void warnOfUnresponsive(Terminal terminal) {
    unresponsive.forEach((node, failure) ->
        terminal.warn(
            "statistics from %s are missing: %s"
                .formatted(
                    node,
                    Bytes.visible(String.valueOf(CapstanException.from(failure).getMessage())))));
  }
}
