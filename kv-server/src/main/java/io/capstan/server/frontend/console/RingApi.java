package io.capstan.server.frontend.console;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.limits.Limits;
import io.capstan.ring.KeySlices;
import io.capstan.ring.ShardLayout;
import io.capstan.runtime.Ticker;
import io.capstan.server.frontend.console.playground.Reply;
import io.capstan.server.frontend.http.WebRequest;
import io.capstan.server.frontend.rest.call.Query;
import io.capstan.server.metadata.ClusterState;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The JSON API of the console's ring. Neither route reads rows or needs a majority. Thread-safe.
 *
 * <ul>
 *   <li>{@code /api/ring}: the placement, and the state of the replicas and links
 *   <li>{@code /api/locate}: the slice and shard of a key. The parameters {@code keyspace} and
 *       {@code key} are in the header {@value #LOCATE}, because proxies log URLs.
 * </ul>
 */
public final class RingApi {
  static final String LOCATE = "Capstan-Locate";

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final Function<String, CompletionStage<GetNodeStatusResponse>> probe;
  private final Executor workers;
  private final CachedResponse<String> ring;

  /**
   * Creates the API.
   *
   * @param probe fetches the status of this node or another with {@code GetNodeStatusRequest.probe}
   */
  public RingApi(
      String self,
      Supplier<ClusterState> cluster,
      Function<String, CompletionStage<GetNodeStatusResponse>> probe,
      Executor workers,
      Ticker ticker) {
    this.self = self;
    this.cluster = cluster;
    this.probe = probe;
    this.workers = workers;
    this.ring = new CachedResponse<>(this::survey, ticker);
  }

  /** Handles a GET request, or returns empty if the path is unknown. */
  Optional<CompletionStage<Reply>> get(WebRequest request) {
    return switch (request.path()) {
      case "/api/ring" -> Optional.of(ring());
      case "/api/locate" -> Optional.of(completedFuture(locate(request.header(LOCATE))));
      default -> Optional.empty();
    };
  }

  CompletionStage<Reply> ring() {
    return ring.get().thenApply(json -> new Reply(200, json));
  }

  private CompletableFuture<String> survey() {
    ClusterState state = cluster.get();
    Map<String, GetNodeStatusResponse> statuses = new ConcurrentHashMap<>();
    CompletionStage<GetNodeStatusResponse> own = probe.apply(self);
    CompletableFuture<?>[] calls =
        state.nodes().stream()
            .map(node -> ask(node, own, statuses))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(calls)
        .thenApplyAsync(
            done -> JsonWriter.text(new RingJson(self, state, Map.copyOf(statuses))::write) + "\n",
            workers);
  }

  /** Records a member's status, but stops waiting once this node's own probe has missed it. */
  private CompletableFuture<?> ask(
      Node node,
      CompletionStage<GetNodeStatusResponse> own,
      Map<String, GetNodeStatusResponse> statuses) {
    String id = node.getId();
    CompletableFuture<?> answered =
        (id.equals(self) ? own : probe.apply(id))
            .thenAccept(status -> statuses.put(id, status))
            .exceptionally(silence -> null)
            .toCompletableFuture();
    return own.thenCompose(status ->
            status.getUnreachableList().contains(id)
                ? completedFuture(true)
                : answered.thenApply(done -> true))
        .toCompletableFuture();
  }

  Reply locate(String parameters) {
    try {
      Query query = Query.parse(parameters, List.of("keyspace", "key"));
      ClusterState state = cluster.get();
      Keyspace keyspace = state.keyspace(query.text("keyspace"), 0);
      ByteString key = query.bytes("key");
      Limits.checkKey(key.size());
      return new Reply(200, JsonWriter.text(json -> location(json, state, keyspace, key)));
    } catch (CapstanException refusal) {
      return new Reply(
          400, JsonWriter.text(json -> json.field("error", refusal.error().getMessage())));
    }
  }

  private static void location(
      JsonWriter json, ClusterState state, Keyspace keyspace, ByteString key) {
    int slice = KeySlices.ofUserKey(keyspace, key);
    json.field("slice", slice).field("hash_tags", keyspace.getHashTags());
    if (keyspace.getMode() != Mode.MODE_EVENTUAL) {
      json.field("shard", state.layout().shardOf(keyspace, slice).getId())
          .field("pinned", ShardLayout.isPinned(keyspace));
    }
  }
}
