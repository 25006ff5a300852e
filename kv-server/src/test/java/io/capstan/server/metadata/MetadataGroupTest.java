package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.peer.v1.ProposeRequest;
import io.capstan.peer.v1.ProposeResponse;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.FakeTimers;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataGroupTest {
  private static final MetadataCommand COMMAND = Clusters.create("a");
  private static final MetadataResult DONE = MetadataTransition.apply(Clusters.formed(), COMMAND);

  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private final MetadataGroup group =
      new MetadataGroup(view, peers, Await.LONGEST, Timers.system());

  @BeforeEach
  void form() {
    view.advance(Clusters.formed());
  }

  /** A local replica with a fixed response. */
  private record Replica(String leader, CompletionStage<Object> answer)
      implements MetadataGroup.Log {
    static Replica refusing(String leader, Failure failure) {
      return new Replica(
          leader, CompletableFuture.failedFuture(CapstanException.of(failure, "refused")));
    }

    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      return answer;
    }
  }

  /** A leader that records the submitted entries. */
  private static final class Leader implements MetadataGroup.Log {
    final List<byte[]> entries = new ArrayList<>();

    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      entries.add(entry);
      return CompletableFuture.completedFuture(DONE);
    }

    @Override
    public String leader() {
      return "n1";
    }
  }

  @Test
  void aQuorumThatAReplicaCouldMisreadIsNotLogged() {
    Leader leader = new Leader();
    group.open(leader);
    var command = MetadataCommand.newBuilder();

    command.getAlterKeyspaceBuilder().setName("eventual").setWriteQuorumValue(99);
    assertEquals(Failure.INVALID_ARGUMENT, Await.failure(group.propose(command.build())).failure());
    command.getAlterKeyspaceBuilder().setWriteQuorum(Quorum.QUORUM_LOCAL_MAJORITY);
    assertEquals(
        Failure.VERSION_UNSUPPORTED, Await.failure(group.propose(command.build())).failure());
    assertEquals(List.of(), leader.entries);
  }

  @Test
  void onlyARefusedChangeIsRepeatedDuringATransferBetweenRegions() {
    var regional = DONE.getMetadata().toBuilder();
    regional.addRegionsBuilder().setName("eu").setReplicas(1);
    view.advance(regional.build());
    view.roundTrips().record("n2", Duration.ofMillis(300).toNanos());
    FakeTimers time = new FakeTimers();
    var distant = new MetadataGroup(view, peers, Await.LONGEST, time);
    distant.open(Replica.refusing("n1", Failure.OUTCOME_UNKNOWN));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(distant.propose(COMMAND)));

    distant.open(Replica.refusing("n1", Failure.UNAVAILABLE));
    var tooEarly = distant.propose(COMMAND);
    time.advance(Duration.ofSeconds(3));
    time.advance(Duration.ofSeconds(1));
    var inTime = distant.propose(COMMAND);
    distant.open(new Leader());
    time.advance(Duration.ofSeconds(1));

    assertEquals(Failure.UNAVAILABLE, Await.code(tooEarly));
    assertEquals(DONE, Await.result(inTime));
  }

  @Test
  void readingTheLatestStateLogsAnEntryInFormat1() {
    Leader leader = new Leader();
    group.open(leader);
    assertEquals(DONE.getMetadata(), Await.result(group.latest()).metadata());
    assertEquals(1, leader.entries.get(0)[0]);
  }

  @Test
  void newFeaturesAreRefusedWhileADowngradeIsPossible() {
    Leader leader = new Leader();
    group.open(leader);
    view.advance(DONE.getMetadata());
    group.setDowngradeGuard(feature -> false);
    MetadataCommand tagged =
        MetadataCommand.newBuilder()
            .setCreateKeyspace(COMMAND.getCreateKeyspace().toBuilder().setHashTags(true))
            .build();
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(group.propose(tagged)));
    assertEquals(DONE, Await.result(group.propose(COMMAND)));
    assertEquals(1, leader.entries.size());
  }

  @Test
  void registersAreRefusedUntilAllMembersSupportThem() {
    Leader leader = new Leader();
    group.open(leader);
    MetadataCommand registers =
        MetadataCommand.newBuilder()
            .setCreateKeyspace(
                COMMAND.getCreateKeyspace().toBuilder().setLinearizableRegister(true))
            .build();
    greets(1, Feature.LATEST_FORMAT);
    greets(2, Feature.LATEST_FORMAT);
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(group.propose(registers)));
    greets(3, Feature.REGISTERS.format() - 1);
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(group.propose(registers)));
    assertEquals(
        Failure.VERSION_UNSUPPORTED,
        Await.code(group.proposeHere(registers)),
        "when a node of an earlier release forwards the proposal");
    assertEquals(List.of(), leader.entries);
    greets(3, Feature.REGISTERS.format());
    view.advance(DONE.getMetadata());
    assertEquals(DONE, Await.result(group.propose(registers)));
  }

  @Test
  void aMemberThatIsDownDoesNotBlockAFeatureOfTheClustersFormat() {
    group.open(new Leader());
    view.advance(DONE.getMetadata().toBuilder().setFormat(Feature.CLUSTER_FORMAT.format()).build());
    var siblings = COMMAND.toBuilder();
    siblings.getCreateKeyspaceBuilder().setSiblings(true);
    assertEquals(DONE, Await.result(group.propose(siblings.build())));
  }

  private void greets(int number, int format) {
    HelloResponse greeting =
        HelloResponse.newBuilder().setNode(Clusters.node(number)).setMetadataFormat(format).build();
    peers.answers(Clusters.node(number).getAddress(), request -> greeting);
  }

  @Test
  void aLocalProposalCompletesOnceTheViewHasTheChange() {
    group.open(new Replica("n1", CompletableFuture.completedFuture(DONE)));
    CompletableFuture<MetadataResult> proposed = group.propose(COMMAND).toCompletableFuture();
    assertFalse(proposed.isDone());
    view.advance(DONE.getMetadata());
    assertEquals(DONE, Await.result(proposed));
    assertEquals(List.of(), peers.called);
  }

  @Test
  void aChangeNotAppliedLocallyInTimeHasAnUnknownOutcome() {
    var shortTimeout = new MetadataGroup(view, peers, Duration.ofMillis(1), Timers.system());
    shortTimeout.open(new Replica("n1", CompletableFuture.completedFuture(DONE)));
    CapstanException refusal = Await.failure(shortTimeout.propose(COMMAND));
    assertEquals(Failure.OUTCOME_UNKNOWN, refusal.failure());
    assertTrue(
        refusal.error().getMessage().contains("the change was committed"), refusal::toString);
  }

  @Test
  void aRefusedCommandFailsWithItsRefusal() {
    MetadataResult refused = MetadataTransition.apply(Clusters.formed(), Clusters.drop("none"));
    group.open(new Replica("n1", CompletableFuture.completedFuture(refused)));
    assertEquals(Failure.KEYSPACE_UNKNOWN, Await.code(group.propose(Clusters.drop("none"))));
  }

  @Test
  void aFollowerForwardsAProposalToItsLeader() {
    group.open(Replica.refusing("n3", Failure.NOT_LEADER));
    answerAt("n3");
    view.advance(DONE.getMetadata());
    assertEquals(DONE, Await.result(group.propose(COMMAND)));
    assertEquals(List.of("n3"), peers.called);
  }

  @Test
  void theResultOfAProposalIsPublishedImmediately() {
    group.setListener(view::advance);
    group.open(new Replica("n1", CompletableFuture.completedFuture(DONE)));
    assertEquals(DONE, Await.result(group.propose(COMMAND)));
    assertEquals(DONE.getMetadata(), view.get().metadata());
  }

  @Test
  void aReplicaWithoutALeaderTriesTheOtherMembers() {
    group.open(Replica.refusing("", Failure.NOT_LEADER));
    peers.fails("n1", Failure.NOT_LEADER, "not I");
    answerAt("n2");
    view.advance(DONE.getMetadata());
    assertEquals(DONE, Await.result(group.propose(COMMAND)));
    assertEquals(List.of("n1", "n2"), peers.called);
  }

  @Test
  void aNodeWithoutAReplicaTriesEachMemberInTurn() {
    peers.fails("n1", Failure.NOT_LEADER, "not I");
    answerAt("n3");
    view.advance(DONE.getMetadata());
    assertEquals(DONE, Await.result(group.propose(COMMAND)));
    assertEquals(List.of("n1", "n2", "n3"), peers.called);
  }

  @Test
  void anUnknownOutcomeIsNotProposedAgain() {
    peers.fails("n1", Failure.OUTCOME_UNKNOWN, "lost");
    answerAt("n2");
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(group.propose(COMMAND)));
    assertEquals(List.of("n1"), peers.called);

    group.open(Replica.refusing("n2", Failure.OUTCOME_UNKNOWN));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(group.propose(COMMAND)));
    assertEquals(List.of("n1"), peers.called);
  }

  @Test
  void aProposalWithoutALeaderIsUnavailable() {
    assertEquals(Failure.UNAVAILABLE, Await.code(group.propose(COMMAND)));
    assertEquals(List.of("n1", "n2", "n3"), peers.called);
  }

  @Test
  void aForwardedProposalIsNotForwardedAgain() {
    assertEquals(Failure.NOT_A_REPLICA, Await.code(group.proposeHere(COMMAND)));
    group.open(Replica.refusing("n3", Failure.NOT_LEADER));
    assertEquals(Failure.NOT_LEADER, Await.code(group.proposeHere(COMMAND)));
    assertEquals(List.of(), peers.called);
  }

  private void answerAt(String node) {
    peers.answers(
        node,
        request -> {
          assertEquals(Clusters.ID, ((ProposeRequest) request).getClusterId());
          assertEquals(COMMAND.toByteString(), ((ProposeRequest) request).getCommand());
          return ProposeResponse.newBuilder().setResult(DONE.toByteString()).build();
        });
  }
}
