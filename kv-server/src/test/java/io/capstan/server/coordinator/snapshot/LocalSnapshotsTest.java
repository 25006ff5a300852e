package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.protocol.Feature;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.transaction.Leaders;
import io.capstan.server.core.Commands;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.stages.Stages;
import io.capstan.server.storage.FaultyRowStore;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.server.testing.FakeTimers;
import io.capstan.server.testing.FormedClusters;
import io.capstan.v1.Get;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RangeRead;
import io.capstan.v1.Transact.Step;
import io.capstan.v1.TransactResult.StepResult;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Snapshots of two followers, with entries placed between their views and their read points. */
class LocalSnapshotsTest {
  private static final Step SCAN =
      Step.newBuilder().setScan(RangeRead.getDefaultInstance()).build();

  private ClusterState state = inFormat(Feature.LATEST_FORMAT);
  private final int keyspace = state.served("strong", 0).getIncarnation();
  private final FakeTimers timers = new FakeTimers();
  private final FaultyRowStore store = new FaultyRowStore(new MemoryRowStore());
  private final FakeFollower first = new FakeFollower(state.shard(0), store);
  private final FakeFollower second = new FakeFollower(state.shard(1), store);
  private final Map<Integer, ShardReplica> replicas =
      new HashMap<>(Map.of(0, first.replica(), 1, second.replica()));
  private String leader = "n2";
  private final LocalSnapshots local =
      new LocalSnapshots(
          replicas::get, new Leaders("n1", shard -> leader), timers, timers, Runnable::run);
  private final String a = keyIn(0, "a");
  private final String b = keyIn(1, "b");

  @BeforeEach
  void makeReadsFrequent() {
    put(first, a, "0");
    put(second, b, "0");
    assertEquals(Optional.empty(), values(read(get(a), get(b))));
  }

  @Test
  void aReadNeedsOneCheckPerShardDespiteWritesOfOtherRows() {
    var read = read(get(a), get(b));
    put(first, keyIn(0, "other"), "1");
    first.confirm();
    assertFalse(read.isDone());
    second.confirm();

    assertEquals(Optional.of(List.of("0", "0")), values(read));
    assertEquals(1, local.served());
    assertEquals(0, timers.pending());
  }

  /** Views that were opened after the read points would show b = 1 without the earlier a = 1. */
  @Test
  void aSnapshotNeverHasAWriteWithoutOneThatWasAcknowledgedBeforeIt() {
    var read = read(get(a), get(b));
    first.confirm();
    put(second, b, "1");
    second.confirm();
    assertFalse(read.isDone());

    put(first, a, "1"); // this follower learns of the earlier write only now
    confirmBoth();

    assertEquals(Optional.empty(), values(read));
  }

  @Test
  void theSecondAttemptHasARowThatTheFollowerLackedAtTheFirst() {
    var read = read(SCAN);
    put(second, keyIn(1, "c"), "new");
    confirmBoth();
    confirmBoth();

    assertEquals(Optional.of(List.of("0", "0", "new")), values(read));
  }

  @Test
  void anIntentIsIgnoredIfItsPrimaryHasNoCommitRecord() {
    prepare(second, b, 0);
    var read = read(get(a), get(b));
    confirmBoth();

    assertEquals(Optional.of(List.of("0", "0")), values(read));
  }

  @Test
  void anIntentWhosePrimaryIsNotReadIsLeftToTheLeaders() {
    prepare(second, b, 0);
    var read = read(get(b));
    second.confirm();

    assertEquals(Optional.empty(), values(read));
  }

  /** An installed snapshot advances the log without passing through the window. */
  @Test
  void aReplicaThatIsReplacedDuringItsWindowServesNothing() {
    var read = read(get(a), get(b));
    second.rows.close();
    confirmBoth();

    assertEquals(Optional.empty(), values(read));
  }

  @Test
  void aRefusedCheckIsLeftToTheLeaders() {
    var read = read(get(a), get(b));
    first.confirm();
    second.checks.remove().completeExceptionally(CapstanException.of(Failure.NOT_LEADER, "no"));

    assertEquals(Optional.empty(), values(read));
  }

  @Test
  void aLaggingFollowerDelaysAReadOnlyBriefly() {
    var read = read(get(a), get(b));
    first.confirm();
    timers.advance(LocalSnapshots.WAIT_MAX);

    assertEquals(Optional.empty(), values(read));
  }

  @Test
  void aStalledWriteDelaysAReadOnlyBrieflyAndLeavesNoView() {
    store.stallWrites(() -> {
      var read = read(get(a), get(b));
      timers.advance(LocalSnapshots.WAIT_MAX);

      assertEquals(Optional.empty(), values(read));
      assertEquals(0, store.openViews());
    });
    put(second, b, "1");

    assertEquals(0, store.openViews());
    assertTrue(first.checks.isEmpty());
  }

  /** Concurrent pages would otherwise all hold a large row per shard while they take turns. */
  @Test
  void aPageReadsAllOfSixteenShardsInOneTask() {
    var bootstrap = OneNode.bootstrap("n1", "n2", "n3").toBuilder().setStrongShards(16).build();
    state = new ClusterState(FormedClusters.of(bootstrap));
    var rows = new MemoryRowStore();
    List<FakeFollower> followers =
        IntStream.range(0, 16).mapToObj(id -> new FakeFollower(state.shard(id), rows)).toList();
    followers.forEach(each -> replicas.put(each.replica().shard().getId(), each.replica()));
    List<Runnable> laterTasks = new ArrayList<>();
    try (var point = new LocalSnapshotPoint(state.layout(), replicas, laterTasks::add)) {
      var unused = point.open().thenCompose(opened -> point.confirm(0, keyspace, Stages.NONE));
      followers.forEach(FakeFollower::confirm);

      var page = QueryResult.of(query(SCAN), point).toCompletableFuture();

      assertEquals(0, laterTasks.size());
      assertTrue(page.join().isApplied());
    }
  }

  @Test
  void aNodeThatLacksAShardOrLeadsAllSendsNoChecks() {
    leader = "n1";
    assertEquals(Optional.empty(), values(read(get(a), get(b))));
    leader = "n2";
    replicas.remove(1);
    assertEquals(Optional.empty(), values(read(get(a), get(b))));

    assertTrue(first.checks.isEmpty());
  }

  /** A leader of release 3 announces commits that it has not applied. */
  @Test
  void anUnfinishedUpgradeLeavesReadsToTheLeaders() {
    state = inFormat(Feature.FOLLOWER_READS.format() - 1);

    assertEquals(Optional.empty(), values(read(get(a), get(b))));
    assertTrue(first.checks.isEmpty());
  }

  @Test
  void anOccasionalReadSendsNoChecks() {
    timers.advance(LocalReadPolicy.INTERVAL_MAX);

    assertEquals(Optional.empty(), values(read(get(a), get(b))));
    assertTrue(first.checks.isEmpty());
  }

  @Test
  void readsThatKeepFailingRarelyTryAndASuccessEndsThat() {
    int tries = 0;
    for (int i = 0; i < 640; i++) {
      var unused = read(get(a));
      if (!first.checks.isEmpty()) {
        tries++;
        first.checks.remove().completeExceptionally(CapstanException.of(Failure.NOT_LEADER, "no"));
      }
    }
    assertEquals(16, tries);

    while (local.served() == 0) {
      var unused = read(get(a));
      if (!first.checks.isEmpty()) {
        first.confirm();
      }
    }
    assertFalse(read(get(a)).isDone());
  }

  private static ClusterState inFormat(int format) {
    return new ClusterState(OneNode.formed("n1", "n2", "n3").toBuilder().setFormat(format).build());
  }

  private void confirmBoth() {
    first.confirm();
    second.confirm();
  }

  private String keyIn(int shard, String prefix) {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> prefix + i)
        .filter(key ->
            state
                    .layout()
                    .shardOf(state.served("strong", 0), Commands.text(key).toByteArray())
                    .getId()
                == shard)
        .findFirst()
        .orElseThrow();
  }

  private void put(FakeFollower follower, String key, String value) {
    follower.apply(Commands.in(keyspace, Commands.put(key, value)));
  }

  private void prepare(FakeFollower follower, String key, int primary) {
    var step =
        TransactionStep.newBuilder()
            .setKeyspaceIncarnation(keyspace)
            .setWrite(Commands.put(key, "uncommitted"));
    var prepare =
        TransactionCommand.newBuilder()
            .setAttempt(AttemptId.newBuilder().setPrimary(primary).setNonce(1))
            .setPrepare(true)
            .addSteps(step);
    follower.apply(
        Command.newBuilder().setKeyspaceIncarnation(keyspace).setTransaction(prepare).build());
    assertEquals(1, follower.rows.transactions().locks().intents().size());
  }

  private static Step get(String key) {
    return Step.newBuilder().setGet(Get.newBuilder().setKey(Commands.text(key))).build();
  }

  private SnapshotQuery query(Step... steps) {
    OperationHeader header = OperationHeader.newBuilder().setKeyspace("strong").build();
    return SnapshotQuery.of(state, header, List.of(steps), SnapshotHandles.parts(state.layout()));
  }

  private CompletableFuture<Optional<TimedResult>> read(Step... steps) {
    long deadline = timers.nanos() + Duration.ofSeconds(10).toNanos();
    return local.read(state, query(steps), deadline, Stages.NONE).toCompletableFuture();
  }

  /** Returns the values of a finished read, or empty if it was left to the leaders. */
  private static Optional<List<String>> values(CompletableFuture<Optional<TimedResult>> read) {
    assertTrue(read.isDone());
    return read.join()
        .map(result ->
            result.rows().toProto().getResultsList().stream()
                .flatMap(LocalSnapshotsTest::values)
                .map(ByteString::toStringUtf8)
                .toList());
  }

  private static Stream<ByteString> values(StepResult step) {
    return step.hasPage()
        ? step.getPage().getRowsList().stream().map(row -> row.getValue())
        : Stream.of(step.getRow().getValue());
  }
}
