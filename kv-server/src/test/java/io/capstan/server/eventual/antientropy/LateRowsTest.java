package io.capstan.server.eventual.antientropy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.LastWriteWins.Fate;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaLostException;
import io.capstan.server.eventual.replica.RepairingReplica.Coverage;
import io.capstan.server.storage.RowStore;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Rows older than the tombstone GC horizon that arrive late at one of three replicas. */
@Timeout(60)
class LateRowsTest {
  private static final int KEYSPACE = 2;
  private static final int SLICE = 3;
  private static final ReplicaKey KEY =
      new ReplicaKey(KEYSPACE, SLICE, ByteString.copyFromUtf8("k"));
  private static final Row OLD = Row.of(stamp(50), ByteString.copyFromUtf8("old"));

  private final FakeReplica n1 = new FakeReplica();
  private final FakeReplica n2 = new FakeReplica();
  private final FakeReplica n3 = new FakeReplica();

  @BeforeEach
  void fill() {
    // So that no slice is empty.
    ReplicaKey other = new ReplicaKey(KEYSPACE, SLICE, ByteString.copyFromUtf8("other"));
    List.of(n1, n2, n3).forEach(each -> each.with(other, OLD));
  }

  private void purge() throws IOException {
    for (FakeReplica each : List.of(n1, n2, n3)) {
      each.closed().decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
    }
  }

  @AfterEach
  void close() {
    List.of(n1, n2, n3).forEach(FakeReplica::close);
  }

  private static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  private Failure refused(Row row) {
    return Await.code(n1.among(List.of(n2, n3)).store(KEY, row));
  }

  private static void compare(Replica here, Replica there) throws Exception {
    var unused =
        new SliceComparison(here, there, PeerTimeout.of(Duration.ofSeconds(10)))
            .compare(KEYSPACE, SLICE);
  }

  @Test
  void aLostRowIsRestoredIfTheOtherReplicasHaveIt() throws Exception {
    n2.with(KEY, OLD);
    n3.with(KEY, OLD);
    purge();
    compare(n1.among(List.of(n2, n3)), n2);
    assertEquals(Optional.of(OLD), n1.held(KEY));
    assertEquals(0, n1.closed().refused());
  }

  @Test
  void anOldRowOnOnlyOneReplicaIsDeleted() throws Exception {
    n3.with(KEY, OLD);
    purge();
    compare(n1.among(List.of(n2, n3)), n3.among(List.of(n1, n2)));
    assertEquals(1, n1.closed().refused());
    assertTrue(n3.held(KEY).orElseThrow().isDeleted());
    assertEquals(Optional.empty(), n1.held(KEY));
  }

  @Test
  void anOldRowIsDeletedEvenIfThePeersSliceIsEmpty() throws Exception {
    n3.with(KEY, OLD);
    purge();
    FakeReplica empty = new FakeReplica();
    try (empty) {
      empty.closed().decided(KEYSPACE, PurgeHorizon.ofAll(100), 0);
      compare(empty.among(List.of(n2, n3)), n3.among(List.of(empty, n2)));
      assertTrue(n3.held(KEY).orElseThrow().isDeleted());
    }
  }

  @Test
  void anOldRowIsDeletedWhenItsHolderStartsTheRepair() throws Exception {
    n3.with(KEY, OLD);
    purge();
    compare(n3.among(List.of(n1, n2)), n1.among(List.of(n2, n3)));
    assertTrue(n3.held(KEY).orElseThrow().isDeleted());
    assertEquals(Optional.empty(), n1.held(KEY));
  }

  @Test
  void anOldRowIsNeitherStoredNorDeletedWithoutEnoughVotes() throws Exception {
    n2.with(KEY, OLD);
    purge();
    n3.outOfReach(true);
    assertEquals(Failure.UNAVAILABLE, refused(OLD));
    assertEquals(Optional.of(OLD), n2.held(KEY));
  }

  @Test
  void anIncompletePeerDoesNotVoteOnOldRows() throws Exception {
    n2.with(KEY, OLD);
    purge();
    n3.failing(Failure.NOT_CAUGHT_UP);
    assertEquals(Fate.STORED, Await.result(n1.among(List.of(n2, n3)).store(KEY, OLD)).fate());
  }

  @Test
  void anOldRowIsRefusedIfAPeerHasANewerTombstone() throws Exception {
    n2.with(KEY, OLD);
    n3.with(KEY, Row.tombstone(stamp(60)));
    purge();
    assertEquals(Failure.STAMP_TOO_OLD, refused(OLD));
  }

  @Test
  void aReplicaThatHasMissedADeleteGetsItFromTheOthers() throws Exception {
    Row deleted = Row.tombstone(stamp(60));
    n1.with(KEY, OLD);
    n2.with(KEY, deleted);
    n3.with(KEY, deleted);
    purge();
    Await.result(n1.among(List.of(n2, n3)).store(KEY, deleted));
    assertEquals(Optional.of(deleted), n1.held(KEY));
  }

  @Test
  void anIncompleteLocalReplicaDoesNotVoteOnOldRows() throws Exception {
    n2.with(KEY, OLD);
    purge();
    Await.result(n1.among(List.of(n2, n3), Coverage.SOME).store(KEY, OLD));
    assertEquals(Optional.of(OLD), n1.held(KEY));
  }

  @Test
  void aJoiningReplicaRefusesAPurgedRow() throws Exception {
    purge();
    assertEquals(
        Failure.STAMP_TOO_OLD,
        Await.code(n1.among(List.of(n2, n3), Coverage.SOME).store(KEY, OLD)));
    assertEquals(Optional.empty(), n1.held(KEY));
  }

  @Test
  void anOldRowIsRefusedEvenIfTheLocalRowIsCorrupt() throws Exception {
    purge();
    n1.store.write(new RowStore.Batch().put(KEY.toBytes(), new byte[20]));
    assertEquals(Failure.STAMP_TOO_OLD, refused(OLD));
    assertTrue(n1.held(KEY).orElseThrow().isDeleted());
  }

  @Test
  void aFormerReplicaRefusesAnOldRowThatItsPeersConfirm() throws Exception {
    n2.with(KEY, OLD);
    n3.with(KEY, OLD);
    purge();
    assertEquals(
        Failure.EPOCH_STALE, Await.code(n1.among(List.of(n2, n3), Coverage.NONE).store(KEY, OLD)));
    assertEquals(Optional.empty(), n1.held(KEY));
  }

  @Test
  void aRebuildWaitsUntilPeersCanVoteOnItsOldRows() throws Exception {
    n3.with(KEY, OLD);
    purge();
    SliceComparison comparison =
        SliceComparison.forRebuild(
            n3.among(List.of(n1, n2), Coverage.SOME),
            n1.among(List.of(n2, n3)),
            PeerTimeout.of(Duration.ofSeconds(10)),
            () -> {});
    n2.outOfReach(true);
    n3.failing(Failure.NOT_CAUGHT_UP);
    assertThrows(ReplicaLostException.class, () -> comparison.compare(KEYSPACE, SLICE));
    n2.outOfReach(false);
    assertEquals(1, comparison.compare(KEYSPACE, SLICE));
    assertTrue(n3.held(KEY).orElseThrow().isDeleted());
  }

  @Test
  void aRebuildKeepsAnOldRowThatOnePeerLacks() throws Exception {
    n2.with(KEY, OLD);
    n3.with(KEY, OLD);
    purge();
    n1.closed().unbind(); // its loss was accepted
    var unused =
        SliceComparison.forRebuild(
                n3.among(List.of(n1, n2)),
                n1.among(List.of(n2, n3)),
                PeerTimeout.of(Duration.ofSeconds(10)),
                () -> {})
            .compare(KEYSPACE, SLICE);
    assertEquals(Optional.of(OLD), n3.held(KEY));
    assertEquals(Optional.of(OLD), n1.held(KEY));
  }
}
