package io.capstan.server.eventual.slice;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Randoms;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.ExpiryMark;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.remote.ReplicaRequests;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.node.ThreeHolders;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.files.ManualScheduler;
import io.capstan.server.testing.Await;
import io.capstan.v1.Slice;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tombstone GC on three nodes, for a row that was deleted at time 100. */
@Timeout(60)
class TombstoneGcTest {
  private static final int KEYSPACE = ThreeHolders.KEYSPACE;
  private static final ReplicaKey KEY = new ReplicaKey(KEYSPACE, 0, ByteString.copyFromUtf8("k"));
  private static final Duration RETENTION = Duration.ofHours(1);
  private static final long WAIT_MILLIS = Duration.ofMinutes(1).toMillis();

  @TempDir private Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final MembershipView view = new MembershipView();
  private final Map<String, FakeReplica> replicas =
      Map.of("n1", new FakeReplica(), "n2", new FakeReplica(), "n3", new FakeReplica());
  private final Set<String> earlierRelease = new HashSet<>();
  private final Set<String> notClosing = new HashSet<>();
  private final List<PurgeDeleted> proposed = new ArrayList<>();
  private long youngestMillis = 100 + WAIT_MILLIS + 1;
  private long requestNanos;
  private long comparisonNanos;
  private int closings;
  private Runnable afterBatch = () -> {};
  private ClosedStamps closed;
  private TombstoneGc rounds;

  @BeforeEach
  void deleteOneRow() throws IOException {
    view.advance(ThreeHolders.metadata());
    for (FakeReplica each : replicas.values()) {
      each.with(KEY, Row.tombstone(new Stamp(HybridTime.ofMillis(100), 0, 0, 0)));
      var unused =
          Await.result(each.sum(KEYSPACE, 0)); // loads the Merkle tree, which tracks tombstones
    }
    closed = ClosedStamps.of(FileOps.system(), directory, nanos::get);
    rounds =
        new TombstoneGc(
            view,
            new ImmediateDecisions(),
            closed,
            () -> youngestMillis,
            RETENTION,
            this::ask,
            node -> {
              nanos.addAndGet(comparisonNanos);
              return replicas.get(node);
            },
            bytes -> afterBatch.run(),
            PeerTimeout.of(Duration.ofSeconds(10)),
            nanos::get,
            Randoms.seeded(1));
  }

  @AfterEach
  void close() {
    replicas.values().forEach(FakeReplica::close);
  }

  /** A metadata group that applies each proposal immediately. */
  private final class ImmediateDecisions implements Decisions {
    @Override
    public boolean isInitiator() {
      return true;
    }

    @Override
    public CompletionStage<?> propose(MetadataCommand command) {
      proposed.add(command.getPurgeDeleted());
      view.advance(MetadataTransition.apply(view.get().metadata(), command).getMetadata());
      return CompletableFuture.completedFuture(true);
    }
  }

  private FakeReplica replica(String node) {
    return requireNonNull(replicas.get(node));
  }

  private CompletionStage<ReplicaAnswer> ask(String node, ReplicaRequest.Builder request) {
    nanos.addAndGet(requestNanos);
    closings += request.hasCloseStamps() && !request.getCloseStamps().getRelease() ? 1 : 0;
    if (earlierRelease.contains(node) || (request.hasCloseStamps() && notClosing.contains(node))) {
      return CompletableFuture.failedFuture(
          CapstanException.of(Failure.OPERATION_UNSUPPORTED, "a request of an unknown kind"));
    }
    FakeReplica replica = replica(node);
    return new ReplicaRequests(
            replica, (keyspace, slice, epoch) -> {}, Tracing.OFF, replica.purgeParticipant())
        .answer(request.build())
        .thenApply(answer -> {
          if (answer.hasError()) {
            throw CapstanException.from(answer.getError());
          }
          return answer;
        });
  }

  private List<Long> decidedMillis() {
    return proposed.stream().map(PurgeDeleted::getThroughMillis).toList();
  }

  @Test
  void aRoundIsDelayedToBatchTombstones() throws Exception {
    youngestMillis--;
    rounds.run();
    assertEquals(List.of(), proposed);
    youngestMillis++;
    rounds.run();
    rounds.run();
    assertEquals(List.of(youngestMillis), decidedMillis());
  }

  @Test
  void nothingIsDecidedWhileANodeLacksAnOldRow() throws Exception {
    ReplicaKey other = new ReplicaKey(KEYSPACE, 0, ByteString.copyFromUtf8("other"));
    Stamp stamp = new Stamp(HybridTime.ofMillis(90), 0, 0, 0);
    replica("n2").with(other, Row.of(stamp, ByteString.EMPTY));
    rounds.run();
    assertEquals(List.of(), proposed);
    assertEquals("the replicas do not have the same rows yet", rounds.obstacle());
  }

  @Test
  void thePauseAfterARoundIsNineTimesItsDuration() throws Exception {
    requestNanos = 1_000;
    rounds.run();
    long tookNanos = nanos.get();
    assertEquals(1, proposed.size());
    for (FakeReplica each : replicas.values()) {
      each.with(KEY, Row.tombstone(new Stamp(HybridTime.ofMillis(youngestMillis), 0, 0, 0)));
    }
    youngestMillis += WAIT_MILLIS + 1;
    nanos.addAndGet(9 * tookNanos - 1);
    rounds.run();
    assertEquals(1, proposed.size());
    nanos.incrementAndGet();
    rounds.run();
    assertEquals(2, proposed.size());
  }

  @Test
  void noRoundStartsWhileANodeLacksTombstoneGcSupport() throws Exception {
    earlierRelease.add("n3");
    rounds.run();
    assertEquals(List.of(), proposed);
    for (FakeReplica each : replicas.values()) {
      assertEquals(List.of(), each.closed().known());
    }
  }

  @Test
  void anOverdueRoundIsAbandonedEvenIfNoNodeResponds() throws Exception {
    earlierRelease.addAll(ThreeHolders.IDS);
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(70));
    nanos.addAndGet(Duration.ofMinutes(2).toNanos());
    rounds.abandonOverdue();
    assertEquals(List.of(), proposed);
    nanos.incrementAndGet();
    rounds.abandonOverdue();
    assertEquals(List.of(70L), decidedMillis());
    assertEquals(70, view.get().abandonedMillis(KEYSPACE));
    assertEquals(0, view.get().purgedMillis(KEYSPACE, 0));
  }

  @Test
  void aRoundThatBlocksARestoreIsAbandonedAtOnce() throws Exception {
    closed.close(KEYSPACE, 1, PurgeHorizon.ofAll(70));
    ClusterMetadata.Builder loading = view.get().metadata().toBuilder();
    for (var keyspace : loading.getKeyspacesBuilderList()) {
      keyspace.getLoadBuilder().setId(1);
    }
    view.advance(loading.setEpoch(loading.getEpoch() + 1).build());
    nanos.incrementAndGet();
    rounds.abandonOverdue();
    assertEquals(70, view.get().abandonedMillis(KEYSPACE));
  }

  @Test
  void aRoundIsRenewedDuringALongComparison() throws Exception {
    rounds.run();
    assertEquals(replicas.size(), closings);
    for (FakeReplica each : replicas.values()) {
      each.with(KEY, Row.tombstone(new Stamp(HybridTime.ofMillis(youngestMillis), 0, 0, 0)));
    }
    youngestMillis += WAIT_MILLIS + 1;
    comparisonNanos = Duration.ofSeconds(7).toNanos(); // charged three times per slice
    rounds.run();
    assertEquals(2, proposed.size());
    int slices = view.get().metadata().getSlicesCount();
    assertEquals((2 + slices) * replicas.size(), closings);
  }

  @Test
  void aRoundIsRenewedWithinASliceWhoseMarksDiffer() throws Exception {
    markOnOneReplica();
    List<Integer> closingsByBatch = new ArrayList<>();
    afterBatch =
        () -> {
          closingsByBatch.add(closings / replicas.size());
          nanos.addAndGet(Duration.ofSeconds(21).toNanos());
        };

    rounds.run();

    assertEquals(youngestMillis, view.get().purgedMillis(KEYSPACE, 0));
    assertEquals(List.of(0, 0, 1, 2), closingsByBatch);
  }

  @Test
  void aLongComparisonYieldsToAMove() throws Exception {
    markOnOneReplica();
    ClusterMetadata.Builder moved = view.get().metadata().toBuilder();
    moved.setEpoch(moved.getEpoch() + 1).getSlicesBuilder(0).setChangedEpoch(moved.getEpoch());
    afterBatch = () -> view.advance(moved.build());

    rounds.run();

    assertEquals(0, closings);
  }

  /** Stores more than two batches of expired values, which only n1 has replaced with marks. */
  private void markOnOneReplica() {
    Row value = new Row(0, 95, new Stamp(HybridTime.ofMillis(90), 0, 0, 0), ByteString.EMPTY);
    replicas.forEach((node, replica) -> {
      RowStore.Batch batch = new RowStore.Batch();
      for (int n = 0; n < 21_000; n++) {
        byte[] key = new ReplicaKey(KEYSPACE, 0, ByteString.copyFromUtf8("" + n)).toBytes();
        batch.put(key, RowCodec.encode(key, node.equals("n1") ? ExpiryMark.of(value) : value));
      }
      replica.writer().trees().remove(slice -> true, () -> replica.store.write(batch));
      var unused = Await.result(replica.sum(KEYSPACE, 0));
    });
  }

  @Test
  void aNodeSweepsWhileItsRoundIsUnfinished() throws Exception {
    FakeReplica node = replica("n1");
    ManualScheduler timers = new ManualScheduler();
    Queue<Runnable> tasks = new ArrayDeque<>();
    try (TombstoneGcTask purges = purges(node, timers, RETENTION, tasks::add)) {
      timers.tick();
      tasks.remove().run();
      assertEquals(1, tasks.size(), "the round is a task of its own");
      tasks.clear();
      rounds.run();
      purges.follow(view.get());

      timers.tick();
      tasks.remove().run();

      assertFalse(node.held(KEY).isPresent());
      assertEquals(0, tasks.size(), "no second round starts");
    }
    timers.shutdownNow();
  }

  private TombstoneGcTask purges(FakeReplica node, ManualScheduler timers, Duration after) {
    return purges(node, timers, after, Runnable::run);
  }

  private TombstoneGcTask purges(
      FakeReplica node, ManualScheduler timers, Duration after, Executor threads) {
    Held held = new Held(new KeyspaceSlice(KEYSPACE, 0), QuorumRule.of(List.of("n2", "n3"), 2));
    return new TombstoneGcTask(
        node.closed(),
        node.purge(),
        rounds,
        () -> youngestMillis,
        after,
        () -> Optional.of(List.of(held)),
        threads,
        timers);
  }

  @Test
  void aNodeThatStartsNoRoundsStillAppliesPurgeDecisions() throws Exception {
    FakeReplica node = replica("n1");
    ManualScheduler timers = new ManualScheduler();
    TombstoneGcTask purges = purges(node, timers, Duration.ZERO);
    timers.tick();
    assertEquals(List.of(), proposed);
    rounds.run();
    purges.follow(view.get());
    timers.tick();
    assertFalse(node.held(KEY).isPresent());
    purges.close();
    timers.shutdownNow();
  }

  @Test
  void aNewReplicaRecordsEarlierPurgesBeforeServing() throws Exception {
    FakeReplica node = new FakeReplica();
    ManualScheduler timers = new ManualScheduler();
    TombstoneGcTask purges = purges(node, timers, RETENTION);
    rounds.run();
    purges.recordBeforeServing(new ClusterState(view.get().metadata()));
    assertEquals(youngestMillis, node.closed().purgedMillis(KEYSPACE, 0));
    purges.close();
    timers.shutdownNow();
    node.close();
  }

  /** Leaves slice 0 on n1 and n2, and adds slice 1, with a tombstone, on n2 and n3. */
  private void addSliceOfN3(int format, List<String> planned) {
    ClusterMetadata before = view.get().metadata();
    view.advance(
        before.toBuilder()
            .setEpoch(before.getEpoch() + 1)
            .setFormat(format)
            .clearSlices()
            .addSlices(Slice.newBuilder().addReplicas("n1").addReplicas("n2"))
            .addSlices(
                Slice.newBuilder()
                    .addReplicas("n2")
                    .addReplicas("n3")
                    .addAllPlannedReplicas(planned))
            .build());
    for (String node : List.of("n2", "n3")) {
      replica(node)
          .with(
              new ReplicaKey(KEYSPACE, 1, KEY.key()),
              Row.tombstone(new Stamp(HybridTime.ofMillis(100), 0, 0, 0)));
      var unused = Await.result(replica(node).sum(KEYSPACE, 1));
    }
  }

  enum Obstacle {
    DOWN,
    REBUILDING,
    LACKS_A_ROW,
    REFUSES_TO_CLOSE,
    MOVING
  }

  private void obstructSliceOfN3(int format, Obstacle obstacle) {
    addSliceOfN3(format, obstacle == Obstacle.MOVING ? List.of("n1", "n2") : List.of());
    switch (obstacle) {
      case DOWN -> earlierRelease.add("n3");
      case REBUILDING -> replica("n3").failing(Failure.NOT_CAUGHT_UP);
      case LACKS_A_ROW ->
          replica("n2")
              .with(
                  new ReplicaKey(KEYSPACE, 1, ByteString.copyFromUtf8("other")),
                  Row.of(new Stamp(HybridTime.ofMillis(90), 0, 0, 0), ByteString.EMPTY));
      case REFUSES_TO_CLOSE -> notClosing.add("n3");
      case MOVING -> {}
    }
  }

  @ParameterizedTest
  @EnumSource
  void aNodeBlocksOnlyTheSlicesThatItHolds(Obstacle obstacle) throws Exception {
    obstructSliceOfN3(9, obstacle);

    rounds.run();

    ClusterState state = view.get();
    assertEquals(PurgeHorizon.of(youngestMillis, List.of(0)), state.purgeHorizon(KEYSPACE));
    ClosedStamps shared = replica("n2").closed();
    shared.decided(KEYSPACE, state.purgeHorizon(KEYSPACE), state.abandonedMillis(KEYSPACE));
    assertEquals(youngestMillis, shared.closedMillis(KEYSPACE, 0));
    assertEquals(0, shared.closedMillis(KEYSPACE, 1));
  }

  @ParameterizedTest
  @EnumSource
  void beforeFormat9ARoundCoversAllSlicesOrNone(Obstacle obstacle) throws Exception {
    obstructSliceOfN3(0, obstacle);
    rounds.run();
    assertEquals(List.of(), proposed);
    assertEquals(List.of(), replica("n2").closed().known());
  }

  @Test
  void blockedSlicesCauseNoRoundsAndCatchUpWhenTheirNodeReturns() throws Exception {
    obstructSliceOfN3(9, Obstacle.DOWN);
    rounds.run();
    for (String node : List.of("n1", "n2")) {
      replica(node).closed().decided(KEYSPACE, view.get().purgeHorizon(KEYSPACE), youngestMillis);
      replica(node).purge().run(List.of(new KeyspaceSlice(KEYSPACE, 0)));
    }
    youngestMillis += WAIT_MILLIS + 1;
    rounds.run();
    assertEquals(1, proposed.size());

    earlierRelease.clear();
    rounds.run();

    assertEquals(PurgeHorizon.ofAll(youngestMillis), view.get().purgeHorizon(KEYSPACE));
  }

  @Test
  void withRegionsTheCutoffPassesEachWriteAndThenRests() throws Exception {
    ClusterMetadata.Builder regional = view.get().metadata().toBuilder();
    for (var node : regional.getNodesBuilderList()) {
      node.setRegion(node.getId());
      regional.addRegionsBuilder().setName(node.getId()).setReplicas(1);
    }
    view.advance(regional.setEpoch(regional.getEpoch() + 1).build());
    rounds.run();
    for (FakeReplica each : replicas.values()) {
      each.closed().decided(KEYSPACE, view.get().purgeHorizon(KEYSPACE), 0);
      each.purge().run(List.of(new KeyspaceSlice(KEYSPACE, 0)));
    }

    for (int write = 0; write < 2; write++) {
      long writtenMillis = youngestMillis + RETENTION.toMillis();
      Row row = Row.of(new Stamp(HybridTime.ofMillis(writtenMillis), 0, 0, 0), ByteString.EMPTY);
      replicas.values().forEach(each -> each.with(KEY, row));
      proposed.clear();
      for (int run = 0; run < 10; run++) {
        youngestMillis += RETENTION.toMillis();
        rounds.run();
      }

      assertTrue(view.get().purgedMillis(KEYSPACE, 0) > writtenMillis);
      assertEquals(3, proposed.size());
    }
  }
}
