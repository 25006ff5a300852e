package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.RejoinNode;
import io.capstan.peer.v1.ClockRequest;
import io.capstan.peer.v1.ClockResponse;
import io.capstan.peer.v1.ConversionCall;
import io.capstan.peer.v1.ConversionReply;
import io.capstan.peer.v1.CopyMetadataRequest;
import io.capstan.peer.v1.CopyMetadataResponse;
import io.capstan.peer.v1.CopyShardRequest;
import io.capstan.peer.v1.CopyShardResponse;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.HashOfShardRequest;
import io.capstan.peer.v1.HashOfShardResponse;
import io.capstan.peer.v1.HelloRequest;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.peer.v1.JoinRequest;
import io.capstan.peer.v1.JoinResponse;
import io.capstan.peer.v1.KnownEntriesRequest;
import io.capstan.peer.v1.KnownEntriesResponse;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.peer.v1.ProposeResponse;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaAnswers;
import io.capstan.peer.v1.ReplicaFrame;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.peer.v1.TransferRequest;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Greeter;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataFollower;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.server.metadata.RejoinTransition;
import io.capstan.server.transport.budget.ParsedSize;
import io.capstan.v1.BeginCheckpointResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The gRPC service for node-to-node calls. Thread-safe. Calls that only read memory run on the
 * event loop; metadata changes and snapshot transfers run on a worker.
 */
public final class PeerService extends PeerGrpc.PeerImplBase {
  private static final ParsedSize COMMAND_SIZE =
      new ParsedSize(MetadataCommand.getDescriptor(), 16 << 20);

  private final Greeter greeter;
  private final MembershipView view;
  private final MetadataGroup metadata;
  private final Function<TermCheckRequest, TermCheckResponse> termChecks;
  private final Function<FreshnessRequest, CompletionStage<FreshnessResponse>> freshness;
  private final Function<ReplicaRequest, CompletionStage<ReplicaAnswer>> replicas;
  private final Function<CopyShardRequest, CopyShardResponse> snapshots;
  private final Function<TransferRequest, CompletionStage<TransferResponse>> transfers;
  private final Supplier<ByteString> metadataReplica;
  private final Function<HashOfShardRequest, HashOfShardResponse> digests;
  private final Function<KnownEntriesRequest, KnownEntriesResponse> knownEntries;
  private final Function<ShareCheckpointRequest, CompletionStage<BeginCheckpointResponse>>
      checkpoints;
  private final Function<RecoveryStep, CompletionStage<SurvivorReport>> recovery;
  private final Function<ConversionCall, CompletionStage<ConversionReply>> conversions;
  private final InstantSource clock;
  private final Executor workers;
  private final Set<ReplicaAnswerStream> streams = ConcurrentHashMap.newKeySet();
  private volatile boolean stopping;

  /**
   * Creates the service.
   *
   * @param termChecks handles term checks (leadership confirmation); must not block
   * @param freshness handles freshness probes; must not block
   * @param replicas handles replica requests from other coordinators; never fails
   * @param snapshots handles shard snapshot requests; may block
   * @param transfers handles the steps of bulk transfers; must not block
   * @param metadataReplica supplies a snapshot of the local metadata replica; may block
   * @param digests handles requests for a shard's digest; must not block
   * @param knownEntries handles requests from a starting node that checks whether its disk is stale
   * @param checkpoints handles the steps of a backup that another node arranges; must not block
   * @param recovery handles the steps of a recovery; must not block
   * @param conversions handles the steps of conversions and fences; must not block
   */
  public PeerService(
      Greeter greeter,
      MembershipView view,
      MetadataGroup metadata,
      Function<TermCheckRequest, TermCheckResponse> termChecks,
      Function<FreshnessRequest, CompletionStage<FreshnessResponse>> freshness,
      Function<ReplicaRequest, CompletionStage<ReplicaAnswer>> replicas,
      Function<CopyShardRequest, CopyShardResponse> snapshots,
      Function<TransferRequest, CompletionStage<TransferResponse>> transfers,
      Supplier<ByteString> metadataReplica,
      Function<HashOfShardRequest, HashOfShardResponse> digests,
      Function<KnownEntriesRequest, KnownEntriesResponse> knownEntries,
      Function<ShareCheckpointRequest, CompletionStage<BeginCheckpointResponse>> checkpoints,
      Function<RecoveryStep, CompletionStage<SurvivorReport>> recovery,
      Function<ConversionCall, CompletionStage<ConversionReply>> conversions,
      InstantSource clock,
      Executor workers) {
    this.greeter = greeter;
    this.view = view;
    this.metadata = metadata;
    this.termChecks = termChecks;
    this.freshness = freshness;
    this.replicas = replicas;
    this.snapshots = snapshots;
    this.transfers = transfers;
    this.metadataReplica = metadataReplica;
    this.digests = digests;
    this.knownEntries = knownEntries;
    this.checkpoints = checkpoints;
    this.recovery = recovery;
    this.conversions = conversions;
    this.clock = clock;
    this.workers = workers;
  }

  @Override
  public void hello(HelloRequest request, StreamObserver<HelloResponse> answer) {
    Responses.send(
        () -> {
          checkNotFenced(ClusterState.peerId(request.getNode()));
          return CompletableFuture.completedFuture(greeter.answer(request));
        },
        answer);
  }

  @Override
  public void termCheck(TermCheckRequest request, StreamObserver<TermCheckResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return CompletableFuture.completedFuture(termChecks.apply(request));
        },
        answer);
  }

  @Override
  public void freshness(FreshnessRequest request, StreamObserver<FreshnessResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return freshness.apply(request);
        },
        answer);
  }

  @Override
  public void clock(ClockRequest request, StreamObserver<ClockResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          checkNotFenced(request.getPeerId());
          return CompletableFuture.completedFuture(
              ClockResponse.newBuilder().setMillis(clock.millis()).build());
        },
        answer);
  }

  @Override
  public void copyShard(CopyShardRequest request, StreamObserver<CopyShardResponse> answer) {
    workers.execute(() ->
        Responses.send(
            () -> {
              checkCluster(request.getClusterId());
              return CompletableFuture.completedFuture(snapshots.apply(request));
            },
            answer));
  }

  @Override
  public void transfer(TransferRequest request, StreamObserver<TransferResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return transfers.apply(request);
        },
        answer);
  }

  @Override
  public void copyMetadata(
      CopyMetadataRequest request, StreamObserver<CopyMetadataResponse> answer) {
    workers.execute(() ->
        Responses.send(
            () -> {
              checkCluster(request.getClusterId());
              return CompletableFuture.completedFuture(
                  CopyMetadataResponse.newBuilder().setRecord(metadataReplica.get()).build());
            },
            answer));
  }

  @Override
  public void hashOfShard(HashOfShardRequest request, StreamObserver<HashOfShardResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return CompletableFuture.completedFuture(digests.apply(request));
        },
        answer);
  }

  @Override
  public void knownEntries(
      KnownEntriesRequest request, StreamObserver<KnownEntriesResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return CompletableFuture.completedFuture(knownEntries.apply(request));
        },
        answer);
  }

  @Override
  public void shareCheckpoint(
      ShareCheckpointRequest request, StreamObserver<BeginCheckpointResponse> answer) {
    Responses.send(
        () -> {
          checkCluster(request.getClusterId());
          return checkpoints.apply(request);
        },
        answer);
  }

  @Override
  public void recover(RecoveryStep step, StreamObserver<SurvivorReport> answer) {
    Responses.send(
        () -> {
          checkCluster(step.getClusterId());
          return recovery.apply(step);
        },
        answer);
  }

  @Override
  public void convert(ConversionCall call, StreamObserver<ConversionReply> answer) {
    Responses.send(() -> conversions.apply(call), answer);
  }

  @Override
  public void join(JoinRequest request, StreamObserver<JoinResponse> answer) {
    workers.execute(() ->
        Responses.send(
            () -> {
              checkCluster(request.getClusterId());
              Proposals.checkNode(request.getNode());
              return metadata
                  .propose(joinCommand(request))
                  .thenApply(done ->
                      JoinResponse.newBuilder()
                          .addAllMembers(done.getMetadata().getNodesList())
                          .build());
            },
            answer));
  }

  private MetadataCommand joinCommand(JoinRequest request) {
    ClusterState state = view.get();
    if (!state.formed() && (request.hasRejoin() || !request.getRegion().isEmpty())) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this node has no cluster yet");
    }
    if (!request.hasRejoin()) {
      Proposals.checkRegion(request.getRegion());
      var node =
          request.getNode().toBuilder()
              .setRegion(state.supports(Feature.REGIONS) ? request.getRegion() : "");
      return MetadataCommand.newBuilder().setAddNode(node).build();
    }
    RejoinNode rejoin =
        RejoinNode.newBuilder().setNode(request.getNode()).setOptedIn(request.getRejoin()).build();
    RejoinTransition.check(view.get(), rejoin); // fails fast, even without a metadata leader
    view.get().require(Feature.REJOIN);
    return MetadataCommand.newBuilder().setRejoinNode(rejoin).build();
  }

  @Override
  public void propose(ProposeRequest request, StreamObserver<ProposeResponse> answer) {
    workers.execute(() ->
        Responses.send(
            () -> {
              checkCluster(request.getClusterId());
              return proposed(request)
                  .thenApply(
                      done -> ProposeResponse.newBuilder().setResult(done.toByteString()).build());
            },
            answer));
  }

  @Override
  public StreamObserver<ReplicaFrame> replicate(StreamObserver<ReplicaAnswers> answers) {
    ReplicaAnswerStream stream =
        new ReplicaAnswerStream(
            greeter.clusterId(),
            view::isFenced,
            replicas,
            workers,
            (ServerCallStreamObserver<ReplicaAnswers>) answers,
            streams::remove);
    streams.add(stream);
    if (stopping) {
      stream.end();
    }
    return stream;
  }

  /** Closes all inbound replication streams at shutdown. Peers fall back to hinted handoff. */
  public void endStreams() {
    stopping = true;
    streams.forEach(ReplicaAnswerStream::end);
  }

  private CompletionStage<MetadataResult> proposed(ProposeRequest request) {
    if (request.getCommand().isEmpty()) {
      return CompletableFuture.completedFuture(MetadataFollower.response(view.get(), request));
    }
    checkNotFenced(request.getPeerId());
    MetadataCommand command = command(request);
    Proposals.check(command);
    return metadata.proposeHere(command);
  }

  private static MetadataCommand command(ProposeRequest request) {
    try {
      var unused = COMMAND_SIZE.of(request.getCommand().newCodedInput());
      return MetadataCommand.parseFrom(request.getCommand());
    } catch (IOException e) {
      throw CapstanException.of(Failure.MALFORMED_FRAME, "cannot parse the proposed command");
    }
  }

  private void checkNotFenced(String peerId) {
    if (view.isFenced(peerId)) {
      throw RecoveryTransition.declaredLost(peerId);
    }
  }

  private void checkCluster(String clusterId) {
    String own = greeter.clusterId();
    if (!clusterId.equals(own)) {
      throw CapstanException.of(
          Failure.WRONG_CLUSTER,
          "the call is for cluster %s, this node belongs to %s".formatted(clusterId, own));
    }
  }
}
