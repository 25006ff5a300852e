package io.capstan.server.coordinator;

import static io.capstan.server.coordinator.Operations.text;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.runtime.Randoms;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.storage.RowStore;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.Put;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Packed puts, compared with the same puts executed singly. */
@Timeout(120)
class PackedPutsTest {
  private static final int EVENTUAL = 2;

  private final OneNode node = new OneNode();

  private static OperationHeader.Builder header(Quorum quorum) {
    return OperationHeader.newBuilder()
        .setKeyspace("eventual")
        .setQuorum(quorum)
        .setWantReceipt(true);
  }

  private static ReplicaKey key(ByteString key) {
    return new ReplicaKey(EVENTUAL, Token.sliceOf(key.toByteArray()), key);
  }

  private ByteString stamp(long millisAhead, long sequence) {
    HybridTime time = HybridTime.ofMillis(node.nowMillis + millisAhead);
    return ByteString.copyFrom(new Stamp(time, 1, 2, sequence).toBytes());
  }

  private PackedPuts.Builder puts(String... keys) {
    var puts = PackedPuts.newBuilder();
    for (int i = 0; i < keys.length; i++) {
      puts.addIds(i).addKeys(text(keys[i])).addValues(text("value")).addStamps(stamp(0, i));
    }
    return puts;
  }

  private static OperationRequest single(
      OperationHeader.Builder header, PackedPuts.Builder puts, int i) {
    var put =
        Put.newBuilder()
            .setKey(puts.getKeys(i))
            .setValue(puts.getValues(i))
            .setTtlMillis(puts.getTtlMillis());
    return new OperationRequest(
        RequestContext.getDefaultInstance(),
        header.clone().setStamp(puts.getStamps(i)).build(),
        Operation.newBuilder().setPut(put).build(),
        "",
        Long.MAX_VALUE);
  }

  private static OperationResponse execute(OneNode on, OperationRequest request) {
    return on.coordinator.execute(request).toCompletableFuture().join();
  }

  private PackedPutsResponse putAll(OperationHeader.Builder header, PackedPuts.Builder puts) {
    return putAll(single(header, puts, 0), puts);
  }

  private PackedPutsResponse putAll(OperationRequest first, PackedPuts.Builder puts) {
    List<PackedPutsResponse> subpacks = subpacks(first, puts);
    assertEquals(1, subpacks.size());
    return subpacks.get(0);
  }

  private List<PackedPutsResponse> subpacks(OperationRequest first, PackedPuts.Builder puts) {
    return node.coordinator.putAll(first, puts.build(), System.nanoTime()).stream()
        .map(subpack -> subpack.start().toCompletableFuture().join())
        .toList();
  }

  private void assertDeferredUnsent(OperationHeader.Builder header, PackedPuts.Builder puts) {
    assertEquals(Deferred.UNSENT, putAll(header, puts));
    assertEquals(Optional.empty(), node.n1.held(key(puts.getKeys(0))));
    assertEquals(Optional.empty(), node.n2.held(key(puts.getKeys(0))));
  }

  @Test
  void rowsAndResultsEqualThoseOfSinglePuts() {
    OneNode model = new OneNode();
    RandomGenerator random = Randoms.seeded(1);
    int superseded = 0;
    for (int step = 0; step < 200; step++) {
      node.nowMillis += 10;
      model.nowMillis = node.nowMillis;
      boolean isAlone = random.nextInt(4) == 0;
      node.n2.outOfReach(isAlone);
      model.n2.outOfReach(isAlone);
      OperationHeader.Builder header = header(isAlone ? Quorum.QUORUM_ONE : Quorum.QUORUM_ALL);
      var puts = PackedPuts.newBuilder().setTtlMillis(random.nextInt(3) * 50L);
      for (int i = random.nextInt(8); i >= 0; i--) {
        puts.addIds(i)
            .addKeys(text("k" + random.nextInt(10)))
            .addValues(text("v" + step + "." + i))
            .addStamps(stamp(-random.nextInt(100), step * 10L + i));
      }

      Answered packed = assertInstanceOf(Answered.class, putAll(header, puts));

      for (int i = 0; i < puts.getIdsCount(); i++) {
        assertAnswers(execute(model, single(header, puts, i)), packed, puts, i);
      }
      for (ByteString key : puts.getKeysList()) {
        assertEquals(model.n1.held(key(key)), node.n1.held(key(key)));
        assertEquals(model.n2.held(key(key)), node.n2.held(key(key)));
      }
      superseded += packed.superseded().size();
    }
    assertTrue(superseded > 100, superseded + " superseded");
  }

  private static void assertAnswers(
      OperationResponse single, Answered packed, PackedPuts.Builder puts, int i) {
    OutcomeHeader shared = packed.shared().header();
    assertEquals(single.outcome().getPut().getVersion(), puts.getStamps(i));
    assertEquals(single.outcome().getPut().getSuperseded(), packed.superseded().contains(i));
    assertEquals(single.header().getUnsettled().isEmpty(), shared.getRowFloors().getSettled());
    assertEquals(
        single.header().getReceipt().toBuilder().clearStages().build(),
        shared.getReceipt().toBuilder()
            .clearStages()
            .setVersion(puts.getStamps(i))
            .setShard(key(puts.getKeys(i)).slice())
            .build());
    assertTrue(latest(shared).compareTo(latest(single.header())) >= 0);
  }

  private static Stamp latest(OutcomeHeader header) {
    return SessionToken.parse(header.getSession().toByteArray()).latestStamp().orElseThrow();
  }

  @Test
  void eachPutIsCounted() {
    putAll(header(Quorum.QUORUM_ALL), puts("a", "b", "c"));

    assertTrue(node.scrape().lines().anyMatch(line -> line.matches(".*_count.*\"put\".* 3")));
  }

  @Test
  void oneRejectedStampDefersAllPuts() {
    assertDeferredUnsent(
        header(Quorum.QUORUM_ALL), puts("a", "b").setStamps(1, stamp(3_600_000, 0)));
  }

  @Test
  void putsWithoutAQuorumAreDeferred() {
    node.n2.outOfReach(true);

    assertDeferredUnsent(header(Quorum.QUORUM_ALL), puts("a", "b"));
  }

  @Test
  void stampedPutsInAStrongKeyspaceAreDeferred() {
    assertDeferredUnsent(OneNode.header(), puts("a", "b"));
  }

  @Test
  void keyspacesThatNeedMoreThanPlainRowsDeferTheirPuts() {
    var plain = node.metadata;
    List<Consumer<Keyspace.Builder>> changes =
        List.of(
            keyspace -> keyspace.setSiblings(true),
            keyspace -> keyspace.setLinearizableRegister(true),
            keyspace -> keyspace.getOptionsBuilder().setConflictJournal(10),
            keyspace -> keyspace.getOptionsBuilder().setMaxValueBytes(1));
    for (Consumer<Keyspace.Builder> change : changes) {
      var changed = plain.toBuilder();
      changed.getKeyspacesBuilderList().forEach(change);
      node.metadata = changed.build();

      assertDeferredUnsent(header(Quorum.QUORUM_ALL), puts("a", "b"));
    }
  }

  @Test
  void eachReplicaSetIsWrittenSeparatelyAndAMovingSliceIsDeferred() {
    var moving = node.metadata.toBuilder();
    moving.getSlicesBuilder(key(text("b")).slice()).addNextReplicas("n1").addNextReplicas("n3");
    moving.getSlicesBuilder(key(text("c")).slice()).clearReplicas().addReplicas("n1");
    node.metadata = moving.build();
    PackedPuts.Builder puts = puts("a", "b", "c", "d").setValues(2, text("third"));

    List<PackedPutsResponse> subpacks = subpacks(single(header(Quorum.QUORUM_ALL), puts, 0), puts);

    assertEquals(2, subpacks.stream().filter(Answered.class::isInstance).count());
    assertEquals(Deferred.UNSENT, subpacks.get(2));
    assertEquals(
        List.of(true, false, false, true),
        puts.getKeysList().stream().map(key -> node.n2.held(key(key)).isPresent()).toList());
    Row third = node.n1.held(key(text("c"))).orElseThrow();
    assertEquals(text("third"), third.payload());
    assertEquals(puts.getStamps(2), ByteString.copyFrom(third.version().toBytes()));
  }

  @Test
  void putsAreNotAcknowledgedIfTheirPlacementChangedMeanwhile() {
    var moved = node.metadata.toBuilder().setEpoch(node.metadata.getEpoch() + 1);
    moved.getSlicesBuilder(key(text("a")).slice()).setChangedEpoch(moved.getEpoch());
    node.view.advance(moved.build());

    assertEquals(Deferred.SENT, putAll(header(Quorum.QUORUM_ALL), puts("b", "a")));
    assertInstanceOf(Answered.class, putAll(header(Quorum.QUORUM_ALL), puts("b", "c")));
  }

  @Test
  void aRowThatAReplicaRefusesDoesNotFailTheOthers() {
    node.n2.store.write(new RowStore.Batch().put(key(text("b")).toBytes(), new byte[20]));
    OperationHeader.Builder header = header(Quorum.QUORUM_ALL);
    PackedPuts.Builder puts = puts("a", "b");

    assertEquals(Deferred.SENT, putAll(header, puts));

    OperationResponse again = execute(node, single(header, puts, 0)).afterEarlierAttempt();
    assertFalse(again.outcome().hasError());
    assertFalse(again.outcome().getPut().getSuperseded());
  }

  @Test
  void aRefusalAfterThePackWasSentIsNotDefinite() {
    node.n2.failing(true);
    OperationHeader.Builder header = header(Quorum.QUORUM_ALL);
    PackedPuts.Builder puts = puts("a", "b");
    assertEquals(Deferred.SENT, putAll(header, puts));
    node.n2.outOfReach(true);

    OperationResponse again = execute(node, single(header, puts, 0));

    assertEquals(Failure.UNAVAILABLE, failure(again));
    assertEquals(Failure.OUTCOME_UNKNOWN, failure(again.afterEarlierAttempt()));
  }

  @Test
  void putsThatReachTheirDeadlineAreNotSentAgain() {
    node.n2.mute(true);
    PackedPuts.Builder puts = puts("a", "b");
    OperationRequest put = single(header(Quorum.QUORUM_ALL), puts, 0);
    OperationRequest late =
        new OperationRequest(put.context(), put.header(), put.operation(), "", System.nanoTime());

    Answered packed = assertInstanceOf(Answered.class, putAll(late, puts));

    assertEquals(Failure.OUTCOME_UNKNOWN, failure(packed.shared()));
  }

  private static Failure failure(OperationResponse response) {
    return Failure.of(response.outcome().getError().getCode());
  }
}
