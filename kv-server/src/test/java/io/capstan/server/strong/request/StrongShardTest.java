package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ShardEntry;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.FreshnessResponse;
import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse.GroupTerm;
import io.capstan.protocol.StageText;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.observability.stages.Breakdown;
import io.capstan.server.strong.apply.ShardEntries;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.Disk;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.SharedRaftCluster;
import io.capstan.server.strong.scheduling.QueueLimit;
import io.capstan.server.testing.Await;
import io.capstan.v1.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StrongShardTest {
  private static RaftCluster shared;

  @TempDir Path directory;

  private RaftCluster cluster;
  private final Map<String, StrongShard> shards = new HashMap<>();
  private StrongShard leader;
  private StrongShard follower;
  private final AtomicInteger termChecks = new AtomicInteger();
  private volatile PeerFreshness probes =
      (node, request) -> freshnessHandler(leader).answer(request);

  @BeforeAll
  static void startSharedCluster(@TempDir Path root) {
    shared = SharedRaftCluster.start(root);
  }

  @AfterAll
  static void closeSharedCluster() {
    shared.close();
  }

  @BeforeEach
  void start() {
    cluster = shared;
    startShards();
  }

  /** Replaces the shared cluster for a test that stops or breaks nodes. */
  private void useOwnCluster() {
    shards.values().forEach(StrongShard::close);
    cluster = new RaftCluster(directory).withStableLeader().startAll(Disk.commands());
    startShards();
  }

  private void startShards() {
    cluster.running().forEach(node -> shards.put(node.spec.nodeId(), shard(node, Await.LONGEST)));
    leader = shardOf(cluster.awaitLeader());
    follower = shardOf(cluster.awaitFollower());
    // A starting shard serves no reads until it has applied its log, with earlier tests' writes.
    follower.group().readers().recordRead();
    Await.until(
        "the replicas have applied their logs",
        () -> leader.group().catchUpError() == null && follower.group().catchUpError() == null);
  }

  @AfterEach
  void close() {
    shards.values().forEach(StrongShard::close);
    if (cluster != shared) {
      cluster.close();
    }
  }

  @Test
  void concurrentWritesAreBatchedIntoFewEntries() {
    List<CompletionStage<CommandResult>> writes = new ArrayList<>();
    for (int i = 0; i < 500; i++) {
      writes.add(leader.write(ShardEntries.put("k" + i), cluster.inSeconds(30)));
    }
    for (int i = 0; i < 500; i++) {
      CommandResult written = Await.result(writes.get(i));
      assertEquals("k" + i, written.outcome().getVersion().toStringUtf8());
    }
    long entries = leader.batcher().entryCount();
    assertTrue(entries < 100, entries + " entries");
  }

  @Test
  void aFollowerRefusesWrites() {
    assertEquals(
        Failure.NOT_LEADER,
        Await.code(follower.write(ShardEntries.put("k"), cluster.inSeconds(30))));
  }

  @Test
  void aStrongReadIsConfirmedAtTheLeaderAndRefusedElsewhere() {
    assertEquals(
        ReadPoint.Path.TERM_CHECK, Await.result(read(leader, Level.LEVEL_STRONG, 0, 0)).path());
    assertEquals(Failure.NOT_LEADER, Await.code(read(follower, Level.LEVEL_STRONG, 0, 0)));
  }

  @Test
  void aFollowerAndItsLeaderConfirmAReadWithoutARound() {
    long written = write();
    ReadPoint point = Await.result(followerRead(follower));
    assertTrue(point.index() >= written);
    assertFalse(point.byLeader());
    assertEquals(
        Set.of(leader.group().nodeId(), follower.group().nodeId()), Set.copyOf(point.replicas()));
    assertEquals(0, termChecks.get());
    assertTrue(Await.result(followerRead(leader)).byLeader());
  }

  @Test
  void aSenderOfAnotherDiskTermOrGroupDoesNotSpareTheRound() {
    GroupTerm own = TermCheckHandler.term(follower.group());
    for (GroupTerm.Builder other :
        List.of(
            own.toBuilder().setPeerId(follower.group().nodeId() + ".d2"),
            own.toBuilder().setTerm(own.getTerm() + 1),
            own.toBuilder().setTerm(own.getTerm() - 1),
            own.toBuilder().setGroup(12345))) {
      termChecks.set(0);
      probes =
          (node, request) ->
              freshnessHandler(leader).answer(request.toBuilder().setTerms(0, other).build());
      Await.result(followerRead(follower));
      assertTrue(termChecks.get() > 0, other::toString);
    }
  }

  @Test
  void aFollowerRedirectsAReadUnlessTheAnswerConfirmsItsOwnCheck() {
    List<Consumer<FreshnessResponse.Builder>> changes =
        List.of(
            answer -> answer.setNonce(answer.getNonce() + 1),
            answer -> answer.getIndicesBuilder(0).setConfirmed(false),
            answer -> answer.getIndicesBuilder(0).setTerm(leader.group().term() + 1),
            answer -> {
              throw new IllegalStateException("the connection was lost");
            });
    for (var change : changes) {
      probes =
          (node, request) ->
              freshnessHandler(leader)
                  .answer(request)
                  .thenApply(answer -> {
                    var changed = answer.toBuilder();
                    change.accept(changed);
                    return changed.build();
                  });
      CapstanException refusal = Await.failure(followerRead(follower));
      assertEquals(Failure.NOT_LEADER, refusal.failure());
      assertEquals(leader.group().nodeId(), refusal.error().getTryNode());
    }
  }

  @Test
  void aLaggingFollowerRedirectsReadsAtOnceUntilItHasCaughtUp() {
    RaftCluster.Node node = cluster.awaitFollower();
    try (StrongShard shard = shard(node, Duration.ZERO)) {
      Await.result(followerRead(follower));
      node.disk.hold();
      write();
      assertEquals(Failure.NOT_LEADER, Await.code(followerRead(shard)));
      assertTrue(followerRead(shard).toCompletableFuture().isCompletedExceptionally());
      node.disk.release();
      Await.result(followerRead(follower));
      Await.result(followerRead(shard));
    } finally {
      node.disk.release();
    }
  }

  @Test
  void aFollowerLearnsOfNoCommitBeforeItsLeaderHasAppliedIt() {
    RaftCluster.Node slow = cluster.awaitLeader();
    RaftGroup other = cluster.awaitFollower().group();
    long applied = write();
    byte[] entry = EntryCodec.encode(ShardEntry.getDefaultInstance());
    slow.disk.hold();
    try {
      for (int i = 1; i <= 5; i++) {
        long index = applied + i;
        var unused = slow.group().submit(entry);
        Await.until(
            "the entry is committed and replicated",
            () -> slow.group().status().committed() >= index && other.durableIndex() >= index);
      }
      assertTrue(other.status().committed() <= applied);
    } finally {
      slow.disk.release();
    }
    assertEquals(applied + 5, Await.result(followerRead(follower)).index());
  }

  @Test
  void aFollowerThatIsBehindDoesNotBlameOnlyItsLeader() {
    String self = follower.group().nodeId();
    Disk lagging = cluster.node(self).disk;
    lagging.hold();
    try {
      long index = write();
      Await.until(
          "the follower knows of the commit", () -> follower.group().committedIndex() >= index);

      assertEquals("apply 1.0 ms", followersWait(index));
      assertEquals(
          "replication 1.0 ms (%s, %s)".formatted(leader.group().nodeId(), self),
          followersWait(index + 100));
    } finally {
      lagging.release();
    }
  }

  private String followersWait(long floorIndex) {
    Breakdown time = new Breakdown();
    follower.readWait(floorIndex).explain(0, 1_000_000, time);
    return StageText.of(time.stages());
  }

  private long write() {
    return Await.result(leader.write(ShardEntries.put("k"), cluster.inSeconds(30)))
        .position()
        .index();
  }

  private CompletionStage<ReadPoint> followerRead(StrongShard shard) {
    return shard.followerReadPoint(cluster.inSeconds(30), 1);
  }

  @Test
  void aSessionReadWaitsForItsFloor() {
    CommandResult written =
        Await.result(leader.write(ShardEntries.put("k"), cluster.inSeconds(30)));
    long floor = written.position().index();
    ReadPoint point = Await.result(read(follower, Level.LEVEL_SESSION, floor, 0));
    assertEquals(ReadPoint.Path.LOCAL, point.path());
    assertTrue(point.index() >= floor);
    assertEquals(List.of(follower.group().nodeId()), point.replicas());
    assertTrue(follower.visibleIndex() >= floor);
  }

  @Test
  void aSessionReadThatCannotCatchUpIsRefusedAfterAShortWait() {
    Duration wait = ShardSettings.defaults().sessionWaitMax();
    try (StrongShard shard = shard(cluster.awaitFollower(), wait)) {
      CompletionStage<ReadPoint> read = read(shard, Level.LEVEL_SESSION, 1_000_000, 0);

      assertEquals(Failure.NOT_CAUGHT_UP, Await.code(read));
    }
  }

  @Test
  void aSessionReadWithAnEvictedFloorIsUpgradedToStrong() {
    long floor = StrongShard.FLOOR_READ_STRONG;
    assertEquals(Failure.NOT_LEADER, Await.code(read(follower, Level.LEVEL_SESSION, floor, 0)));
    assertEquals(
        ReadPoint.Path.TERM_CHECK,
        Await.result(read(leader, Level.LEVEL_SESSION, floor, 0)).path());
  }

  @Test
  void anEventualReadIsServedLocally() {
    ReadPoint point = Await.result(read(follower, Level.LEVEL_EVENTUAL, 0, 0));
    assertEquals(ReadPoint.Path.LOCAL, point.path());
    assertEquals(OptionalLong.empty(), point.stalenessBoundMillis());
  }

  @Test
  void theLeaderLogsATickAndAFollowerRedirectsIt() {
    long before = leader.visibleIndex();
    ReadPoint point = Await.result(leader.tick(cluster.inSeconds(30), QueueLimit.NO_KEYSPACE));
    assertEquals(ReadPoint.Path.LOG, point.path());
    assertTrue(point.index() > before);
    CapstanException refusal =
        Await.failure(follower.tick(cluster.inSeconds(30), QueueLimit.NO_KEYSPACE));
    assertEquals(Failure.NOT_CAUGHT_UP, refusal.failure());
    assertEquals(leader.group().nodeId(), refusal.error().getTryNode());
  }

  @Test
  void aBoundedReadAtAFollowerNeedsAProof() {
    assertEquals(
        Failure.BOUND_NOT_MET,
        Await.code(follower.readPoint(Level.LEVEL_BOUNDED, 0, 60_000, cluster.inSeconds(1), 1)));
    probe(follower);
    Await.until("the probe proved a bound", () -> follower.stalenessBoundMillis().isPresent());
    ReadPoint point = Await.result(read(follower, Level.LEVEL_BOUNDED, 0, 60_000));
    assertEquals(ReadPoint.Path.LOCAL, point.path());
    assertTrue(point.stalenessBoundMillis().orElseThrow() <= 60_000);
  }

  @Test
  void theFirstBoundedReadAtAFollowerStartsAProbeAndIsServed() {
    try (FreshnessProbe probe = probeOf(follower)) {
      follower.onFreshnessDemand(() -> probe.wake(follower));
      probe.start(Duration.ofHours(1), false);
      CommandResult written =
          Await.result(leader.write(ShardEntries.put("k"), cluster.inSeconds(30)));
      ReadPoint point = Await.result(read(follower, Level.LEVEL_BOUNDED, 0, 60_000));
      assertEquals(ReadPoint.Path.LOCAL, point.path());
      assertTrue(point.index() >= written.position().index());
    }
  }

  @Test
  void otherReadsRequestProbesOnlyForAReceiptAndDoNotDependOnThem() {
    Await.result(read(follower, Level.LEVEL_EVENTUAL, 0, 0));
    Await.result(read(follower, Level.LEVEL_SESSION, 0, 0));
    assertFalse(follower.demand().isActive());
    Await.result(follower.refreshStalenessBound(cluster.inSeconds(30)));
    assertTrue(follower.demand().isActive());
    assertEquals(OptionalLong.empty(), follower.stalenessBoundMillis());
  }

  @Test
  void continuousProbingNeedsNoRead() {
    try (FreshnessProbe probe = probeOf(follower)) {
      probe.start(Duration.ofMillis(10), true);
      Await.until("a bound is proved", () -> follower.stalenessBoundMillis().isPresent());
    }
  }

  @Test
  void aBoundedReadAtTheLeaderIsConfirmedWhenNothingIsProved() {
    assertEquals(
        ReadPoint.Path.TERM_CHECK, Await.result(read(leader, Level.LEVEL_BOUNDED, 0, 1)).path());
  }

  @Test
  void boundedReadsThatALaggingFollowerRefusesCostTheLeaderNoRoundEach() {
    useOwnCluster();
    Disk lagging = cluster.node(follower.group().nodeId()).disk;
    lagging.hold();
    try {
      write();
      probe(follower);
      probe(leader);
      Await.until("the leader has a bound", () -> leader.stalenessBoundMillis().isPresent());
      assertEquals(
          Failure.BOUND_NOT_MET,
          Await.code(follower.readPoint(Level.LEVEL_BOUNDED, 0, 600_000, cluster.inSeconds(1), 1)));
      for (int i = 0; i < 100; i++) {
        ReadPoint point = Await.result(read(leader, Level.LEVEL_BOUNDED, 0, 600_000));
        assertEquals(ReadPoint.Path.LOCAL, point.path());
      }
    } finally {
      lagging.release();
    }
  }

  @Test
  void aLeadersOwnBoundComesFromItsOwnConfirmation() {
    probe(leader);
    Await.until(
        "the leader has a staleness bound", () -> leader.stalenessBoundMillis().isPresent());
  }

  @Test
  void aProbeProvesNothingWhenTheAnswerDoesNotConfirm() {
    List<FreshnessRequest> asked = new ArrayList<>();
    CompletableFuture<FreshnessResponse> delivered = new CompletableFuture<>();
    PeerFreshness held =
        (node, request) -> {
          asked.add(request);
          return delivered;
        };
    new FreshnessProbe(
            follower.group().nodeId(),
            RaftCluster.CLUSTER_ID,
            () -> List.of(follower),
            held,
            cluster.runtime())
        .probe();
    FreshnessResponse refused = Await.result(freshnessHandler(follower).answer(asked.get(0)));
    assertFalse(refused.getIndices(0).getConfirmed());
    long named = refused.getIndices(0).getIndex();
    Await.result(follower.group().awaitApplied(named, cluster.inSeconds(30)));
    delivered.complete(refused); // the probe handles the response on this thread
    assertEquals(OptionalLong.empty(), follower.stalenessBoundMillis());
  }

  @Test
  void theFreshnessIndexCoversAllAcknowledgedWrites() {
    long written =
        Await.result(leader.write(ShardEntries.put("k"), cluster.inSeconds(30))).position().index();
    FreshnessRequest request =
        FreshnessRequest.newBuilder()
            .setClusterId(RaftCluster.CLUSTER_ID)
            .setNonce(3)
            .addGroups(RaftCluster.LINEAGE)
            .addGroups(12345)
            .build();
    var answer = Await.result(freshnessHandler(leader).answer(request));
    assertEquals(3, answer.getNonce());
    assertTrue(answer.getIndices(0).getConfirmed());
    assertTrue(answer.getIndices(0).getIndex() >= written);
    assertEquals(false, answer.getIndices(1).getConfirmed());
  }

  @Test
  void aTermAnswerIsZeroForAGroupThatDoesNotRunHere() {
    RaftCluster.Node node = cluster.awaitFollower();
    TermCheckHandler terms = new TermCheckHandler(node.host.orElseThrow(), RaftCluster.CLUSTER_ID);
    TermCheckRequest request =
        TermCheckRequest.newBuilder()
            .setClusterId(RaftCluster.CLUSTER_ID)
            .addGroups(RaftCluster.LINEAGE)
            .addGroups(12345)
            .build();
    GroupTerm here = terms.answer(request).getTerms(0);
    assertEquals(node.group().term(), here.getTerm());
    assertEquals(node.spec.peerId(), here.getPeerId());
    assertEquals(0, terms.answer(request).getTerms(1).getTerm());
    assertEquals(
        0, terms.answer(request.toBuilder().setClusterId("other").build()).getTermsCount());
  }

  @Test
  void aFailedReplicaServesNoReadAndAnswersTermZero() {
    useOwnCluster();
    RaftCluster.Node node = cluster.awaitFollower();
    TermCheckHandler terms = new TermCheckHandler(node.host.orElseThrow(), RaftCluster.CLUSTER_ID);
    node.disk.refuseAll();
    Await.result(leader.write(ShardEntries.put("k"), cluster.inSeconds(30)));
    Await.until("the replica failed", () -> node.group().status().failure() != null);
    assertEquals(Failure.REPLICA_FAILED, Await.code(read(follower, Level.LEVEL_EVENTUAL, 0, 0)));
    assertEquals(Failure.REPLICA_FAILED, Await.code(read(follower, Level.LEVEL_SESSION, 0, 0)));
    TermCheckRequest request =
        TermCheckRequest.newBuilder()
            .setClusterId(RaftCluster.CLUSTER_ID)
            .addGroups(RaftCluster.LINEAGE)
            .build();
    assertEquals(0, terms.answer(request).getTerms(0).getTerm());
  }

  private void probe(StrongShard shard) {
    probeOf(shard).probe();
  }

  private FreshnessProbe probeOf(StrongShard shard) {
    return new FreshnessProbe(
        shard.group().nodeId(),
        RaftCluster.CLUSTER_ID,
        () -> List.of(shard),
        (node, request) ->
            freshnessHandler(Optional.ofNullable(shards.get(node)).orElseThrow()).answer(request),
        cluster.runtime());
  }

  private FreshnessHandler freshnessHandler(StrongShard shard) {
    return new FreshnessHandler(
        lineage -> lineage == shard.group().lineage() ? Optional.of(shard) : Optional.empty(),
        RaftCluster.CLUSTER_ID,
        cluster.runtime());
  }

  private CompletionStage<ReadPoint> read(
      StrongShard shard, Level level, long floor, long boundMillis) {
    return shard.readPoint(level, floor, boundMillis, cluster.inSeconds(30), 1);
  }

  private StrongShard shardOf(RaftCluster.Node node) {
    return Optional.ofNullable(shards.get(node.spec.nodeId())).orElseThrow();
  }

  private StrongShard shard(RaftCluster.Node node, Duration sessionWaitMax) {
    ShardSettings d = ShardSettings.defaults();
    ShardSettings settings =
        new ShardSettings(
            d.readMode(),
            d.entryCommandsMax(),
            d.entryBytesTarget(),
            d.queueMax(),
            d.queueBytesMax(),
            d.readsMax(),
            d.retryAfterMillis(),
            Await.LONGEST,
            sessionWaitMax);
    return StrongShard.start(
        node.group(),
        (peer, request) -> {
          termChecks.incrementAndGet();
          return cluster.peers().termCheck(peer, request);
        },
        (peer, request) -> probes.freshness(peer, request),
        RaftCluster.CLUSTER_ID,
        settings,
        cluster.runtime());
  }
}
