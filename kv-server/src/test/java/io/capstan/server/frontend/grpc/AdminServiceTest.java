package io.capstan.server.frontend.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.error.GrpcErrors;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.admin.LocalAdministration;
import io.capstan.server.cluster.admin.LocalNode;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.coordinator.snapshot.ReadViewTable;
import io.capstan.server.metadata.FakePeers;
import io.capstan.server.metadata.IndexSurvey;
import io.capstan.server.metadata.KeyspaceRollout;
import io.capstan.server.metadata.MemberChanges;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.security.Access;
import io.capstan.server.security.Caller;
import io.capstan.server.security.Caller.Proof;
import io.capstan.server.security.KnownUser;
import io.capstan.server.security.UserAccounts;
import io.capstan.server.testing.Await;
import io.capstan.v1.AdjustedShards;
import io.capstan.v1.AdminGrpc;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.Compaction;
import io.capstan.v1.DigestRequest;
import io.capstan.v1.DigestResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshots;
import io.capstan.v1.Keyspace;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.v1.ListSnapshotsRequest;
import io.capstan.v1.MeasureUsageRequest;
import io.capstan.v1.MeasureUsageResponse;
import io.capstan.v1.Node;
import io.capstan.v1.OverrideSettingRequest;
import io.capstan.v1.OverrideSettingResponse;
import io.capstan.v1.RaiseVersionsRequest;
import io.capstan.v1.ReadMergesRequest;
import io.capstan.v1.ReadMergesResponse;
import io.capstan.v1.ReleaseSnapshotRequest;
import io.capstan.v1.Role;
import io.capstan.v1.SetLeaderRegionsRequest;
import io.capstan.v1.SetLeaderRegionsResponse;
import io.capstan.v1.ShardDigest;
import io.capstan.v1.SliceDigest;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The admin service of a node with two shards, whose worker tasks the test runs manually. */
@Timeout(60)
class AdminServiceTest {
  private static final SliceDigest SLICE = SliceDigest.newBuilder().setSlice(7).setRows(3).build();

  private static final long CLOCK_MICROS = 1_000;

  private final CompletableFuture<ShardDigest> first = new CompletableFuture<>();
  private final CompletableFuture<ShardDigest> second = new CompletableFuture<>();
  private final MembershipView view = new MembershipView();
  private final Queue<Runnable> work = new ConcurrentLinkedQueue<>();
  private final String name = InProcessServerBuilder.generateName();
  private final Server server =
      InProcessServerBuilder.forName(name).directExecutor().addService(service()).build();
  private final ManagedChannel channel =
      InProcessChannelBuilder.forName(name).directExecutor().build();

  private AdminService service() {
    FakePeers peers = new FakePeers();
    MetadataGroup metadata = new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
    MemberChanges members = new MemberChanges(view, metadata, peers);
    TwoShards local = new TwoShards();
    return new AdminService(
        "n1",
        view,
        metadata,
        new KeyspaceRollout(
            metadata,
            (shard, command) -> new CompletableFuture<>(),
            (state, keyspace) -> new CompletableFuture<>(),
            new RoundTrips(),
            Timers.system()),
        new IndexSurvey(view, peers::nodeStatus, Timers.system()),
        members,
        new ShardChanges(view, metadata, peers, Runnable::run),
        new EarlierClientDetector(view, metadata::propose, InstantSource.system()),
        request -> new CompletableFuture<>(),
        local,
        local,
        new Access(view, InstantSource.system()),
        new UserAccounts(view, metadata, peers, InstantSource.system()),
        new DropWaits(Ticker.system(), Timers.system(), Randoms.seeded(1)),
        new ReadViewTable(() -> true, Ticker.system(), Timers.system(), Runnable::run),
        work::add);
  }

  private final class TwoShards implements LocalNode, LocalAdministration {
    @Override
    public OverrideSettingResponse overrideSetting(OverrideSettingRequest request) {
      throw new AssertionError("no setting is overridden here");
    }

    @Override
    public CompletionStage<GetNodeStatusResponse> withSizes(
        GetNodeStatusRequest request, GetNodeStatusResponse status) {
      return CompletableFuture.completedFuture(status);
    }

    @Override
    public CompletionStage<MeasureUsageResponse> usage(MeasureUsageRequest request) {
      return CompletableFuture.completedFuture(MeasureUsageResponse.getDefaultInstance());
    }

    @Override
    public long clockMillis() {
      return 0;
    }

    @Override
    public boolean isAheadOfClock(long version) {
      return version >= CLOCK_MICROS;
    }

    @Override
    public CompletionStage<List<Integer>> resetTime(Collection<Integer> shards) {
      throw new AssertionError("no shard is adjusted here");
    }

    @Override
    public CompletionStage<List<Integer>> raiseVersions(
        Collection<Integer> shards, Keyspace keyspace, long above) {
      throw new AssertionError("no shard is adjusted here");
    }

    @Override
    public CompletionStage<List<String>> unreachablePeers() {
      return CompletableFuture.completedFuture(List.of());
    }

    @Override
    public CompletionStage<Void> awaitReady() {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public Compaction compact(@Nullable Keyspace keyspace) {
      throw new AssertionError("nothing is compacted here");
    }

    @Override
    public String rebuild(int shard) {
      return "n2";
    }

    @Override
    public CompletionStage<Void> finishUpgrade(Collection<String> without) {
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public String leader(int shard) {
      return "";
    }

    @Override
    public GetNodeStatusResponse status(GetNodeStatusRequest request) {
      return GetNodeStatusResponse.getDefaultInstance();
    }

    @Override
    public List<CompletableFuture<ShardDigest>> digest(long nonce) {
      return List.of(first, second);
    }

    @Override
    public CompletionStage<List<SliceDigest>> slices() {
      return CompletableFuture.completedFuture(List.of(SLICE));
    }

    @Override
    public ListConflictsResponse conflicts(int incarnation, ListConflictsRequest request) {
      return ListConflictsResponse.getDefaultInstance();
    }

    @Override
    public CompletionStage<ReadMergesResponse> merges(int incarnation, ReadMergesRequest request) {
      return CompletableFuture.completedFuture(ReadMergesResponse.getDefaultInstance());
    }

    @Override
    public CompletionStage<List<Integer>> mark(long nonce) {
      return CompletableFuture.completedFuture(List.of());
    }
  }

  /** The responses to one call. */
  private static final class RecordingObserver<T> implements StreamObserver<T> {
    final Queue<T> answers = new ConcurrentLinkedQueue<>();
    final CompletableFuture<Void> end = new CompletableFuture<>();

    @Override
    public void onNext(T answer) {
      answers.add(answer);
    }

    @Override
    public void onError(Throwable failure) {
      end.completeExceptionally(GrpcErrors.fromStatus(failure));
    }

    @Override
    public void onCompleted() {
      end.complete(null);
    }
  }

  @BeforeEach
  void start() throws IOException {
    server.start();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  @Test
  void aNodeMayReadTheConsolesReportsButNotAdminister() {
    var reports = GetNodeStatusRequest.newBuilder().setHotKeys(true).setSettings(true).build();
    var snapshots = ListSnapshotsRequest.getDefaultInstance();
    var release = ReleaseSnapshotRequest.getDefaultInstance();
    AdminService service = service();
    assertTrue(
        this.<GetNodeStatusResponse>admits(Proof.NODE, out -> service.getNodeStatus(reports, out)));
    assertTrue(
        this.<HeldSnapshots>admits(Proof.NODE, out -> service.listSnapshots(snapshots, out)));
    assertFalse(
        this.<HeldSnapshots>admits(Proof.NODE, out -> service.releaseSnapshot(release, out)));
    assertFalse(
        this.<GetNodeStatusResponse>admits(
            Proof.CERTIFICATE, out -> service.getNodeStatus(reports, out)));
    assertFalse(
        this.<HeldSnapshots>admits(
            Proof.CERTIFICATE, out -> service.listSnapshots(snapshots, out)));
  }

  private <R> boolean admits(Proof proof, Consumer<StreamObserver<R>> call) {
    CompletableFuture<Boolean> answered = new CompletableFuture<>();
    StreamObserver<R> observer =
        new StreamObserver<>() {
          @Override
          public void onNext(R response) {}

          @Override
          public void onError(Throwable failure) {
            answered.complete(false);
          }

          @Override
          public void onCompleted() {
            answered.complete(true);
          }
        };
    new Caller("node", proof, ByteString.EMPTY, "").asCurrent().run(() -> call.accept(observer));
    work.remove().run();
    return Await.result(answered);
  }

  @Test
  void everyShardsDigestIsSentInOrder() {
    RecordingObserver<DigestResponse> observer = call();
    runWork();
    second.complete(digest(1));
    first.complete(digest(0));
    Await.result(observer.end);
    assertEquals(
        List.of(
            DigestResponse.newBuilder().setArmed(true).build(),
            DigestResponse.newBuilder().setDigest(digest(0)).build(),
            DigestResponse.newBuilder().setDigest(digest(1)).build(),
            DigestResponse.newBuilder().setSlice(SLICE).build()),
        List.copyOf(observer.answers));
    assertFalse(first.isCancelled() || second.isCancelled());
  }

  @Test
  void cancelingAWaitingCallCancelsItsDigests() {
    Context.CancellableContext caller = Context.ROOT.withCancellation();
    caller.run(this::call);
    runWork();
    assertFalse(first.isCancelled());
    caller.cancel(null);
    assertDigestsCanceled();
  }

  @Test
  void cancelingAQueuedCallCancelsItsDigests() {
    Context.CancellableContext caller = Context.ROOT.withCancellation();
    caller.run(this::call);
    caller.cancel(null);
    runWork();
    assertDigestsCanceled();
  }

  @Test
  void aFailedShardCancelsTheOtherDigests() {
    RecordingObserver<DigestResponse> observer = call();
    runWork();
    first.completeExceptionally(CapstanException.of(Failure.OVERLOADED, "too many"));
    assertEquals(Failure.OVERLOADED, Await.code(observer.end));
    Await.until("the other digest is canceled", second::isCancelled);
  }

  @Test
  void aConflictJournalIsRefusedUnlessAllMembersSupportIt() {
    view.introduce(List.of(Node.newBuilder().setId("n2").setAddress("h2:7400").build()));
    var journal = AlterKeyspaceRequest.newBuilder().setName("carts").setConflictJournal(7);
    var altered = AdminGrpc.newFutureStub(channel).alterKeyspace(journal.build());
    runWork();
    var failure = assertThrows(ExecutionException.class, altered::get);
    assertEquals(
        Failure.VERSION_UNSUPPORTED,
        GrpcErrors.fromStatus(Objects.requireNonNull(failure.getCause())).failure());
  }

  @Test
  void onlyAReaderOfAKeyspaceMeasuresItsPrefixes() {
    KnownUser reader = KnownUser.of("reader", Role.ROLE_READ, "orders");
    view.advance(ClusterMetadata.newBuilder().setEpoch(1).addUsers(reader.record()).build());
    var own = new RecordingObserver<MeasureUsageResponse>();
    var foreign = new RecordingObserver<MeasureUsageResponse>();
    MeasureUsageRequest.Builder request = MeasureUsageRequest.newBuilder();

    reader.context().run(() -> service().measureUsage(request.setKeyspace("orders").build(), own));
    runWork();
    reader
        .context()
        .run(() -> service().measureUsage(request.setKeyspace("carts").build(), foreign));
    runWork();

    assertTrue(own.end.isDone() && !own.end.isCompletedExceptionally());
    assertEquals(Failure.PERMISSION_DENIED, Await.code(foreign.end));
  }

  @Test
  void onlyAClusterAdministratorRaisesVersionsAheadOfTheClock() {
    KnownUser owner = KnownUser.of("owner", Role.ROLE_ADMIN, "orders");
    KnownUser root = KnownUser.of("root", Role.ROLE_ADMIN, "");
    view.advance(
        ClusterMetadata.newBuilder()
            .setEpoch(1)
            .addUsers(owner.record())
            .addUsers(root.record())
            .build());

    assertEquals(Failure.PERMISSION_DENIED, raise(owner, CLOCK_MICROS));
    // An authorized call gets as far as the metadata group, which has no leader here.
    assertEquals(Failure.UNAVAILABLE, raise(owner, CLOCK_MICROS - 1));
    assertEquals(Failure.UNAVAILABLE, raise(root, CLOCK_MICROS));
  }

  @Test
  void onlyAClusterAdministratorListsOrOverridesSettings() {
    KnownUser owner = KnownUser.of("owner", Role.ROLE_ADMIN, "orders");
    view.advance(ClusterMetadata.newBuilder().setEpoch(1).addUsers(owner.record()).build());
    var listed = new RecordingObserver<GetNodeStatusResponse>();
    var overridden = new RecordingObserver<OverrideSettingResponse>();
    var settings = GetNodeStatusRequest.newBuilder().setSettings(true).build();
    var reset = OverrideSettingRequest.newBuilder().setName("log-level").build();

    owner.context().run(() -> service().getNodeStatus(settings, listed));
    runWork();
    owner.context().run(() -> service().overrideSetting(reset, overridden));
    runWork();

    assertEquals(Failure.PERMISSION_DENIED, Await.code(listed.end));
    assertEquals(Failure.PERMISSION_DENIED, Await.code(overridden.end));
  }

  @ParameterizedTest
  @CsvSource({"orders, PERMISSION_DENIED", "'', UNAVAILABLE"}) // the metadata has no leader
  void onlyAClusterAdministratorPlacesLeaders(String keyspace, Failure expected) {
    KnownUser user = KnownUser.of("admin", Role.ROLE_ADMIN, keyspace);
    view.advance(ClusterMetadata.newBuilder().setEpoch(1).addUsers(user.record()).build());
    var observer = new RecordingObserver<SetLeaderRegionsResponse>();
    user.context()
        .run(() ->
            service().setLeaderRegions(SetLeaderRegionsRequest.getDefaultInstance(), observer));
    while (!work.isEmpty()) {
      runWork();
    }
    assertEquals(expected, Await.code(observer.end));
  }

  private Failure raise(KnownUser user, long above) {
    var request = RaiseVersionsRequest.newBuilder().setKeyspace("orders").setAbove(above).build();
    RecordingObserver<AdjustedShards> observer = new RecordingObserver<>();
    user.context().run(() -> service().raiseVersions(request, observer));
    while (!work.isEmpty()) {
      work.remove().run();
    }
    return Await.code(observer.end);
  }

  private void assertDigestsCanceled() {
    Await.until("the digests are canceled", () -> first.isCancelled() && second.isCancelled());
  }

  private RecordingObserver<DigestResponse> call() {
    RecordingObserver<DigestResponse> observer = new RecordingObserver<>();
    AdminGrpc.newStub(channel).digest(DigestRequest.newBuilder().setNonce(7).build(), observer);
    return observer;
  }

  private void runWork() {
    Await.until("the call has arrived", () -> !work.isEmpty());
    assertTrue(work.size() == 1, () -> work.size() + " calls");
    while (!work.isEmpty()) {
      work.remove().run();
    }
  }

  private static ShardDigest digest(int shard) {
    return ShardDigest.newBuilder().setShard(shard).setRows(3).build();
  }
}
