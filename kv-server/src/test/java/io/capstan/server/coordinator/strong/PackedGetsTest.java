package io.capstan.server.coordinator.strong;

import static io.capstan.server.coordinator.Operations.get;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Shards;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.scheduling.LoopTasks;
import io.capstan.server.testing.TestLoop;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.v1.GetResult;
import io.capstan.v1.Level;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.Quorum;
import io.capstan.v1.Receipt;
import io.capstan.v1.RequestContext;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Packed gets, compared with the same gets executed singly. */
@Timeout(120)
class PackedGetsTest {
  private static final int EVENTUAL = 2;
  private static final List<String> KEYS = keysOfShard(0, 12);

  private final OneNode node = new OneNode();

  private static List<String> keysOfShard(int shard, int count) {
    return IntStream.range(0, 1_000)
        .mapToObj(i -> "k" + i)
        .filter(key -> Shards.shardOf(key.getBytes(UTF_8), 2) == shard)
        .limit(count)
        .toList();
  }

  private static OperationHeader.Builder strong() {
    return OneNode.header().setShard(0).setWantReceipt(true);
  }

  private static OperationHeader.Builder eventual(Quorum quorum) {
    return OperationHeader.newBuilder()
        .setKeyspace("eventual")
        .setQuorum(quorum)
        .setWantReceipt(true);
  }

  /** The subpack that answers a get, and the get's index in it. */
  private record Answer(CompletableFuture<PackedGetsResponse> subpack, int index) {
    @Nullable GetResult result() {
      return subpack.join().result(index);
    }
  }

  private static PackedGets.Builder pack(List<String> keys) {
    return PackedGets.newBuilder().addAllKeys(keys.stream().map(ByteString::copyFromUtf8).toList());
  }

  /** Starts all subpacks, and returns the answers in the order of the keys. */
  private List<Answer> start(OperationHeader.Builder header, PackedGets.Builder gets) {
    OperationRequest first =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            header.build(),
            get(gets.getKeys(0).toStringUtf8()),
            "",
            Long.MAX_VALUE);
    Answer[] answers = new Answer[gets.getKeysCount()];
    for (var subpack : node.coordinator.getAll(first, gets.build(), System.nanoTime())) {
      var response = subpack.start().toCompletableFuture();
      for (int i = 0; i < subpack.positions().size(); i++) {
        assertNull(answers[subpack.positions().get(i)]);
        answers[subpack.positions().get(i)] = new Answer(response, i);
      }
    }
    return List.of(answers);
  }

  /** Returns the response of the first key's subpack. */
  private PackedGetsResponse getAll(OperationHeader.Builder header, List<String> keys) {
    return start(header, pack(keys)).get(0).subpack().join();
  }

  private static List<Boolean> done(List<Answer> answers) {
    return answers.stream().map(answer -> answer.subpack().isDone()).toList();
  }

  private static List<Boolean> hasResult(List<Answer> answers) {
    return answers.stream().map(answer -> answer.result() != null).toList();
  }

  private ByteString floor(int shard, long index) {
    return node.state().sessionAt(node.state().shard(shard).getLineage(), index, List.of());
  }

  private static long served(PackedGetsResponse response) {
    return response.results().stream().filter(result -> result != null).count();
  }

  private static ReplicaKey key(String key) {
    ByteString bytes = ByteString.copyFromUtf8(key);
    return new ReplicaKey(EVENTUAL, Token.sliceOf(bytes.toByteArray()), bytes);
  }

  private Stamp stamp(long sequence) {
    return new Stamp(HybridTime.ofMillis(node.nowMillis), 1, 2, sequence);
  }

  @Test
  void strongResultsEqualThoseOfSingleGetsThroughWritesExpiryAndCorruption() {
    RandomGenerator random = Randoms.seeded(1);
    List<Level> levels = List.of(Level.LEVEL_STRONG, Level.LEVEL_SESSION, Level.LEVEL_EVENTUAL);
    long served = 0;
    for (int step = 0; step < 300; step++) {
      String changed = KEYS.get(random.nextInt(KEYS.size()));
      switch (random.nextInt(12)) {
        case 0 -> node.damage(changed);
        case 1, 2 -> node.shardTime(node.nowMillis);
        case 3, 4, 5 -> node.row(changed, new byte[step], node.nowMillis + random.nextInt(100));
        default -> node.row(changed, new byte[step]);
      }
      node.nowMillis += 10;
      OperationHeader.Builder header = strong().setLevel(levels.get(step % levels.size()));

      PackedGetsResponse packed = getAll(header, KEYS);

      for (int i = 0; i < KEYS.size(); i++) {
        OperationResponse single = node.execute(header, get(KEYS.get(i)));
        GetResult result = packed.result(i);
        assertEquals(single.outcome().hasError(), result == null, "step " + step);
        if (result != null) {
          assertEquals(single.outcome().getGet(), result);
          assertEquals(single.header().getSession(), packed.header().getSession());
          assertEquals(withoutTimes(single.header().getReceipt()), receipt(packed, result, 0));
        }
      }
      served += served(packed);
    }
    assertTrue(served > 2_000 && served < 300L * KEYS.size(), served + " served");
  }

  private static Receipt receipt(PackedGetsResponse packed, GetResult result, int shard) {
    return withoutTimes(packed.header().getReceipt()).toBuilder()
        .setVersion(result.getVersion())
        .setShard(shard)
        .build();
  }

  @Test
  void eventualResultsEqualThoseOfSingleGetsWhateverTheReplicasAndTheSessionHave() {
    RandomGenerator random = Randoms.seeded(2);
    long served = 0;
    for (int step = 1; step <= 300; step++) {
      String changed = KEYS.get(random.nextInt(KEYS.size()));
      Row row = randomRow(random, step);
      for (FakeReplica replica : List.of(node.n1, node.n2)) {
        if (random.nextInt(3) > 0) {
          replica.with(key(changed), row);
        }
      }
      node.n2.outOfReach(random.nextInt(8) == 0);
      OperationHeader.Builder header =
          eventual(random.nextBoolean() ? Quorum.QUORUM_ONE : Quorum.QUORUM_MAJORITY)
              .setLevel(random.nextBoolean() ? Level.LEVEL_SESSION : Level.LEVEL_EVENTUAL);
      PackedGets.Builder gets = pack(KEYS);
      KEYS.forEach(key -> gets.addSessions(randomSession(random, changed, (Stamp) row.version())));
      boolean oneSession = random.nextBoolean();
      if (oneSession) {
        header.setSession(gets.getSessions(0));
        gets.clearSessions();
      }
      node.nowMillis += 10;

      List<Answer> answers = start(header, gets);

      for (int i = 0; i < KEYS.size(); i++) {
        GetResult result = answers.get(i).result();
        if (result != null) {
          var own = oneSession ? header : header.clone().setSession(gets.getSessions(i));
          assertEqualsSingle(own, KEYS.get(i), answers.get(i).subpack().join(), result);
          served++;
        }
      }
    }
    assertTrue(served > 1_000 && served < 300L * KEYS.size(), served + " served");
  }

  private Row randomRow(RandomGenerator random, int step) {
    ByteString value = ByteString.copyFromUtf8("v" + step);
    return switch (random.nextInt(4)) {
      case 0 -> Row.tombstone(stamp(step));
      case 1 -> new Row(0, node.nowMillis + random.nextInt(1, 100), stamp(step), value);
      default -> Row.of(stamp(step), value);
    };
  }

  private ByteString randomSession(RandomGenerator random, String key, Stamp stamp) {
    SessionToken empty = node.state().newSession();
    SessionToken seen = empty.withStamp(EVENTUAL, Token.of(key.getBytes(UTF_8)), stamp);
    List<SessionToken> sessions =
        List.of(empty, seen, empty.mergeSettled(seen), empty.withEvicted(stamp));
    return ByteString.copyFrom(sessions.get(random.nextInt(sessions.size())).toBytes());
  }

  private void assertEqualsSingle(
      OperationHeader.Builder header, String key, PackedGetsResponse packed, GetResult result) {
    OperationResponse single = node.execute(header, get(key));
    assertFalse(single.outcome().hasError(), single::toString);
    GetResult visible = result.getFound() ? result : GetResult.getDefaultInstance();
    assertEquals(single.outcome().getGet(), visible);
    assertEquals(single.header().getReceipt().getVersion(), result.getVersion());
    assertEquals(
        withoutTimes(single.header().getReceipt()), receipt(packed, result, key(key).slice()));
    assertEquals(
        single.header().getUnsettled().isEmpty(),
        packed.header().getRowFloors().getSettled() || result.getVersion().isEmpty());
  }

  @Test
  void allKeysShareOneReadPointAndEachIsCounted() {
    PackedGetsResponse packed = getAll(strong(), KEYS);

    assertEquals(KEYS.size(), served(packed));
    assertEquals(1, node.shard.asked.size());
    assertTrue(node.scrape().lines().anyMatch(line -> line.matches(".*_count.*\"get\".* 12")));
  }

  @Test
  void keysOfAnotherShardAreDeferred() {
    assertEquals(1, served(getAll(strong(), List.of(KEYS.get(0), keysOfShard(1, 1).get(0)))));
    assertEquals(0, served(getAll(strong().clearShard(), KEYS)));
  }

  @Test
  void eachShardHasOneReadPointAndItsOwnToken() {
    List<String> other = keysOfShard(1, 2);
    node.row(other.get(0), new byte[1]);
    var gets = pack(List.of(KEYS.get(0), other.get(0), KEYS.get(1), other.get(1)));

    List<Answer> answers = start(strong(), gets.addAllShards(List.of(0, 1, 0, 0)));

    assertEquals(List.of(true, true, true, false), hasResult(answers));
    assertEquals(2, node.shard.asked.size());
    assertTrue(requireNonNull(answers.get(1).result()).getFound());
    assertEquals(floor(1, 42), answers.get(1).subpack().join().header().getSession());
    assertEquals(floor(0, 42), answers.get(2).subpack().join().header().getSession());
  }

  @Test
  void oneSessionsFloorDelaysAndFailsNoOtherSession() {
    CompletableFuture<Void> near = node.shard.delayFloor(42);
    CompletableFuture<Void> far = node.shard.delayFloor(99);
    var sessions = List.of(floor(0, 99), floor(0, 7), floor(0, 42), floor(0, 41), floor(1, 99));

    List<Answer> answers =
        start(
            strong().setLevel(Level.LEVEL_SESSION),
            pack(KEYS.subList(0, 5)).addAllSessions(sessions));

    assertEquals(List.of(false, true, false, true, true), done(answers));
    assertEquals(3, node.shard.asked.size());
    near.complete(null);
    assertEquals(List.of(false, true, true, true, true), done(answers));
    far.completeExceptionally(CapstanException.of(Failure.NOT_CAUGHT_UP, "behind"));
    assertEquals(List.of(false, true, true, true, true), hasResult(answers));
    assertNotNull(answers.get(0).subpack().join().error());
  }

  @Test
  void aSessionThatNeedsAMajorityDelaysNoReadAtOne() {
    SessionToken settled =
        node.state().newSession().withSettled(EVENTUAL, SettledScope.GLOBAL, stamp(1));
    var sessions = List.of(ByteString.copyFrom(settled.toBytes()), ByteString.EMPTY);
    node.n2.mute(true);

    List<Answer> answers =
        start(
            eventual(Quorum.QUORUM_ONE).setLevel(Level.LEVEL_SESSION),
            pack(KEYS.subList(0, 2)).addAllSessions(sessions));

    assertEquals(List.of(false, true), done(answers));
    assertNotNull(answers.get(1).result());
  }

  @Test
  void aMalformedTokenDefersOnlyItsOwnGet() {
    var gets =
        pack(KEYS.subList(0, 2))
            .addSessions(ByteString.copyFromUtf8("?"))
            .addSessions(ByteString.EMPTY);

    for (var header : List.of(strong(), eventual(Quorum.QUORUM_MAJORITY))) {
      assertEquals(
          List.of(false, true), hasResult(start(header.setLevel(Level.LEVEL_SESSION), gets)));
    }
  }

  @Test
  void eachReplicaSetHasItsOwnQuorum() {
    var placed = node.metadata.toBuilder();
    placed.getSlicesBuilder(key(KEYS.get(1)).slice()).clearReplicas().addReplicas("n1");
    placed.getSlicesBuilder(key(KEYS.get(2)).slice()).clearReplicas().addReplicas("n2");
    node.metadata = placed.build();
    node.n2.mute(true);

    List<Answer> answers = start(eventual(Quorum.QUORUM_ALL), pack(KEYS.subList(0, 3)));

    assertEquals(List.of(false, true, true), done(answers));
    assertEquals(List.of(true, false), hasResult(answers.subList(1, 3)));
  }

  @Test
  void anEventLoopLeavesUncachedRowsOfAllShardsToOneWorkerTask() {
    Queue<Runnable> tasks = new ArrayDeque<>();
    node.readers = tasks::add;
    node.row(KEYS.get(0), new byte[1], node.nowMillis + 1_000);
    var gets = pack(List.of(KEYS.get(0), keysOfShard(1, 1).get(0))).addShards(0).addShards(1);

    try (TestLoop loop = new TestLoop()) {
      List<Answer> uncached = loop.inIteration(() -> start(strong(), gets));
      assertEquals(List.of(false, false), done(uncached));
      tasks.remove().run();
      assertEquals(List.of(true, true), done(uncached));

      List<Answer> cached = loop.inIteration(() -> start(strong(), gets));
      assertEquals(List.of(true, true), done(cached));
      assertEquals(uncached.get(0).result(), cached.get(0).result());

      node.shardTime(node.nowMillis + 2_000);
      List<Answer> expired = loop.inIteration(() -> start(strong(), gets));
      assertTrue(tasks.isEmpty());
      assertEquals(GetResult.getDefaultInstance(), expired.get(0).result());
    }
  }

  @Test
  void anEventLoopReadsNoMoreThanItsBudget() {
    getAll(strong(), KEYS);
    Queue<Runnable> tasks = new ArrayDeque<>();
    node.readers = tasks::add;

    try (TestLoop loop = new TestLoop()) {
      List<Answer> answers =
          loop.inIteration(() -> {
            LoopTasks.current().spend(LoopTasks.BUDGET - 1);
            return start(strong(), pack(KEYS));
          });
      tasks.remove().run();
      assertEquals(KEYS.size(), served(answers.get(0).subpack().join()));
    }
  }

  @Test
  void aStampFromTheFutureReachesNoOtherSession() {
    Stamp future = new Stamp(HybridTime.ofMillis(node.nowMillis + 3_600_000), 1, 2, 3);
    node.n1.with(key(KEYS.get(0)), Row.of(future, ByteString.EMPTY));
    node.n1.with(key(KEYS.get(1)), Row.of(stamp(1), ByteString.EMPTY));

    PackedGetsResponse packed = getAll(eventual(Quorum.QUORUM_ONE), KEYS);

    assertNull(packed.result(0));
    assertEquals(
        stamp(1), node.state().session(packed.header().getSession()).latestStamp().orElseThrow());
  }

  @Test
  void aDroppedKeyspaceRefusesAllKeys() {
    node.dropped.add(1);

    PackedGetsResponse packed = getAll(strong(), KEYS);

    assertEquals(Failure.KEYSPACE_GONE, Failure.of(requireNonNull(packed.error()).getCode()));
  }

  @Test
  void keysBeyondTheSizeLimitAreDeferred() {
    byte[] large = new byte[PackedGetsResponse.BYTES_MAX / 2];
    for (String key : KEYS.subList(0, 3)) {
      node.row(key, large);
      node.n1.with(key(key), Row.of(stamp(1), ByteString.copyFrom(large)));
    }

    assertEquals(2, served(getAll(strong(), KEYS)));
    assertEquals(2, served(getAll(eventual(Quorum.QUORUM_ONE), KEYS)));
  }

  @Test
  void theTasksOfALargePackKeepItsOrderAndShareItsSizeLimit() {
    List<String> keys = keysOfShard(0, 2 * PackedLookups.KEYS_PER_TASK + 1);
    keys.forEach(key -> node.row(key, key.getBytes(UTF_8)));
    assertEquals(
        keys,
        getAll(strong(), keys).results().stream()
            .map(result -> requireNonNull(result).getValue().toStringUtf8())
            .toList());

    keys.forEach(key -> node.row(key, new byte[PackedGetsResponse.BYTES_MAX / 128]));
    assertEquals(128, served(getAll(strong(), keys)));
  }

  @Test
  void aKeyThatNeedsReadRepairIsDeferredAlone() {
    node.n2.with(key(KEYS.get(1)), Row.of(stamp(1), ByteString.EMPTY));

    PackedGetsResponse packed = getAll(eventual(Quorum.QUORUM_MAJORITY), KEYS);

    assertNull(packed.result(1));
    assertEquals(KEYS.size() - 1, served(packed));
  }

  @Test
  void anUntrustedClockDefersOnlyRowsWithAnExpiry() {
    node.n1.with(key(KEYS.get(0)), new Row(0, node.nowMillis + 1, stamp(1), ByteString.EMPTY));
    node.compareClocks("n2", "n3");
    node.clockErrorMillis = 60_000;

    PackedGetsResponse packed = getAll(eventual(Quorum.QUORUM_ONE), KEYS);

    assertNull(packed.result(0));
    assertNotNull(packed.result(1));
  }

  @Test
  void keysOfAMovingSliceAreDeferred() {
    var moving = node.metadata.toBuilder();
    moving.getSlicesBuilder(key(KEYS.get(3)).slice()).addNextReplicas("n1").addNextReplicas("n3");
    node.metadata = moving.build();

    assertEquals(
        List.of(true, true, true, false),
        hasResult(start(eventual(Quorum.QUORUM_ONE), pack(KEYS.subList(0, 4)))));
  }

  @Test
  void aReadIsDeferredIfItsPlacementChangedMeanwhile() {
    var moved = node.metadata.toBuilder().setEpoch(node.metadata.getEpoch() + 1);
    moved.getSlicesBuilder(key(KEYS.get(0)).slice()).setChangedEpoch(moved.getEpoch());
    node.view.advance(moved.build());

    assertEquals(0, served(getAll(eventual(Quorum.QUORUM_MAJORITY), KEYS)));
  }

  private static Receipt withoutTimes(Receipt receipt) {
    return receipt.toBuilder().clearStages().build();
  }
}
