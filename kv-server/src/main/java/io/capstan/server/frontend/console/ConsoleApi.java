package io.capstan.server.frontend.console;

import io.capstan.diagnosis.Observations;
import io.capstan.runtime.Ticker;
import io.capstan.server.frontend.console.ClusterAnswers.Member;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Node;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The console's routes that need no authentication, and so contain no keys or user names. This node
 * reports on the whole cluster by querying all members in parallel.
 *
 * <ul>
 *   <li>{@code /api/cluster}: members, shards, slices and alarms
 *   <li>{@code /api/overview}: problems with remedies, events, and samples of resources
 *   <li>{@code /api/requests}: request counts sampled over the last few minutes
 *   <li>{@code /api/keyspaces}: options, sizes, indexes and latencies, which cost more to collect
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
  private final BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>>
      members;
  private final Executor workers;
  private final InstantSource clock;
  private final CachedResponse<ClusterAnswers> answers;
  private final Map<String, CachedResponse<String>> routes;

  /**
   * Creates the API.
   *
   * @param self this node's id
   * @param members fetches the status of this node or another; must fail quickly if the member does
   *     not respond
   * @param workers the executor that builds the JSON
   */
  public ConsoleApi(
      String self,
      Supplier<ClusterState> cluster,
      BiFunction<String, GetNodeStatusRequest, CompletionStage<GetNodeStatusResponse>> members,
      Executor workers,
      Ticker ticker,
      InstantSource clock) {
    this.self = self;
    this.cluster = cluster;
    this.clock = clock;
    this.members = members;
    this.workers = workers;
    var resources = GetNodeStatusRequest.newBuilder().setResources(true).build();
    var requests = GetNodeStatusRequest.newBuilder().setRecentRequests(true).build();
    var keyspaces =
        GetNodeStatusRequest.newBuilder()
            .setSpace(true)
            .setLatencies(true)
            .setIndexesOf("")
            .build();
    this.answers = new CachedResponse<>(() -> ask(resources), ticker);
    this.routes =
        Map.of(
            "/api/cluster", cached(answers::get, ClusterJson::write, ticker),
            "/api/overview", cached(() -> ask(Observations.REQUEST), OverviewJson::write, ticker),
            "/api/requests", cached(() -> ask(requests), RequestsJson::write, ticker),
            "/api/keyspaces", cached(() -> ask(keyspaces), KeyspacesJson::write, ticker));
  }

  /** Returns the JSON for a path, or empty if the path is unknown. */
  Optional<CompletionStage<String>> get(String path) {
    return Optional.ofNullable(routes.get(path)).map(CachedResponse::get);
  }

  /** Returns the members' recent statuses. */
  CompletableFuture<ClusterAnswers> answers() {
    return answers.get();
  }

  /** Fetches the status of this node or another. */
  CompletionStage<GetNodeStatusResponse> status(String node, GetNodeStatusRequest request) {
    return members.apply(node, request);
  }

  private CachedResponse<String> cached(
      Supplier<CompletableFuture<ClusterAnswers>> source, Content content, Ticker ticker) {
    return new CachedResponse<>(
        () -> source.get().thenApplyAsync(all -> json(content, all), workers), ticker);
  }

  private CompletableFuture<ClusterAnswers> ask(GetNodeStatusRequest request) {
    ClusterState state = cluster.get();
    List<CompletableFuture<Member>> pending =
        state.nodes().stream().map(node -> fetchStatus(node, request)).toList();
    return CompletableFuture.allOf(pending.toArray(CompletableFuture[]::new))
        .thenApply(done ->
            new ClusterAnswers(
                state,
                self,
                pending.stream().map(CompletableFuture::join).toList(),
                clock.millis()));
  }

  private CompletableFuture<Member> fetchStatus(Node node, GetNodeStatusRequest request) {
    return status(node.getId(), request)
        .handle((answer, failure) ->
            failure == null
                ? new Member(node, Optional.of(answer), "")
                : new Member(node, Optional.empty(), String.valueOf(failure.getMessage())))
        .toCompletableFuture();
  }

  private static String json(Content content, ClusterAnswers answers) {
    return JsonWriter.text(json -> content.write(json, answers)) + "\n";
  }
}
