package io.capstan.server.cluster.recovery.online;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.peer.v1.PeerGrpc;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.node.Seams;
import io.capstan.server.node.Substitutes;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestNode;
import io.capstan.server.transport.FormatRanges;
import io.capstan.server.transport.Greeting;
import io.capstan.server.transport.GrpcPeerClient;
import io.capstan.transport.PlaintextChannels;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.Get;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResult;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Level;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardStatus;
import io.capstan.v1.SliceRange;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResponse;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Nodes in this process that a test can lose, and whose resolves and migration steps it can block.
 */
final class LossyCluster implements Substitutes, AutoCloseable {
  volatile Predicate<Command> blocked = command -> false;
  final AtomicInteger refusals = new AtomicInteger();
  final NavigableSet<String> running = new TreeSet<>();

  private final Map<String, TestNode> nodes = new TreeMap<>();
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
  private final PlaintextChannels outside = new PlaintextChannels(1);
  private final Map<String, String> regions = new TreeMap<>();
  private final List<String> flags;
  private int keys;

  LossyCluster(Path directory, int size, String... more) throws IOException {
    this(directory, Collections.nCopies(size, ""), more);
  }

  LossyCluster(Path directory, List<String> regionOfEach, String... more) throws IOException {
    for (int i = 1; i <= regionOfEach.size(); i++) {
      regions.put("n" + i, regionOfEach.get(i - 1));
      nodes.put("n" + i, new TestNode(directory.resolve("n" + i)));
    }
    flags = new ArrayList<>(List.of(more));
    flags.addAll(
        List.of(
            "--timeout-drain=0",
            "--raft-first-election-timeout-min=300ms",
            "--raft-first-election-timeout-max=600ms",
            nodes.keySet().stream()
                .map(id -> id + "=" + node(id).address)
                .collect(Collectors.joining(",", "--initial-nodes=", ""))));
    for (String id : nodes.keySet()) {
      start(id);
    }
    nodes.values().forEach(TestNode::awaitReady);
  }

  TestNode node(String id) {
    return Objects.requireNonNull(nodes.get(id));
  }

  void start(String id, String... more) throws IOException {
    node(id)
        .launch(
            Seams.system().with(this),
            Stream.of(
                    flags, List.of(more), List.of("--node-id=" + id, "--region=" + regions.get(id)))
                .flatMap(List::stream)
                .toArray(String[]::new));
    running.add(id);
  }

  void stop(String id) {
    running.remove(id);
    channels.remove(id);
    node(id).close();
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    ShardLog log =
        new ForwardingShardLog(own.log()) {
          @Override
          public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
            return blocked.test(command) ? refuse() : super.write(command, deadlineNanos);
          }
        };
    return new ShardReplica(own.shard(), log, own.rows());
  }

  private <T> CompletionStage<T> refuse() {
    refusals.incrementAndGet();
    return CompletableFuture.failedFuture(
        CapstanException.of(Failure.DISK_FULL, "blocked by the test"));
  }

  ManagedChannel channel(String id) {
    return channels.computeIfAbsent(id, unused -> node(id).channel());
  }

  AdminGrpc.AdminBlockingStub admin(String id) {
    return AdminGrpc.newBlockingStub(channel(id)).withDeadlineAfter(Await.LONGEST.multipliedBy(2));
  }

  KeyValueGrpc.KeyValueBlockingStub data() {
    return KeyValueGrpc.newBlockingStub(channel(running.first())).withDeadlineAfter(Await.LONGEST);
  }

  GetClusterResponse view() {
    return running.stream()
        .map(
            id -> admin(id).getCluster(GetClusterRequest.newBuilder().setKnowsSplits(true).build()))
        .max(Comparator.comparingLong(GetClusterResponse::getEpoch))
        .orElseThrow();
  }

  List<Shard> shards() {
    return ShardLayout.of(view()).shards();
  }

  RecoveryReport recover(List<String> lost) {
    // A restarted node's peers may not have reconnected yet.
    var request = RecoverShardsRequest.newBuilder().addAllLost(lost);
    retry(() -> admin(running.first()).recoverShards(request.setPlanOnly(true).build()));
    return admin(running.first()).recoverShards(request.setPlanOnly(false).build());
  }

  /**
   * Returns the environment of a driver outside the cluster, which calls {@code after} each step.
   */
  RecoveryEnvironment driver(BiConsumer<String, RecoveryStep> after) {
    var view = new MembershipView();
    var greeting =
        new Greeting(
            TestNode.CLUSTER, Node.newBuilder().setId("driver").build(), FormatRanges.OURS);
    var peers =
        new GrpcPeerClient(
            outside,
            view::addresses,
            greeting,
            node("n1").config().timeouts(),
            (node, onLan) -> onLan,
            Ticker.system(),
            Timers.system(),
            () -> {});
    var survey =
        RecoveryStep.newBuilder()
            .setClusterId(TestNode.CLUSTER)
            .setSurvey(RecoveryStep.Names.getDefaultInstance());
    view.advance(
        PeerGrpc.newBlockingStub(channel(running.first())).recover(survey.build()).getMetadata());
    var metadata = new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
    metadata.setListener(view::advance);
    return new RecoveryEnvironment(
        view,
        (node, step) -> {
          var report = peers.recover(node, step);
          Await.result(report.handle((done, failure) -> true));
          after.accept(node, step);
          return report;
        },
        metadata,
        (shard, command, deadline) -> refuse(),
        Ticker.system(),
        Clocks.system());
  }

  /**
   * Waits until the lost nodes are no members, and every shard and slice has that many replicas.
   */
  void awaitReplicas(int count) {
    Await.untilPollingSlowly(
        "the shards are restored",
        () ->
            shards().stream()
                .allMatch(shard ->
                    shard.getReplicasCount() == count
                        && running.containsAll(shard.getReplicasList())));
    Await.untilPollingSlowly(
        "the slices are restored",
        () ->
            view().getSliceReplicasList().stream()
                .allMatch(slice -> slice.getReplicasCount() == count));
    Await.untilPollingSlowly(
        "the lost members are removed", () -> view().getNodesCount() == running.size());
  }

  /** Returns an unused key in the slices. */
  String keyIn(SliceRange slices) {
    return Stream.generate(() -> "k" + keys++)
        .filter(key -> SliceRanges.contains(slices, Token.sliceOf(key.getBytes(UTF_8))))
        .findFirst()
        .orElseThrow();
  }

  /** Writes one transaction, whose primary is the first key's shard. */
  TransactResponse write(String value, String... rows) {
    var request =
        TransactRequest.newBuilder().setHeader(OperationHeader.newBuilder().setKeyspace("strong"));
    for (String key : rows) {
      var unused = read(key); // waits for the shard's leader
      request
          .getTransactBuilder()
          .addStepsBuilder()
          .getPutBuilder()
          .setKey(ByteString.copyFromUtf8(key))
          .setValue(ByteString.copyFromUtf8(value));
    }
    return retry(() -> data().transact(request.build()));
  }

  GetResult get(OperationHeader.Builder header, String key) {
    var request =
        GetRequest.newBuilder()
            .setHeader(header.setKeyspace("strong"))
            .setGet(Get.newBuilder().setKey(ByteString.copyFromUtf8(key)));
    return retry(() -> data().get(request.build())).getResult();
  }

  GetResult get(String key) {
    return get(OperationHeader.newBuilder().setLevel(Level.LEVEL_STRONG), key);
  }

  String read(String key) {
    return get(key).getValue().toStringUtf8();
  }

  /** Waits until all running replicas of a shard have applied the same entries. */
  void awaitAgreement(int shard) {
    Await.untilPollingSlowly(
        "the replicas agree",
        () ->
            running.stream()
                    .flatMap(id ->
                        admin(id)
                            .getNodeStatus(GetNodeStatusRequest.getDefaultInstance())
                            .getShardsList()
                            .stream())
                    .filter(status -> status.getShard() == shard)
                    .map(ShardStatus::getAppliedIndex)
                    .distinct()
                    .count()
                == 1);
  }

  static <T> T retry(Supplier<T> call) {
    List<T> result = new ArrayList<>();
    return Poll.system()
            .until(
                Await.LONGEST,
                () -> {
                  try {
                    return result.add(call.get());
                  } catch (StatusRuntimeException e) {
                    return false;
                  }
                })
        ? result.get(0)
        : call.get();
  }

  @Override
  public void close() {
    outside.close();
    TestNode.closeAll(nodes.values());
  }
}
