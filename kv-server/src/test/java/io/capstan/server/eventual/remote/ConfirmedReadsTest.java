package io.capstan.server.eventual.remote;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Threads;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.core.quorum.SessionFloor;
import io.capstan.server.eventual.crdt.LargeStates;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.Leaf;
import io.capstan.server.eventual.merkle.LeafRead;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ForwardingReplica;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.QuorumOperations;
import io.capstan.server.eventual.quorum.ReadResult;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.eventual.replica.CountedReplica;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.files.FakeDisk;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestLoop;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Majority reads of one slice, in which a remote replica confirms the coordinator's rows. */
@Timeout(60)
class ConfirmedReadsTest {
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(2, 7);
  private static final List<String> NODES = List.of("here", "there");
  private static final List<ReplicaKey> KEYS =
      IntStream.iterate(0, i -> i + 1)
          .mapToObj(i -> ReplicaKey.of(2, ByteString.copyFromUtf8("k" + i)))
          .filter(key -> key.slice() == 7)
          .limit(40)
          .toList();
  private static final ReplicaKey KEY = KEYS.get(0);
  private static final Row OLD = row(1, "old");
  private static final Row NEW = row(2, "new");

  private final FakeReplica here = new FakeReplica();
  private final FakeReplica there = new FakeReplica();
  private final AtomicInteger roundTrips = new AtomicInteger();
  private Replica local = here;
  private Replica peer = there;
  private boolean peerIsOlder;
  private final Replica remote =
      new LargeStates(new RemoteReplica(() -> true, this::send, () -> 0), Runnable::run);
  private final ScheduledExecutorService timers = Threads.scheduler("test-timer");
  private final QuorumOperations quorum =
      new QuorumOperations(
          node -> Optional.of(node.equals("here") ? local : remote),
          (node, key, row) -> {},
          () -> 0,
          timers,
          Duration.ofSeconds(1),
          new RoundTrips(),
          keyspace -> false);

  @BeforeEach
  void fill() {
    for (FakeReplica replica : List.of(here, there)) {
      replica.writer().trees().of(SLICE);
      Await.result(replica.storeAll(KEYS.stream().map(key -> new ReplicaWrite(key, OLD)).toList()));
    }
  }

  @AfterEach
  void close() {
    quorum.close();
    timers.shutdownNow();
    here.close();
    there.close();
  }

  private static Row row(long time, String value) {
    return Row.of(new Stamp(HybridTime.ofMillis(time), 0, 0, 0), ByteString.copyFromUtf8(value));
  }

  private CompletionStage<ReplicaAnswer> send(ReplicaRequest.Builder request) {
    roundTrips.addAndGet(request.hasMutation() ? 0 : 1);
    return new ReplicaRequests(
            peer, (keyspace, slice, epoch) -> {}, Tracing.OFF, there.purgeParticipant())
        .answer((peerIsOlder ? request.clearLeaves() : request).build());
  }

  private ReadResult read() {
    return Await.result(
        quorum.read(
            KEY, QuorumRule.of(NODES, 2), QuorumRule.majority(NODES), SessionFloor.NONE, 1));
  }

  private KeyRows readAll() {
    return Await.result(quorum.readAgreed(KEYS, QuorumRule.of(NODES, 2), 1)).rows();
  }

  private void assertCounts(int confirmed, int unconfirmed) {
    assertEquals(confirmed, quorum.confirmations().confirmed());
    assertEquals(unconfirmed, quorum.confirmations().unconfirmed());
  }

  @Test
  void anEqualReplicaCountsTowardTheQuorumWithoutItsStore() {
    there.store.close();

    assertEquals(
        new ReadResult(Optional.of(OLD), Set.copyOf(NODES), Set.copyOf(NODES), true), read());
    assertEquals(OLD, readAll().row(39));
    assertCounts(41, 0);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void aDifferentRowArrivesInTheSameRoundTripEvenWithAnEqualStamp(long time) {
    there.with(KEY, row(time, "other"));

    assertEquals(Optional.of(row(time, "other")), read().row());
    assertEquals(there.held(KEY), here.held(KEY));
    assertEquals(1, roundTrips.get());
  }

  @Test
  void aPackDefersOnlyTheDifferingKeysAndNotTheirNeighbors() {
    there.with(KEYS.get(3), NEW).with(KEYS.get(20), NEW);

    KeyRows rows = readAll();

    assertEquals(List.of(3, 20), IntStream.range(0, 40).filter(i -> !rows.has(i)).boxed().toList());
    assertTrue(quorum.confirmations().unconfirmed() > 2 && quorum.confirmations().confirmed() > 20);
    assertEquals(1, roundTrips.get());
  }

  @ParameterizedTest
  @ValueSource(strings = {"older", "here", "there"})
  void anOlderPeerOrAMissingTreeCostsNoRoundTrip(String obstacle) {
    peerIsOlder = obstacle.equals("older");
    here.writer().trees().forget(slice -> obstacle.equals("here"));
    there.writer().trees().forget(slice -> obstacle.equals("there"));

    assertEquals(Optional.of(OLD), read().row());
    assertEquals(OLD, readAll().row(39));
    assertCounts(0, 41);
    assertEquals(2, roundTrips.get());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void treesOfDifferentDepthsAreComparedAtTheSmallerOne(boolean peerIsDeeper) {
    MerkleTrees deeper = (peerIsDeeper ? there : here).writer().trees();
    deeper.forget(SLICE::equals);
    deeper.of(SLICE);

    assertEquals(read(), read());
    assertCounts(peerIsDeeper ? 2 : 1, peerIsDeeper ? 0 : 1);
  }

  @Test
  void aLeafFromBeforeAWriteDoesNotVouchForTheNewRow() {
    local =
        new ForwardingReplica(here) {
          @Override
          public CompletionStage<Optional<Row>> read(ReplicaKey key) {
            return here.with(key, NEW).read(key);
          }
        };

    assertTrue(read().settled());
    assertEquals(Optional.of(NEW), there.held(KEY));
  }

  @Test
  void aLocalReadThatMovedToAWorkerIsStillConfirmed() {
    CompletableFuture<Void> worker = new CompletableFuture<>();
    local =
        new ForwardingReplica(here) {
          @Override
          public boolean isLocal() {
            return true;
          }

          @Override
          public CompletionStage<KeyRows> readAll(List<ReplicaKey> keys) {
            return worker.thenCompose(started -> here.readAll(keys));
          }
        };
    try (TestLoop loop = new TestLoop()) {
      var read = loop.inIteration(() -> quorum.readAgreed(KEYS, QuorumRule.of(NODES, 2), 1));
      worker.complete(null);
      assertEquals(OLD, Await.result(read).rows().row(39));
    }
    assertCounts(40, 0);
  }

  @Test
  void aBulkChangeInvalidatesLeavesBeforeItBegins() {
    LeafRead before = requireNonNull(there.leaf(KEY, 4));

    there.writer().trees().remove(SLICE::equals, () -> assertFalse(before.isValid()));
  }

  @Test
  void aReplicaThatHasLostRowsConfirmsNothing() throws IOException {
    Completeness completeness = Completeness.of(new FakeDisk(1 << 20), Path.of("node"));
    completeness.lost("a test", Randoms.seeded(1));
    peer = new CountedReplica(there, completeness);
    Leaf leaf = requireNonNull(here.leaf(KEY, 4)).leaf();

    assertTrue(peer.confirm(KEY, leaf).toCompletableFuture().isCompletedExceptionally());
    assertFalse(readAll().has(0));
  }
}
