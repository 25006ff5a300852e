package io.capstan.server.coordinator.crdt;

import static io.capstan.server.coordinator.Operations.text;
import static io.capstan.server.coordinator.ThreeCrdtNodes.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.ThreeCrdtNodes;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.crdt.StaleStates;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.v1.Operation;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The garbage collection of CRDTs. */
@Timeout(60)
class CrdtFoldingTest {
  private static final CrdtKey CART = new CrdtKey(text("cart"), PartKey.Kind.VALUE);
  private static final CrdtKey HITS = new CrdtKey(text("hits"), PartKey.Kind.COUNT);

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();

  @AfterEach
  void close() {
    nodes.close();
  }

  private CrdtState state(CrdtKey crdt) {
    return CrdtRows.decode(nodes.stateRow(nodes.n1, crdt));
  }

  @Test
  void idleWritersAreFoldedAndActiveOnesStay() {
    for (int writer = 1; writer <= 50; writer++) {
      nodes.contribute(HITS, writer, 1, 2);
    }
    nodes.nowMillis += 30_000;
    nodes.contribute(HITS, 1, 2, 3);
    nodes.nowMillis -= 30_000;
    Row stale = nodes.stateRow(nodes.n1, HITS);
    nodes.fold(HITS);
    assertEquals(1, state(HITS).getCounter().getAdded().getWritersCount());
    nodes.n2.with(nodes.key(HITS.row()), stale);
    assertEquals(101, nodes.count(HITS));
  }

  @Test
  void aRequestIdCountsOnceBeforeDuringAndAfterItsFold() {
    for (int fold = 0; fold < 4; fold++) {
      nodes.addOnce(HITS, "a", 10);
      nodes.addOnce(HITS, "b", 1);
      assertEquals(11, nodes.count(HITS));
      nodes.fold(HITS);
      assertEquals(11, nodes.count(HITS));
    }
    assertEquals(1, nodes.liveRows(HITS).size(), "only the state");
    assertEquals(Long.MAX_VALUE, CrdtRows.foldableFromMillis(nodes.stateRow(nodes.n1, HITS)));
  }

  @Test
  void aRetryThatMissedTheMarkerCountsOnce() {
    nodes.addOnce(HITS, "a", 10);
    nodes.fold(HITS);
    ReplicaKey row = nodes.key(Part.request(HITS.key(), text("a")).row());
    nodes.n3.with(row, new Row(Row.FOLDABLE, 0, nodes.stamper.next(nodes.nowMillis), text("10")));
    for (int fold = 0; fold < 3; fold++) {
      nodes.fold(HITS);
      assertEquals(10, nodes.count(HITS));
    }
    assertEquals(1, nodes.liveRows(HITS).size());
  }

  @Test
  void theLastAmountOfAFoldedRequestIdWins() {
    nodes.addOnce(HITS, "vote", 1);
    for (long amount : new long[] {-1, 0, 1, 1, 7}) {
      nodes.fold(HITS);
      nodes.addOnce(HITS, "vote", amount);
      assertEquals(amount, nodes.count(HITS));
    }
  }

  @Test
  void aDeletionThatReadBeforeAFoldStillRemovesWhatItObserved() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.addOnce(HITS, "a", 10);
    nodes.fold(HITS);
    nodes.contribute(HITS, 2, 1, 1000);
    Operation.Builder deletion = nodes.deletion(HITS);
    nodes.contribute(HITS, 2, 2, 1001);
    nodes.fold(HITS);
    nodes.run(deletion);
    assertEquals(1, nodes.count(HITS));
  }

  @Test
  void aDeletedCounterBecomesATombstoneAndItsRequestIdsStillCountOnce() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.addOnce(HITS, "a", 10);
    nodes.run(nodes.deletion(HITS));
    for (int fold = 0; fold < 3; fold++) {
      assertFalse(nodes.stateRow(nodes.n1, HITS).isDeleted());
      nodes.fold(HITS);
      assertEquals(0, nodes.count(HITS));
    }
    assertEquals(List.of(), nodes.liveRows(HITS));
    nodes.addOnce(HITS, "a", 10);
    nodes.contribute(HITS, 2, 1, 1);
    assertEquals(1, nodes.count(HITS));
  }

  @Test
  void aChangedAmountDoesNotCountAgainAfterADeletion() {
    nodes.addOnce(HITS, "vote", 1);
    nodes.fold(HITS);
    nodes.addOnce(HITS, "vote", 5);
    nodes.run(nodes.deletion(HITS));
    for (int fold = 0; fold < 4; fold++) {
      nodes.fold(HITS);
    }
    Row state = nodes.stateRow(nodes.n1, HITS);
    if (state.isDeleted()) {
      purge(HITS); // as tombstone GC would
    }
    nodes.addOnce(HITS, "vote", 5);
    assertEquals(0, nodes.count(HITS));
    assertEquals(Long.MAX_VALUE, CrdtRows.foldableFromMillis(state), "no further fold");
  }

  @Test
  void theTotalOfARelease2ClientIsNeverFolded() {
    ByteString total = PartKey.near(HITS.key(), HITS.kind(), ByteString.EMPTY, 1L << 55).row();
    nodes.run(put(total, text("100")));
    nodes.contribute(HITS, 1, 1, 5);
    nodes.fold(HITS);
    nodes.fold(HITS);
    nodes.run(put(total, text("101")));
    assertEquals(106, nodes.count(HITS));
    nodes.run(nodes.deletion(HITS));
    nodes.run(put(total, text("102")));
    nodes.fold(HITS);
    nodes.fold(HITS);
    assertEquals(1, nodes.count(HITS));
    assertFalse(nodes.stateRow(nodes.n1, HITS).isDeleted());
    assertEquals(
        Long.MAX_VALUE,
        CrdtRows.foldableFromMillis(nodes.stateRow(nodes.n1, HITS)),
        "no further fold");
  }

  @Test
  void aRemovedEntryStaysRemovedAfterItsIdIsForgotten() {
    long id = nodes.add(CART, "", "a");
    Row stale = nodes.stateRow(nodes.n1, CART);
    nodes.remove(CART, id);
    nodes.fold(CART);
    assertEquals(0, state(CART).getRemovedCount());
    assertTrue(nodes.stateRow(nodes.n1, CART).isDeleted());
    nodes.n2.with(nodes.key(CART.row()), stale);
    nodes.add(CART, "", "b");
    assertEquals(List.of("b"), nodes.values(CART));
  }

  @Test
  void aFoldKeepsAnOldEntryThatOnlyOneReplicaHas() {
    nodes.only(nodes.n3);
    nodes.add(CART, "", "alone");
    nodes.heal();
    nodes.fold(CART);
    nodes.only(nodes.n1);
    assertEquals(List.of("alone"), nodes.values(CART));
  }

  @Test
  void aReplacedPartIsDeletedBeforeItsIdIsForgotten() {
    PartKey part = PartKey.near(CART.key(), CART.kind(), ByteString.EMPTY, 1L << 55);
    nodes.run(put(part.row(), text("release 2")));
    nodes.add(CART, "", "new", part.id());
    nodes.fold(CART);
    assertEquals(1, nodes.liveRows(CART).size());
    assertEquals(1, state(CART).getRemovedCount());
    nodes.fold(CART);
    assertEquals(0, state(CART).getRemovedCount());
    assertEquals(List.of("new"), nodes.values(CART));
  }

  @Test
  void nothingIsFoldedWhileAReplicaIsDown() {
    nodes.contribute(HITS, 1, 1, 5);
    nodes.only(nodes.n1, nodes.n2);
    assertThrows(CompletionException.class, () -> nodes.fold(HITS));
    assertEquals(1, state(HITS).getCounter().getAdded().getWritersCount());
  }

  @Test
  void aDeletionThatReadATombstoneIsHarmlessAfterItsPurge() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.run(nodes.deletion(HITS));
    nodes.fold(HITS);
    nodes.addOnce(HITS, "a", 10);
    Operation.Builder deletion = nodes.deletion(HITS);
    purge(HITS);
    nodes.fold(HITS);
    nodes.run(deletion);
    assertEquals(0, nodes.count(HITS));
  }

  @Test
  void aFormerReplicaDoesNotRestoreWhatWasPurged() throws Exception {
    long id = nodes.add(CART, "", "removed");
    ReplicaKey key = nodes.key(CART.row());
    try (FakeReplica former = new FakeReplica().with(key, nodes.stateRow(nodes.n1, CART))) {
      nodes.remove(CART, id);
      nodes.fold(CART);
      purge(CART);
      nodes.add(CART, "", "new");
      PeerTimeout timeout = PeerTimeout.of(Duration.ofSeconds(30));
      former.with(key, nodes.stateRow(nodes.n1, CART));
      new StaleStates(former, null, former.writer(), timeout)
          .trim(nodes.incarnation(), key.slice(), nodes.nowMillis - 1);
      SliceComparison.forLeaving(former, nodes.n2, timeout, () -> {})
          .compare(nodes.incarnation(), key.slice());
    }
    assertEquals(List.of("new"), nodes.values(CART));
  }

  @Test
  void aReceivingNodeKeepsTheOldEntriesThatAReplicaHas() throws Exception {
    nodes.add(CART, "", "old");
    nodes.only(nodes.n3);
    nodes.add(CART, "", "left over");
    nodes.nowMillis += 1000;
    nodes.add(CART, "", "recent");
    nodes.heal();
    new StaleStates(nodes.n3, nodes.n1, nodes.n3.writer(), PeerTimeout.of(Duration.ofSeconds(30)))
        .trim(nodes.incarnation(), nodes.key(CART.row()).slice(), nodes.nowMillis);
    nodes.only(nodes.n3);
    assertEquals(List.of("recent", "old"), nodes.values(CART));
  }

  /** Removes the tombstone of a CRDT from all replicas. */
  private void purge(CrdtKey crdt) {
    for (FakeReplica replica : nodes.replicas) {
      Row tombstone = nodes.stateRow(replica, crdt);
      assertTrue(tombstone.isDeleted());
      replica
          .writer()
          .remove(nodes.key(crdt.row()).toBytes(), tombstone.version(), Duration.ZERO)
          .toCompletableFuture()
          .join();
    }
  }

  @Test
  void onlyFailedFoldsIncrementTheFailureCount() {
    nodes.contribute(HITS, 1, 1, 5);
    nodes.only(nodes.n1, nodes.n2);
    assertThrows(CompletionException.class, () -> nodes.fold(HITS));
    nodes.heal();
    nodes.fold(HITS);
    assertEquals(1, nodes.folder.failedFolds());
    assertEquals(5, nodes.count(HITS));
  }
}
