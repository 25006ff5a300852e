package io.capstan.sim.strong.cluster;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.node.StrongNode;
import io.capstan.server.strong.request.FreshnessHandler;
import io.capstan.server.strong.request.TermCheckHandler;
import io.capstan.sim.strong.model.Count;
import io.capstan.v1.Node;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** One process's calls to other nodes and to the metadata, over the simulated network. */
final class PeerCalls implements StrongNode.Peers {
  /** The time after which a call without a response fails, as if its connection had broken. */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final Server server;
  private final String self;
  private final StrongCluster cluster;

  PeerCalls(Server server, StrongCluster cluster) {
    this.server = server;
    this.self = server.host.id();
    this.cluster = cluster;
  }

  @Override
  public boolean isReachable(String nodeId) {
    return cluster.host(nodeId).server() != null && cluster.network.seemsReachable(self, nodeId);
  }

  @Override
  public boolean isSuspected(String nodeId) {
    return !isReachable(nodeId);
  }

  @Override
  public CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request) {
    ReplicaRequest sent = request.build();
    if ((sent.hasMutation() || sent.hasMutations()) && server.host.withholdsRows()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.UNAVAILABLE, "the stream to " + nodeId + " broke"));
    }
    return call(
            nodeId,
            Failure.UNAVAILABLE,
            peer ->
                CompletableFuture.completedFuture(sent)
                    .thenComposeAsync(peer.node::answer, peer.runtime.replies()))
        .thenApply(answer -> {
          if (answer.hasError()) {
            ResponseStream.requireExpected(answer.getError(), cluster.verdict);
            throw CapstanException.from(answer.getError());
          }
          return answer;
        });
  }

  @Override
  public CompletionStage<TermCheckResponse> termCheck(String nodeId, TermCheckRequest request) {
    return call(
        nodeId,
        Failure.UNAVAILABLE,
        peer ->
            CompletableFuture.completedFuture(
                new TermCheckHandler(peer.logs, request.getClusterId()).answer(request)));
  }

  @Override
  public CompletionStage<FreshnessResponse> freshness(String nodeId, FreshnessRequest request) {
    return call(
        nodeId,
        Failure.UNAVAILABLE,
        peer -> {
          peer.logs.group(request.getGroups(0)).ifPresent(LogReplica::countFollowerCheck);
          return new FreshnessHandler(
                  peer.node.shards()::byLineage, request.getClusterId(), peer.runtime)
              .answer(request);
        });
  }

  @Override
  public CompletionStage<ResponseFrame.Item> forward(
      String nodeId, RequestFrame.Item.Builder item, long deadlineNanos) {
    cluster.verdict.count(Count.RELAYED_REQUESTS);
    item.getHeaderBuilder()
        .setDeadlineMillis(
            (int)
                Math.max(
                    1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - cluster.events.nowNanos())));
    ClusterState state = server.view.get();
    var frame = RequestFrame.newBuilder().setFormat(1).setNumber(1).addItems(item.setId(1));
    frame
        .getContextBuilder()
        .setClusterId(state.clusterId())
        .setClusterIncarnation(state.incarnation())
        .setEpoch(state.epoch())
        .setKnowsEventualTags(true);
    CompletableFuture<ResponseFrame.Item> response = new CompletableFuture<>();
    Map<Server, Consumer<RequestFrame>> pipeline =
        new HashMap<>(); // shared with a duplicate of the frame
    return call(
        nodeId,
        Failure.OUTCOME_UNKNOWN,
        peer -> {
          pipeline
              .computeIfAbsent(
                  peer,
                  unused -> peer.openPipeline(answer -> response.complete(answer.getItems(0))))
              .accept(frame.build());
          return response;
        });
  }

  @Override
  public CompletionStage<MetadataResult> propose(MetadataCommand command) {
    return askMetadata(() -> cluster.metadata().apply(command))
        .thenApply(result -> {
          server.learn(result.getMetadata());
          if (result.hasError()) {
            throw CapstanException.from(result.getError());
          }
          return result;
        });
  }

  @Override
  public CompletionStage<ClusterState> latest() {
    return askMetadata(cluster.metadata()::state)
        .thenApply(state -> {
          server.learn(state.metadata());
          return state;
        });
  }

  @Override
  public CompletionStage<Map<String, Long>> epochs(List<Node> members) {
    return CompletableFuture.completedFuture(
        members.stream()
            .map(Node::getId)
            .filter(this::isReachable)
            .collect(Collectors.toMap(id -> id, id -> cluster.host(id).epoch())));
  }

  CompletionStage<ConversionReply> convert(Node member, ConversionCall request, Duration timeout) {
    cluster.verdict.trace(
        () -> "%s calls %s %s".formatted(self, member.getId(), StrongCluster.print(request)));
    return Timers.on(server.process)
        .failAfter(
            timeout,
            call(
                member.getId(),
                Failure.UNAVAILABLE,
                peer -> outcome(peer.conversions().answer(request))))
        .exceptionally(failure -> {
          throw CapstanException.of(Failure.UNAVAILABLE, member.getId() + " does not respond");
        })
        .thenCompose(outcome -> outcome);
  }

  /** Returns a stage that succeeds once another has ended, so that a failure can be sent too. */
  static <T> CompletionStage<CompletionStage<T>> outcome(CompletionStage<T> work) {
    return work.handle((result, failure) -> work);
  }

  CompletionStage<Long> clockOf(String nodeId) {
    return call(
        nodeId,
        Failure.UNAVAILABLE,
        peer -> CompletableFuture.completedFuture(peer.host.clock().millis()));
  }

  private <T> CompletionStage<T> askMetadata(Supplier<T> request) {
    CompletableFuture<T> result = withTimeout(Failure.OUTCOME_UNKNOWN);
    cluster.network.sendOnce(
        self, MetadataLog.ADDRESS, () -> respond(MetadataLog.ADDRESS, result, request.get()));
    return result;
  }

  /** Calls the node's current process, which may execute the request twice. */
  private <T> CompletableFuture<T> call(
      String nodeId, Failure ifLost, Function<Server, CompletionStage<T>> handler) {
    Server peer = cluster.host(nodeId).server();
    if (peer == null || !isReachable(nodeId)) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.UNAVAILABLE, nodeId + " is unreachable"));
    }
    CompletableFuture<T> result = withTimeout(ifLost);
    cluster.network.send(
        self,
        nodeId,
        () ->
            peer.process.run(() ->
                Futures.reportFailure(
                    handler
                        .apply(peer)
                        .thenAccept(response -> respond(nodeId, result, response)))));
    return result;
  }

  private <T> void respond(String from, CompletableFuture<T> result, T response) {
    cluster.network.send(from, self, () -> server.process.run(() -> result.complete(response)));
  }

  private <T> CompletableFuture<T> withTimeout(Failure failure) {
    CompletableFuture<T> result = new CompletableFuture<>();
    server.process.after(
        TIMEOUT,
        () -> {
          if (!result.isDone()) {
            result.completeExceptionally(
                CapstanException.of(failure, "the peer has stopped responding"));
          }
        });
    return result;
  }

  @Override
  public void close() {
    // The connections end with the process.
  }
}
