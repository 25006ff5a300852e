package io.capstan.server.strong.request;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.FreshnessRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.runtime.Threads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.strong.apply.ShardEntries;
import io.capstan.server.strong.log.FakeRuntime;
import io.capstan.server.strong.log.ReadMode;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.server.strong.log.ShardSettings;
import io.capstan.server.strong.raft.Disk;
import io.capstan.server.strong.raft.RaftCluster;
import io.capstan.server.strong.raft.SharedRaftCluster;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestLoop;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderReadsTest {
  private static RaftCluster shared;

  @TempDir Path directory;

  private RaftCluster cluster;
  private RaftCluster.Node leader;
  private final List<WriteBatcher> batchers = new ArrayList<>();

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
    leader = cluster.awaitLeader();
  }

  /** Replaces the shared cluster for a test that stops or breaks nodes. */
  private void useOwnCluster() {
    cluster = new RaftCluster(directory).startAll(Disk.commands());
    leader = cluster.awaitLeader();
  }

  @AfterEach
  void close() {
    batchers.forEach(WriteBatcher::close);
    if (cluster != shared) {
      cluster.close();
    }
  }

  @Test
  void aMajorityInTheLeadersTermConfirmsARead() {
    LeaderReads reads = reads(leader, batcher(leader), cluster.peers(), longTimeout());
    ReadPoint point = Await.result(reads.confirm(cluster.inSeconds(30), 1));
    assertEquals(ReadPoint.Path.TERM_CHECK, point.path());
    assertEquals(leader.group().term(), point.term());
    assertTrue(point.replicas().contains(leader.spec.nodeId()));
    assertTrue(point.replicas().size() >= 2, point.toString());
    assertTrue(point.byLeader());
  }

  @Test
  void aConfirmedReadSeesEveryWriteAcknowledgedBeforeIt() {
    WriteBatcher batcher = batcher(leader);
    LeaderReads reads = reads(leader, batcher, cluster.peers());
    for (int i = 0; i < 20; i++) {
      LogPosition written =
          Await.result(batcher.write(ShardEntries.put("k" + i), cluster.inSeconds(30))).position();
      ReadPoint point = Await.result(reads.confirm(cluster.inSeconds(30), 1));
      assertTrue(point.index() >= written.index(), point + " after " + written);
      assertTrue(leader.group().applied().index() >= point.index());
    }
  }

  @Test
  void oneRoundAnswersEveryReadThatWasQueuedBeforeItBegan() {
    List<Runnable> answers = new ArrayList<>();
    Set<Long> rounds = ConcurrentHashMap.newKeySet(); // Each round has its own nonce.
    PeerTerms held =
        (node, request) -> {
          rounds.add(request.getNonce());
          CompletableFuture<TermCheckResponse> answer = new CompletableFuture<>();
          synchronized (answers) {
            answers.add(
                () -> cluster.peers().termCheck(node, request).thenAccept(answer::complete));
          }
          return answer;
        };
    LeaderReads reads = reads(leader, batcher(leader), held, longTimeout());
    List<CompletionStage<ReadPoint>> asked = new ArrayList<>();
    asked.add(reads.confirm(cluster.inSeconds(30), 1));
    for (int i = 0; i < 50; i++) {
      asked.add(reads.confirm(cluster.inSeconds(30), 1));
    }
    assertEquals(1, rounds.size());
    release(answers, 2);
    Await.result(asked.get(0));
    assertFalse(asked.get(1).toCompletableFuture().isDone());
    Await.until("the second round asks", () -> rounds.size() == 2);
    release(answers, 4);
    asked.forEach(Await::result);
    assertEquals(2, rounds.size());
  }

  @Test
  void theOthersAreAskedWhenTheVoterOfTheLastRoundFallsSilent() {
    CompletableFuture<Boolean> queued = new CompletableFuture<>();
    List<String> asked = new CopyOnWriteArrayList<>();
    PeerTerms peers =
        (node, request) -> {
          asked.add(node);
          // In the first round only the first node answers, and from then on only the other one.
          boolean answers = asked.size() <= 2 ? asked.size() == 1 : !node.equals(asked.get(0));
          return answers
              ? queued.thenCompose(go -> cluster.peers().termCheck(node, request))
              : new CompletableFuture<>();
        };
    LeaderReads reads = reads(leader, batcher(leader), peers, longTimeout());
    CompletionStage<ReadPoint> first = reads.confirm(cluster.inSeconds(30), 1);
    CompletionStage<ReadPoint> second = reads.confirm(cluster.inSeconds(30), 1);
    queued.complete(true);
    assertTrue(Await.result(first).replicas().contains(asked.get(0)));
    assertEquals(ReadPoint.Path.TERM_CHECK, Await.result(second).path());
    assertTrue(Await.result(second).replicas().contains(asked.get(1)));
  }

  @Test
  void sparseRoundsAskOnlyTheLastMajorityAndAllVotersOncePerSecond() {
    AtomicInteger asked = new AtomicInteger();
    PeerTerms peers =
        (node, request) -> {
          asked.incrementAndGet();
          return cluster.peers().termCheck(node, request);
        };
    try (FakeRuntime fake = new FakeRuntime()) {
      LeaderReads reads =
          new LeaderReads(
              leader.group(),
              batcher(leader),
              peers,
              RaftCluster.CLUSTER_ID,
              longTimeout(),
              fake.runtime());
      List<Integer> requests = new ArrayList<>();
      for (int round = 0; round < 5; round++) {
        Await.result(reads.confirm(cluster.inSeconds(30), 1));
        requests.add(asked.getAndSet(0));
        fake.advance(Duration.ofMillis(400));
      }
      assertEquals(List.of(2, 1, 1, 2, 1), requests);
    }
  }

  @Test
  void onlyAReadThatBeganOnAnEventLoopResumesOnOne() {
    try (TestLoop loop = new TestLoop()) {
      for (boolean beganOnLoop : List.of(true, false)) {
        CompletableFuture<Boolean> answer = new CompletableFuture<>();
        PeerTerms held =
            (node, request) -> {
              TermCheckResponse response = Await.result(cluster.peers().termCheck(node, request));
              return answer.thenApply(due -> response);
            };
        WriteBatcher batcher = batcher(leader);
        Await.until("the log is applied", leader.group()::hasAppliedItsLog);
        LeaderReads reads = reads(leader, batcher, held, longTimeout());
        CompletableFuture<Boolean> onLoop = new CompletableFuture<>();
        Supplier<?> read =
            () ->
                reads
                    .confirm(cluster.inSeconds(30), 1)
                    .thenRun(() -> onLoop.complete(!Threads.mayBlock()));
        var unused = beganOnLoop ? loop.inIteration(read) : read.get();

        loop.inIteration(() -> answer.complete(true));

        assertEquals(beganOnLoop, Await.result(onLoop));
      }
    }
  }

  @Test
  void aHigherTermAtThePeersDoesNotConfirm() {
    assertGoesThroughTheLog(answer -> changed(answer, 1, answer.getTerms(0).getPeerId()));
  }

  @Test
  void aLowerTermAtThePeersDoesNotConfirm() {
    assertGoesThroughTheLog(answer -> changed(answer, -1, answer.getTerms(0).getPeerId()));
  }

  @Test
  void aPeerThatWasWipedDoesNotConfirm() {
    assertGoesThroughTheLog(answer -> changed(answer, 0, "n1.d2"));
  }

  @Test
  void anAnswerToAnotherRoundDoesNotConfirm() {
    assertGoesThroughTheLog(answer -> answer.toBuilder().setNonce(answer.getNonce() + 1).build());
  }

  @Test
  void aReadFallsBackToTheLogIfPeersAreSilent() {
    LeaderReads reads = reads((node, request) -> new CompletableFuture<>());
    assertEquals(ReadPoint.Path.LOG, Await.result(reads.confirm(cluster.inSeconds(30), 1)).path());
  }

  @Test
  void aReadFallsBackToTheLogIfPeerCallsThrow() {
    LeaderReads reads =
        reads((node, request) -> {
          throw new IllegalStateException("no channel to " + node);
        });
    assertEquals(ReadPoint.Path.LOG, Await.result(reads.confirm(cluster.inSeconds(30), 1)).path());
  }

  @Test
  void leadershipIsConfirmedDespiteOneSilentPeer() {
    AtomicInteger asked = new AtomicInteger();
    LeaderReads reads =
        reads(
            leader,
            batcher(leader),
            (node, request) ->
                asked.getAndIncrement() % 2 == 0
                    ? new CompletableFuture<>()
                    : cluster.peers().termCheck(node, request),
            longTimeout());
    assertEquals(
        ReadPoint.Path.TERM_CHECK, Await.result(reads.confirm(cluster.inSeconds(30), 1)).path());
  }

  @Test
  void barrierModeReadsThroughTheLogWithoutQueryingPeers() {
    WriteBatcher batcher = batcher(leader);
    LeaderReads reads =
        reads(
            leader,
            batcher,
            (node, request) -> {
              throw new AssertionError("asked " + node);
            },
            barrierMode());
    assertEquals(ReadPoint.Path.LOG, Await.result(reads.confirm(cluster.inSeconds(30), 1)).path());
    assertEquals(1, batcher.entryCount());
  }

  @Test
  void freshnessProbesWriteNoEntryEvenInBarrierMode() {
    ShardSettings settings = barrierMode();
    String clusterId = RaftCluster.CLUSTER_ID;
    ReplicaRuntime runtime = cluster.runtime();
    try (StrongShard shard =
        StrongShard.start(
            leader.group(), cluster.peers(), RaftCluster.NO_PROBES, clusterId, settings, runtime)) {
      FreshnessHandler handler =
          new FreshnessHandler(lineage -> Optional.of(shard), clusterId, runtime);
      FreshnessRequest followers =
          FreshnessRequest.newBuilder()
              .setClusterId(clusterId)
              .addGroups(RaftCluster.LINEAGE)
              .build();
      assertTrue(Await.result(handler.answer(followers)).getIndices(0).getConfirmed());
      new FreshnessProbe(
              leader.spec.nodeId(),
              clusterId,
              () -> List.of(shard),
              (node, request) -> handler.answer(request),
              runtime)
          .probe();
      Await.until(
          "the leader has a staleness bound", () -> shard.stalenessBoundMillis().isPresent());
      assertEquals(0, shard.batcher().entryCount());
    }
  }

  @Test
  void aFollowerDoesNotConfirm() {
    RaftCluster.Node follower = cluster.awaitFollower();
    LeaderReads reads = reads(follower, batcher(follower), cluster.peers());
    var refusal = Await.failure(reads.confirm(cluster.inSeconds(30), 1));
    assertEquals(Failure.NOT_LEADER, refusal.failure());
    assertEquals(leader.spec.nodeId(), refusal.error().getTryNode());
  }

  @Test
  void aLeaderWithoutAMajorityServesNoRead() {
    useOwnCluster();
    LeaderReads reads = reads(cluster.peers());
    stopOthers();
    Failure failure = Await.code(reads.confirm(cluster.inSeconds(3), 1));
    assertTrue(failure == Failure.UNAVAILABLE || failure == Failure.NOT_LEADER, failure.toString());
  }

  @Test
  void aLeaderThatStepsDownWhileItsPeersAnswerServesNoRead() {
    useOwnCluster();
    List<Runnable> answers = new ArrayList<>();
    PeerTerms late =
        (node, request) -> {
          TermCheckResponse sameTerm = Await.result(cluster.peers().termCheck(node, request));
          CompletableFuture<TermCheckResponse> answer = new CompletableFuture<>();
          synchronized (answers) {
            answers.add(() -> answer.complete(sameTerm));
          }
          return answer;
        };
    var read =
        reads(leader, batcher(leader), late, longTimeout()).confirm(cluster.inSeconds(60), 1);
    stopOthers();
    Await.until("the leader has stepped down", () -> leader.group().refusal() != null);
    release(answers, 2);
    Failure failure = Await.code(read);
    assertTrue(failure == Failure.UNAVAILABLE || failure == Failure.NOT_LEADER, failure.toString());
  }

  @Test
  void aNewLeaderServesNoReadBeforeItHasAppliedAnEntryOfItsTerm() {
    useOwnCluster();
    List<RaftCluster.Node> others = cluster.running().filter(node -> node != leader).toList();
    others.forEach(node -> node.disk.hold());
    try {
      Await.result(batcher(leader).write(ShardEntries.put("k"), cluster.inSeconds(30)));
      cluster.stop(leader.spec.nodeId());
      Await.until(
          "another node leads", () -> others.stream().anyMatch(n -> n.group().status().leader()));
      RaftCluster.Node next =
          others.stream().filter(n -> n.group().status().leader()).findFirst().orElseThrow();
      List<String> asked = new CopyOnWriteArrayList<>();
      PeerTerms peers =
          (node, request) -> {
            asked.add(node);
            return cluster.peers().termCheck(node, request);
          };
      LeaderReads reads = reads(next, batcher(next), peers);
      CapstanException refusal = Await.failure(reads.confirm(cluster.inSeconds(30), 1));
      assertEquals(Failure.UNAVAILABLE, refusal.failure());
      assertTrue(refusal.error().getMessage().contains("not ready yet"), refusal::toString);
      assertEquals(List.of(), asked);
    } finally {
      others.forEach(node -> node.disk.release());
    }
  }

  /**
   * Asserts that altered responses do not confirm leadership, so the read falls back to the log.
   */
  private void assertGoesThroughTheLog(UnaryOperator<TermCheckResponse> change) {
    PeerTerms changed =
        (node, request) -> cluster.peers().termCheck(node, request).thenApply(change);
    ReadPoint point = Await.result(reads(changed).confirm(cluster.inSeconds(30), 1));
    assertEquals(ReadPoint.Path.LOG, point.path());
  }

  private static TermCheckResponse changed(TermCheckResponse answer, long by, String peerId) {
    TermCheckResponse.Builder changed = answer.toBuilder();
    changed.getTermsBuilder(0).setTerm(answer.getTerms(0).getTerm() + by).setPeerId(peerId);
    return changed.build();
  }

  private void stopOthers() {
    cluster
        .running()
        .filter(node -> node != leader)
        .map(node -> node.spec.nodeId())
        .toList()
        .forEach(cluster::stop);
  }

  private static void release(List<Runnable> answers, int count) {
    Await.until(
        count + " are asked",
        () -> {
          synchronized (answers) {
            return answers.size() == count;
          }
        });
    List<Runnable> due;
    synchronized (answers) {
      due = List.copyOf(answers);
    }
    due.forEach(Runnable::run);
  }

  private static ShardSettings longTimeout() {
    return settings(ShardSettings.defaults().readMode(), Await.LONGEST);
  }

  private static ShardSettings barrierMode() {
    return settings(ReadMode.BARRIER, Await.LONGEST);
  }

  private static ShardSettings settings(ReadMode mode, Duration termCheckTimeout) {
    ShardSettings d = ShardSettings.defaults();
    return new ShardSettings(
        mode,
        d.entryCommandsMax(),
        d.entryBytesTarget(),
        d.queueMax(),
        d.queueBytesMax(),
        d.readsMax(),
        d.retryAfterMillis(),
        termCheckTimeout,
        d.sessionWaitMax());
  }

  private LeaderReads reads(PeerTerms peers) {
    return reads(leader, batcher(leader), peers);
  }

  private LeaderReads reads(RaftCluster.Node node, WriteBatcher batcher, PeerTerms peers) {
    return reads(node, batcher, peers, ShardSettings.defaults());
  }

  private LeaderReads reads(
      RaftCluster.Node node, WriteBatcher batcher, PeerTerms peers, ShardSettings settings) {
    return new LeaderReads(
        node.group(), batcher, peers, RaftCluster.CLUSTER_ID, settings, cluster.runtime());
  }

  private WriteBatcher batcher(RaftCluster.Node node) {
    WriteBatcher batcher =
        WriteBatcher.start(
            node.spec.nodeId(), node.group(), ShardSettings.defaults(), cluster.runtime());
    batchers.add(batcher);
    return batcher;
  }
}
