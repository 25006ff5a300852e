package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static io.capstan.client.Outcomes.done;
import static io.capstan.client.Outcomes.failed;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Change;
import io.capstan.client.fake.DigestScript;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.KeyspaceDefinition;
import io.capstan.v1.AlterKeyspaceRequest;
import io.capstan.v1.CreateKeyspaceRequest;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the admin API against scripted nodes. */
final class AdminTest {
  /** Each change succeeds once in a new cluster. */
  private static final List<Function<Admin, CompletionStage<?>>> CHANGES =
      List.of(
          admin ->
              admin.createKeyspace("new", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()),
          admin ->
              admin.alterKeyspace(
                  AlterKeyspaceRequest.newBuilder()
                      .setName("k")
                      .setDefaultLevel(Level.LEVEL_STRONG)
                      .build()),
          admin -> admin.dropKeyspace("k"));

  private FakeCluster cluster;
  private CapstanClient client;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    client = cluster.client().build();
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void aDigestArmsEveryNodeBeforeItMarks() throws Exception {
    List<NodeDigest> digests = done(client.admin().digest());

    assertEquals(List.of("n1", "n2", "n3"), digests.stream().map(NodeDigest::nodeId).toList());
    assertTrue(digests.stream().allMatch(digest -> digest.shards().get(0).getRows() == 5));
  }

  @Test
  void aDigestThatTimesOutFailsAsUnavailable() throws Exception {
    cluster.node(2).digests(DigestScript.SILENT);

    CapstanException failure = failed(client.admin().digest(Duration.ofMillis(50)));

    assertEquals(Failure.UNAVAILABLE, failure.failure());
  }

  @Test
  void aDigestOfALeaderlessShardFailsImmediately() throws Exception {
    cluster.leaderIs("nobody");

    CapstanException failure = failed(client.admin().digest());

    assertEquals(Failure.UNAVAILABLE, failure.failure());
    assertEquals("shards [0] currently have no leader; try again", failure.error().getMessage());
    awaitNoneArmed();
  }

  @Test
  void aDigestThatOneNodeRefusesIsCanceledOnTheOthers() throws Exception {
    cluster.node(2).digests(DigestScript.REFUSED);

    CapstanException failure = failed(client.admin().digest());

    assertEquals(Failure.OVERLOADED, failure.failure());
    awaitNoneArmed();
  }

  @Test
  void aRefusalEndsADigestEvenIfAnotherNodeDoesNotAnswer() throws Exception {
    cluster.node(2).digests(DigestScript.REFUSED);
    cluster.node(3).digests(DigestScript.SILENT);

    CapstanException failure = failed(client.admin().digest());

    assertEquals(Failure.OVERLOADED, failure.failure());
    awaitNoneArmed();
  }

  private void awaitNoneArmed() throws InterruptedException {
    for (int i = 1; i <= 3; i++) {
      assertTrue(cluster.node(i).awaitNoDigestArmed(), "armed digests still wait for their mark");
    }
  }

  @Test
  void aStatusRequestForANonMemberIsRefusedWithTheMemberList() throws Exception {
    CapstanException failure = failed(client.admin().nodeStatus("n9"));

    assertEquals(Failure.INVALID_ARGUMENT, failure.failure());
    assertTrue(failure.error().getMessage().contains("[n1, n2, n3]"));
  }

  @Test
  void anAppliedChangeSucceedsEvenIfTheViewRefreshFails() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      cluster.isNotDescribedAfterAChange();

      var unused = done(change.apply(client.admin()));

      assertEquals(1, cluster.node(1).changeCalls());
    }
  }

  @Test
  void aDefinitelyFailedChangeIsRetriedOnTheNextNode() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      cluster.node(1).nextChange(Change.refuse(Failure.UNAVAILABLE));

      var unused = done(change.apply(client.admin()));

      assertEquals(1, cluster.node(2).changeCalls());
      assertEquals(0, cluster.node(3).changeCalls());
    }
  }

  @Test
  void aChangeIsRetriedAfterAllNodesWereUnavailable() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      for (int node = 1; node <= 3; node++) {
        cluster.node(node).nextChange(Change.refuse(Failure.UNAVAILABLE));
      }

      var unused = done(change.apply(client.admin()));

      assertEquals(2, cluster.node(1).changeCalls());
      assertEquals(1, cluster.node(3).changeCalls());
    }
  }

  private CompletionStage<List<Keyspace>> ensure(String name) {
    return ensure(name, Duration.ofMinutes(1));
  }

  private CompletionStage<List<Keyspace>> ensure(String name, Duration limit) {
    var permanent = CreateKeyspaceRequest.newBuilder().setName(name).setMode(Mode.MODE_STRONG);
    var definition =
        new KeyspaceDefinition(permanent.build(), AlterKeyspaceRequest.getDefaultInstance());
    return client.admin().ensureKeyspaces(List.of(definition), limit);
  }

  private void nextChangeOfEachNode(Change change) {
    IntStream.rangeClosed(1, 3).forEach(node -> cluster.node(node).nextChange(change));
  }

  private int changeCalls() {
    return IntStream.rangeClosed(1, 3).map(node -> cluster.node(node).changeCalls()).sum();
  }

  @Test
  void ensureResolvesAnUnknownOutcome() throws Exception {
    nextChangeOfEachNode(Change.carryOutThenBreak());

    assertEquals("new", done(ensure("new")).get(0).getName());
    assertEquals(1, changeCalls());
  }

  @Test
  void ensureRepeatsACreationThatWasLost() throws Exception {
    nextChangeOfEachNode(Change.refuse(Failure.OUTCOME_UNKNOWN));

    assertEquals("new", done(ensure("new")).get(0).getName());
  }

  @ParameterizedTest
  @CsvSource({"OVERLOADED, OVERLOADED", "VERSION_UNSUPPORTED, UNAVAILABLE"})
  void aRefusalIsNotHiddenByASurveyThatFailsLater(Failure refusal, Failure code) throws Exception {
    nextChangeOfEachNode(Change.refuse(refusal));
    cluster.isNotDescribedAfterAChange();
    client.connect(Duration.ofMinutes(1));

    CapstanException failure = failed(ensure("new", Duration.ofSeconds(5)));

    assertEquals(code, failure.failure());
    assertTrue(failure.getMessage().contains("as scripted; after that, "), failure.getMessage());
  }

  @Test
  void dropIfExistsResolvesAnUnknownOutcome() throws Exception {
    nextChangeOfEachNode(Change.carryOutThenBreak());

    assertTrue(done(client.admin().dropKeyspaceIfExists("k", Duration.ofMinutes(1))));
  }

  @Test
  void dropIfExistsDoesNotRepeatADropThatMayStillBeApplied() throws Exception {
    nextChangeOfEachNode(Change.refuse(Failure.OUTCOME_UNKNOWN));

    assertEquals(
        Failure.OUTCOME_UNKNOWN,
        failed(client.admin().dropKeyspaceIfExists("k", Duration.ofMinutes(1))).failure());
    assertEquals(1, changeCalls());
  }

  @Test
  void aViewFromBeforeTheCreationDoesNotConfirmADrop() throws Exception {
    cluster.node(3).describedEpochIs(100);
    nextChangeOfEachNode(change -> {
      // The remaining members lack the keyspace, but in an earlier epoch.
      cluster.node(3).doesNotDescribe();
      return Change.carryOutThenBreak().carryOut(change);
    });

    assertEquals(
        Failure.OUTCOME_UNKNOWN,
        failed(client.admin().dropKeyspaceIfExists("k", Duration.ofMinutes(1))).failure());
  }

  @Test
  void aChangeWithAnUnknownOutcomeIsNotRetried() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      cluster.node(1).nextChange(Change.carryOutThenBreak());

      assertEquals(Failure.OUTCOME_UNKNOWN, failed(change.apply(client.admin())).failure());
      assertEquals(0, cluster.node(2).changeCalls());
    }
  }

  @Test
  void aChangeThatTimesOutHasAnUnknownOutcome() throws Exception {
    cluster.node(1).nextChange(Change.refuse(Failure.DEADLINE_EXCEEDED));

    assertEquals(Failure.OUTCOME_UNKNOWN, failed(client.admin().dropKeyspace("k")).failure());
  }

  @Test
  void aMetadataReadIsRetriedAfterAnUnknownOutcome() throws Exception {
    cluster.node(1).failsNextLatest(Failure.OUTCOME_UNKNOWN);
    assertEquals(3, done(client.admin().latestCluster()).nodes().size());
  }

  @Test
  void aPermanentlyRefusedChangeIsNotRetried() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      cluster.node(1).nextChange(Change.refuse(Failure.DISK_FULL));

      assertEquals(Failure.DISK_FULL, failed(change.apply(client.admin())).failure());
      assertEquals(0, cluster.node(2).changeCalls());
    }
  }

  @Test
  void aChangeGoesFirstToTheNodeThatProvidedTheView() throws Exception {
    for (Function<Admin, CompletionStage<?>> change : CHANGES) {
      restart();
      cluster.node(1).doesNotDescribe();
      try (CapstanClient other =
          cluster.client().seeds(cluster.address("n1"), cluster.address("n3")).build()) {
        var unused = done(change.apply(other.admin()));
      }
      assertEquals(1, cluster.node(3).changeCalls());
      assertEquals(0, cluster.node(1).changeCalls());
    }
  }

  @Test
  void createKeyspaceWaitsUntilTheViewHasTheKeyspace() throws Exception {
    assertCreationWaitsForTheView();
  }

  private void assertCreationWaitsForTheView() throws Exception {
    cluster.isDescribedLate(3);

    Keyspace made =
        done(
            client
                .admin()
                .createKeyspace("new", Mode.MODE_STRONG, KeyspaceOptions.getDefaultInstance()));
    done(client.keyspaceAsync("new").put(bytes("a"), bytes("1")));

    assertEquals(
        made.getIncarnation(), cluster.node(1).received().getHeader().getKeyspaceIncarnation());
  }

  @Test
  void anEarlierKeyspaceWithHashTagsDoesNotEndThatWait() throws Exception {
    var tagged =
        CreateKeyspaceRequest.newBuilder()
            .setName("feed")
            .setMode(Mode.MODE_EVENTUAL)
            .setHashTags(true);
    done(client.admin().createKeyspace(tagged.build()));

    assertCreationWaitsForTheView();
  }

  private void restart() throws Exception {
    stop();
    start();
  }
}
