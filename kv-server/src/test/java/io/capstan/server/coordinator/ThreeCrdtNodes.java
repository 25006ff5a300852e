package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Stamper;
import io.capstan.server.clock.PeerClocks;
import io.capstan.server.coordinator.eventual.ClockSkew;
import io.capstan.server.coordinator.eventual.GuardedStamps;
import io.capstan.server.coordinator.eventual.StalenessChecks;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.crdt.CrdtFolder;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.metadata.Placements;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FormedClusters;
import io.capstan.session.SessionToken;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Delete;
import io.capstan.v1.Get;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** A coordinator and three replicas of the keyspace {@code carts}, which keeps siblings. */
public final class ThreeCrdtNodes implements AutoCloseable {
  static final String KEYSPACE = "carts";
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  public final FakeReplica n1 = new FakeReplica();
  public final FakeReplica n2 = new FakeReplica();
  public final FakeReplica n3 = new FakeReplica();
  public final List<FakeReplica> replicas = List.of(n1, n2, n3);
  public final Stamper stamper = new Stamper(Randoms.seeded(1));
  public long nowMillis = 1_000_000_000_000L;

  volatile Executor workers = Runnable::run;
  private volatile long nanos;
  private final ManualScheduler timers = new ManualScheduler();
  private final MembershipView view = new MembershipView();
  private volatile ClusterState state;
  private final EventualOperations operations;
  private long lastId = 1L << 50;

  public final CrdtFolder folder =
      new CrdtFolder(
          slice -> List.copyOf(replicas),
          () -> nowMillis,
          Duration.ofSeconds(10),
          stamper,
          Runnable::run);

  public ThreeCrdtNodes() {
    this(KeyspaceOptions.getDefaultInstance());
  }

  public ThreeCrdtNodes(KeyspaceOptions options) {
    state = new ClusterState(formed(options));
    QuorumOperations quorum =
        new QuorumOperations(
            node -> Optional.of(replicas.get(NODES.indexOf(node))),
            (node, key, row) -> {},
            () -> nanos,
            timers,
            Duration.ofHours(1),
            new RoundTrips(),
            incarnation -> false);
    PeerClocks clocks =
        new PeerClocks(
            List::of,
            node -> CompletableFuture.completedFuture(0L),
            () -> Instant.ofEpochMilli(nowMillis),
            () -> 0,
            timers);
    ClockSkew skew = new ClockSkew(clocks, Duration.ofSeconds(5), Duration.ofSeconds(30));
    view.advance(state.metadata());
    Placements placements = new Placements(view, Runnable::run);
    operations =
        new EventualOperations(
            "n1",
            placements,
            quorum,
            skew,
            new GuardedStamps(skew, stamper),
            new StalenessChecks(placements, quorum, skew, () -> 0, Runnable::run, 0),
            new RoundTrips(),
            () -> nanos,
            task -> workers.execute(task),
            timers,
            32 << 20);
  }

  private static ClusterMetadata formed(KeyspaceOptions options) {
    Bootstrap.Builder bootstrap =
        Bootstrap.newBuilder().setClusterId("demo").setStrongShards(1).setReplication(3);
    NODES.forEach(node ->
        bootstrap.addNodesBuilder().setId(node).setIncarnation(node).setZone(node).setWeight(100));
    var create =
        CreateKeyspaceRequest.newBuilder()
            .setName(KEYSPACE)
            .setMode(Mode.MODE_EVENTUAL)
            .setSiblings(true)
            .setOptions(options);
    MetadataCommand command = MetadataCommand.newBuilder().setCreateKeyspace(create).build();
    ClusterMetadata state =
        MetadataTransition.apply(FormedClusters.of(bootstrap.build()), command).getMetadata();
    return state.toBuilder().setFormat(Feature.LATEST_FORMAT).build();
  }

  /** Changes the metadata in a new epoch. */
  public void change(Consumer<ClusterMetadata.Builder> change) {
    ClusterMetadata.Builder next = state.metadata().toBuilder().setEpoch(state.epoch() + 1);
    change.accept(next);
    state = new ClusterState(next.build());
    view.advance(state.metadata());
  }

  public static OperationHeader.Builder header(Level level, Quorum quorum) {
    return OperationHeader.newBuilder()
        .setKeyspace(KEYSPACE)
        .setLevel(level)
        .setQuorum(quorum)
        .setWantReceipt(true);
  }

  /** Runs an operation at level EVENTUAL on all reachable replicas. */
  public Outcome run(Operation.Builder operation) {
    boolean all = replicas.stream().allMatch(FakeReplica::isReachable);
    long reachable = replicas.stream().filter(FakeReplica::isReachable).count();
    Quorum quorum =
        all ? Quorum.QUORUM_ALL : reachable == 2 ? Quorum.QUORUM_MAJORITY : Quorum.QUORUM_ONE;
    return run(header(Level.LEVEL_EVENTUAL, quorum), operation).outcome();
  }

  /** Runs an operation, and throws its failure. */
  public OperationResponse run(OperationHeader.Builder header, Operation.Builder operation) {
    try {
      return start(header, operation, Duration.ofHours(1)).join();
    } catch (CompletionException e) {
      throw CapstanException.from(e);
    }
  }

  /** Starts an operation in the keyspace that its header names. */
  CompletableFuture<OperationResponse> start(
      OperationHeader.Builder header, Operation.Builder operation, Duration timeout) {
    OperationRequest request =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            header.build(),
            operation.build(),
            "",
            nanos + timeout.toNanos());
    return operations
        .execute(state, state.keyspace(header.getKeyspace(), 0), request)
        .toCompletableFuture();
  }

  void advance(Duration time) {
    long later = nanos + time.toNanos();
    nanos = later;
    timers.tick();
  }

  SessionToken session(ByteString token) {
    return state.session(token);
  }

  /** Makes only the given replicas reachable. */
  public void only(FakeReplica... reachable) {
    replicas.forEach(replica -> replica.outOfReach(!List.of(reachable).contains(replica)));
  }

  public void heal() {
    only(n1, n2, n3);
  }

  /** Returns a put that adds an entry with the next id of one writer. */
  public Operation.Builder add(CrdtKey crdt, String name, ByteString value, List<Long> replaces) {
    long previous = lastId;
    lastId = PartKey.near(crdt.key(), crdt.kind(), ByteString.copyFromUtf8(name), previous).id();
    Operation.Builder put = put(crdt.row(), value);
    put.getPutBuilder()
        .getCrdtBuilder()
        .getAddBuilder()
        .setId(lastId)
        .setSpan((int) (lastId - previous))
        .setName(ByteString.copyFromUtf8(name))
        .addAllReplaces(replaces);
    return put;
  }

  /** Adds an entry and returns its id. */
  public long add(CrdtKey crdt, String name, String value, Long... replaces) {
    var unused = run(add(crdt, name, ByteString.copyFromUtf8(value), List.of(replaces)));
    return lastId;
  }

  public void remove(CrdtKey crdt, Long... ids) {
    Operation.Builder delete = delete(crdt.row());
    delete.getDeleteBuilder().getCrdtBuilder().addAllIds(List.of(ids));
    var unused = run(delete);
  }

  /** Sets a writer's running total, with a lease of one minute. */
  public void contribute(CrdtKey counter, long writer, long sequence, long total) {
    Operation.Builder put = put(counter.row(), ByteString.EMPTY);
    put.getPutBuilder()
        .getCrdtBuilder()
        .getContributeBuilder()
        .setWriter(writer)
        .setSequence(sequence)
        .setTotal(total)
        .setLeaseUntilMillis(nowMillis + 60_000);
    var unused = run(put);
  }

  public void addOnce(CrdtKey counter, String requestId, long delta) {
    Operation.Builder put = put(counter.row(), ByteString.EMPTY);
    put.getPutBuilder()
        .getCrdtBuilder()
        .getAddOnceBuilder()
        .setRequestId(ByteString.copyFromUtf8(requestId))
        .setDelta(delta);
    var unused = run(put);
  }

  /** Reads a counter, and returns the deletion of what the read observed. */
  public Operation.Builder deletion(CrdtKey counter) {
    Operation.Builder get = get(counter.row());
    get.getGetBuilder().getCrdtBuilder().setWantContext(true);
    Operation.Builder delete = delete(counter.row());
    delete.getDeleteBuilder().getCrdtBuilder().setContext(run(get).getGet().getCrdt().getContext());
    return delete;
  }

  public long count(CrdtKey counter) {
    return run(get(counter.row())).getGet().getCrdt().getCount();
  }

  public List<String> values(CrdtKey crdt) {
    return values(run(get(crdt.row())));
  }

  public static List<String> values(Outcome read) {
    return read.getGet().getCrdt().getEntriesList().stream()
        .map(entry -> entry.getValue().toStringUtf8())
        .toList();
  }

  public static Operation.Builder get(ByteString key) {
    return Operation.newBuilder().setGet(Get.newBuilder().setKey(key));
  }

  public static Operation.Builder put(ByteString key, ByteString value) {
    return Operation.newBuilder().setPut(Put.newBuilder().setKey(key).setValue(value));
  }

  public static Operation.Builder delete(ByteString key) {
    return Operation.newBuilder().setDelete(Delete.newBuilder().setKey(key));
  }

  /** Lets two minutes pass, and folds a CRDT up to one minute ago. */
  public void fold(CrdtKey crdt) {
    nowMillis += 120_000;
    folder.fold(incarnation(), crdt, nowMillis - 59_000).toCompletableFuture().join();
  }

  public ReplicaKey key(ByteString row) {
    return new ReplicaKey(incarnation(), Token.sliceOf(row.toByteArray()), row);
  }

  public Row stateRow(FakeReplica replica, CrdtKey crdt) {
    return replica.held(key(crdt.row())).orElseThrow();
  }

  /** Returns the rows of a CRDT on n1 that are not tombstones. */
  public List<RowPage.Entry> liveRows(CrdtKey crdt) {
    PageRequest all =
        PartPages.request(incarnation(), key(crdt.row()).slice(), crdt.prefix(), ByteString.EMPTY);
    return Await.result(n1.page(all).toCompletableFuture()).rows().stream()
        .filter(entry -> !entry.row().isDeleted())
        .toList();
  }

  public int incarnation() {
    return state.keyspace(KEYSPACE, 0).getIncarnation();
  }

  @Override
  public void close() {
    replicas.forEach(FakeReplica::close);
  }
}
