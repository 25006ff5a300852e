package io.capstan.server.frontend.console;

import io.capstan.runtime.Ticker;
import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The JSON API of the web console. This node reports on the whole cluster by querying all members
 * in parallel.
 *
 * <ul>
 *   <li>{@code /api/cluster}: members, shards, slices and alarms
 *   <li>{@code /api/requests}: request counts sampled over the last few minutes
 *   <li>{@code /api/keyspaces}: options and sizes, which cost more to collect
 * </ul>
 *
 * <p>Thread safety: safe for concurrent use.
 */
public final class ConsoleApi {
  @FunctionalInterface
  private interface Content {
    void write(JsonWriter json, ClusterAnswers answers);
  }

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final Function<GetNodeStatusRequest, GetNodeStatusResponse> localStatus;
  private final BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>>
      members;
  private final Executor workers;
  private final CachedResponse clusterJson;
  private final CachedResponse requestsJson;
  private final CachedResponse keyspacesJson;

  /**
   * Creates the API.
   *
   * @param self this node's id
   * @param localStatus returns this node's status
   * @param members fetches another member's status by id; must fail quickly if the member does not
   *     respond
   * @param workers the executor that builds the JSON
   */
  public ConsoleApi(
      String self,
      Supplier<ClusterState> cluster,
      Function<GetNodeStatusRequest, GetNodeStatusResponse> localStatus,
      BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>> members,
      Executor workers,
      Ticker ticker) {
    this.self = self;
    this.cluster = cluster;
    this.localStatus = localStatus;
    this.members = members;
    this.workers = workers;
    this.clusterJson =
        new CachedResponse(
            () -> answer(GetNodeStatusRequest.newBuilder(), ClusterJson::write), ticker);
    this.requestsJson =
        new CachedResponse(
            () ->
                answer(
                    GetNodeStatusRequest.newBuilder().setRecentRequests(true), RequestsJson::write),
            ticker);
    this.keyspacesJson =
        new CachedResponse(
            () -> answer(GetNodeStatusRequest.newBuilder().setSpace(true), KeyspacesJson::write),
            ticker);
  }

  /** Returns the JSON for a path, or empty if the path is unknown. */
  Optional<CompletionStage<String>> get(String path) {
    return switch (path) {
      case "/api/cluster" -> Optional.of(clusterJson.get());
      case "/api/requests" -> Optional.of(requestsJson.get());
      case "/api/keyspaces" -> Optional.of(keyspacesJson.get());
      default -> Optional.empty();
    };
  }

  private CompletableFuture<String> answer(GetNodeStatusRequest.Builder wanted, Content content) {
    ClusterState state = cluster.get();
    GetNodeStatusRequest request = wanted.build();
    List<CompletableFuture<Member>> pending =
        state.nodes().stream().map(node -> fetchStatus(node, request)).toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApplyAsync(
            done ->
                json(
                    content,
                    new ClusterAnswers(
                        state, self, pending.stream().map(CompletableFuture::join).toList())),
            workers);
  }

  private CompletableFuture<Member> fetchStatus(Node node, GetNodeStatusRequest request) {
    CompletionStage<GetNodeStatusResponse> status =
        node.getId().equals(self)
            ? CompletableFuture.supplyAsync(() -> localStatus.apply(request), workers)
            : members.apply(node.getId(), request);
    return status
        .handle(
            (answer, failure) ->
                failure == null
                    ? new Member(node, Optional.of(answer), "")
                    : new Member(node, Optional.empty(), String.valueOf(failure.getMessage())))
        .toCompletableFuture();
  }

  private static String json(Content content, ClusterAnswers answers) {
    return JsonWriter.text(json -> content.write(json, answers)) + "\n";
  }
}
