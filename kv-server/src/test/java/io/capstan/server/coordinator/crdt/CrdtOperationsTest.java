package io.capstan.server.coordinator.crdt;

import static io.capstan.server.coordinator.Operations.text;
import static io.capstan.server.coordinator.ThreeCrdtNodes.delete;
import static io.capstan.server.coordinator.ThreeCrdtNodes.get;
import static io.capstan.server.coordinator.ThreeCrdtNodes.header;
import static io.capstan.server.coordinator.ThreeCrdtNodes.put;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.CrdtState;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.runtime.Randoms;
import io.capstan.server.coordinator.ThreeCrdtNodes;
import io.capstan.server.coordinator.eventual.EventualContext;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.core.crdt.Part;
import io.capstan.server.eventual.antientropy.SliceComparison;
import io.capstan.server.eventual.purge.PurgeCheck;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.testing.Await;
import io.capstan.session.SessionToken;
import io.capstan.v1.CrdtValue;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOptions;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads and updates of CRDTs on three replicas. */
@Timeout(60)
class CrdtOperationsTest {
  private static final CrdtKey CART = new CrdtKey(text("cart"), PartKey.Kind.VALUE);
  private static final CrdtKey HITS = new CrdtKey(text("hits"), PartKey.Kind.COUNT);

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();

  @AfterEach
  void close() {
    nodes.close();
  }

  @Test
  void concurrentUpdatesBecomeSiblingsThatOneUpdateReplaces() {
    long first = nodes.add(CART, "", "a");
    nodes.only(nodes.n1);
    long left = nodes.add(CART, "", "ab", first);
    nodes.only(nodes.n3);
    long right = nodes.add(CART, "", "ac", first);
    nodes.heal();
    assertEquals(List.of("ac", "ab"), nodes.values(CART));
    nodes.add(CART, "", "abc", left, right);
    assertEquals(List.of("abc"), nodes.values(CART));
  }

  @Test
  void aHotKeyStaysOneSmallRowWhileAReplicaIsDown() {
    nodes.only(nodes.n1, nodes.n2);
    long id = nodes.add(CART, "", "0000", nodes.add(CART, "", "first"));
    int bytes = nodes.stateRow(nodes.n1, CART).payload().size();
    for (int i = 1000; i < 2500; i++) {
      id = nodes.add(CART, "", "" + i, id);
    }
    assertEquals(List.of("2499"), nodes.values(CART));
    assertEquals(1, nodes.liveRows(CART).size());
    assertEquals(bytes, nodes.stateRow(nodes.n1, CART).payload().size(), 1);
  }

  @Test
  void aReplicaThatMissedAnUpdateReturnsOldAndNewValuesAsSiblings() {
    long id = nodes.add(CART, "", "old");
    nodes.only(nodes.n1);
    id = nodes.add(CART, "", "missed", id);
    nodes.only(nodes.n1, nodes.n3);
    nodes.add(CART, "", "new", id);
    nodes.only(nodes.n3);
    assertEquals(List.of("new", "old"), nodes.values(CART));
  }

  @Test
  void aDelayedDuplicateDoesNotBringBackAReplacedValue() {
    OperationHeader.Builder stamped =
        header(Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_ALL)
            .setStamp(EventualContext.bytes(nodes.stamper.next(nodes.nowMillis)));
    Operation.Builder add = nodes.add(CART, "", text("a"), List.of());
    nodes.run(stamped, add);
    nodes.add(CART, "", "b", add.getPut().getCrdt().getAdd().getId());
    nodes.run(stamped, add);
    assertEquals(List.of("b"), nodes.values(CART));
  }

  @Test
  void sessionReadsAreMonotonicAcrossMajorities() {
    nodes.only(nodes.n1);
    nodes.contribute(HITS, 1, 1, 5);
    nodes.addOnce(HITS, "order", 10);
    OperationHeader.Builder session = header(Level.LEVEL_SESSION, Quorum.QUORUM_ONE);
    nodes.only(nodes.n1, nodes.n2);
    OperationResponse first = nodes.run(session, get(HITS.row()));
    assertEquals(15, first.outcome().getGet().getCrdt().getCount());
    assertTrue(first.header().getUnsettled().isEmpty());
    nodes.only(nodes.n2, nodes.n3);
    assertEquals(15, nodes.run(session, get(HITS.row())).outcome().getGet().getCrdt().getCount());
  }

  @Test
  void aSettledStateOrdersLaterWritesWithoutMakingKeyedOnesReadAllReplicas() {
    OperationHeader.Builder majority = header(Level.LEVEL_SESSION, Quorum.QUORUM_MAJORITY);
    OperationResponse added = nodes.run(majority, nodes.add(CART, "", text("a"), List.of()));
    for (OperationResponse response : List.of(added, nodes.run(majority, get(CART.row())))) {
      SessionToken token = SessionToken.parse(response.header().getSession().toByteArray());
      assertEquals(
          added.outcome().getPut().getVersion(),
          EventualContext.bytes(token.latestStamp().orElseThrow()));
      assertEquals(Optional.empty(), token.time());
    }
  }

  @Test
  void aSessionWithAnUnsettledUpdateReadsAllReplicas() {
    nodes.only(nodes.n3);
    OperationResponse added =
        nodes.run(
            header(Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_ONE),
            nodes.add(CART, "", text("mine"), List.of()));
    nodes.only(nodes.n1, nodes.n2);
    nodes.add(CART, "", "later");
    OperationHeader.Builder session =
        header(Level.LEVEL_SESSION, Quorum.QUORUM_ONE).setSession(added.header().getSession());
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> nodes.run(session, get(CART.row())));
    assertTrue(refusal.error().getMessage().contains("needs all replicas"), refusal::toString);
    nodes.heal();
    OperationResponse read = nodes.run(session, get(CART.row()));
    assertEquals(List.of("later", "mine"), ThreeCrdtNodes.values(read.outcome()));
    assertTrue(read.header().getUnsettled().isEmpty());
  }

  @Test
  void withASyncIntervalSessionReadsNeedAllReplicas() {
    try (ThreeCrdtNodes unsynced =
        new ThreeCrdtNodes(KeyspaceOptions.newBuilder().setSyncIntervalMillis(100).build())) {
      OperationResponse added =
          unsynced.run(
              header(Level.LEVEL_UNSPECIFIED, Quorum.QUORUM_ALL),
              unsynced.add(CART, "", text("mine"), List.of()));
      unsynced.nowMillis += Duration.ofDays(1).toMillis();
      unsynced.only(unsynced.n1, unsynced.n2);
      OperationHeader.Builder session =
          header(Level.LEVEL_SESSION, Quorum.QUORUM_ONE).setSession(added.header().getSession());
      CapstanException refusal =
          assertThrows(CapstanException.class, () -> unsynced.run(session, get(CART.row())));
      assertTrue(refusal.error().getMessage().contains("sync interval"), refusal::toString);
      session.setLevel(Level.LEVEL_EVENTUAL);
      assertEquals(
          List.of("mine"), ThreeCrdtNodes.values(unsynced.run(session, get(CART.row())).outcome()));
    }
  }

  @Test
  void aReadAtQuorumOneDoesNotMakeTheSessionNeedAllReplicas() {
    nodes.add(CART, "", "a");
    nodes.only(nodes.n1, nodes.n2);
    OperationResponse weak =
        nodes.run(header(Level.LEVEL_EVENTUAL, Quorum.QUORUM_ONE), get(CART.row()));
    OperationHeader.Builder session =
        header(Level.LEVEL_SESSION, Quorum.QUORUM_ONE).setSession(weak.header().getSession());
    assertEquals(
        List.of("a"), ThreeCrdtNodes.values(nodes.run(session, get(CART.row())).outcome()));
  }

  @Test
  void anEntryExpires() {
    Operation.Builder add = nodes.add(CART, "", text("brief"), List.of());
    add.getPutBuilder().setTtlMillis(1000);
    nodes.run(add);
    nodes.add(CART, "", "lasting");
    assertEquals(List.of("lasting", "brief"), nodes.values(CART));
    nodes.nowMillis += 1000;
    assertEquals(List.of("lasting"), nodes.values(CART));
  }

  @Test
  void aWriterContinuesItsTotalAcrossADeletion() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.run(nodes.deletion(HITS));
    assertEquals(0, nodes.count(HITS));
    nodes.contribute(HITS, 1, 2, 101);
    assertEquals(1, nodes.count(HITS));
  }

  @Test
  void aDeletionKeepsUnobservedAdditions() {
    nodes.contribute(HITS, 1, 1, 100);
    nodes.addOnce(HITS, "seen", 20);
    Operation.Builder deletion = nodes.deletion(HITS);
    nodes.contribute(HITS, 1, 2, 101);
    nodes.addOnce(HITS, "unseen", 2);
    nodes.run(deletion);
    nodes.run(deletion);
    nodes.addOnce(HITS, "seen", 20);
    assertEquals(3, nodes.count(HITS));
  }

  @Test
  void aTotalWhoseLeaseHasEndedIsRefused() {
    Operation.Builder put = put(HITS.row(), ByteString.EMPTY);
    put.getPutBuilder()
        .getCrdtBuilder()
        .getContributeBuilder()
        .setLeaseUntilMillis(nodes.nowMillis + 60_000)
        .setPreviousLeaseUntilMillis(nodes.nowMillis);
    assertEquals(Failure.STAMP_TOO_OLD, failure(put));
  }

  @Test
  @Tag("slow")
  void siblingsBeyondTheLimitAreRefusedUntilTheyAreReplaced() {
    Long[] ids = new Long[Limits.SIBLINGS_MAX];
    Arrays.setAll(ids, i -> nodes.add(CART, "", "v"));
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> nodes.add(CART, "", "one more"));
    assertEquals(
        "siblings: 1001, limit SIBLINGS_MAX = 1000; read the key, and write a value that replaces them",
        refusal.error().getMessage());
    nodes.add(CART, "", "resolved", ids);
    assertEquals(List.of("resolved"), nodes.values(CART));
  }

  @Test
  void aFullMapRefusesNewFieldsButNotUpdatesOfItsFields() {
    CrdtKey map = new CrdtKey(text("map"), PartKey.Kind.FIELD);
    CrdtState.Builder full = CrdtState.newBuilder();
    ByteString version = ByteString.copyFrom(nodes.stamper.next(nodes.nowMillis).toBytes());
    for (int id = 1; id <= Limits.ELEMENTS_MAX; id++) {
      full.addEntriesBuilder().setId(id).setName(text("field " + id)).setVersion(version);
    }
    Row row = CrdtRows.encode(full.setUpdatedMillis(nodes.nowMillis).build());
    nodes.replicas.forEach(replica -> replica.with(nodes.key(map.row()), row));
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> nodes.add(map, "one more", "v"));
    assertEquals(
        "fields: 10001, limit ELEMENTS_MAX = 10000; remove some, or spread them over several keys",
        refusal.error().getMessage());
    nodes.add(map, "field 1", "concurrent");
    nodes.remove(map, 2L);
    nodes.add(map, "one more", "v");
    assertEquals(Limits.ELEMENTS_MAX + 1, nodes.values(map).size());
  }

  @Test
  void aMergeMayExceedTheLimitAndCanBeReadAndShrunk() {
    CrdtKey map = new CrdtKey(text("map"), PartKey.Kind.FIELD);
    ByteString large = ByteString.copyFrom(new byte[700_000]);
    for (FakeReplica side : List.of(nodes.n1, nodes.n3)) {
      nodes.only(side);
      for (int i = 0; i < 5; i++) {
        nodes.run(nodes.add(map, nodes.replicas.indexOf(side) + "-" + i, large, List.of()));
      }
      assertEquals(Failure.LIMIT_EXCEEDED, failure(nodes.add(map, "more", large, List.of())));
    }
    nodes.heal();
    List<CrdtValue.Entry> entries = nodes.run(get(map.row())).getGet().getCrdt().getEntriesList();
    assertEquals(10, entries.size());
    nodes.remove(map, entries.get(0).getId());
    assertEquals(9, nodes.values(map).size());
  }

  @Test
  void aFullDiskAcceptsRemovals() {
    long id = nodes.add(CART, "", "a");
    nodes.contribute(HITS, 1, 1, 100);
    nodes.replicas.forEach(replica -> replica.full(true));
    assertEquals(Failure.DISK_FULL, failure(nodes.add(CART, "", text("b"), List.of())));
    nodes.remove(CART, id);
    nodes.run(nodes.deletion(HITS));
    assertEquals(List.of(), nodes.values(CART));
    assertEquals(0, nodes.count(HITS));
  }

  @Test
  void malformedUpdatesAreRefused() {
    assertEquals(Failure.INVALID_ARGUMENT, failure(put(CART.row(), text("no update"))));
    assertEquals(Failure.INVALID_ARGUMENT, failure(delete(CART.row())));
    assertEquals(Failure.INVALID_ARGUMENT, failure(delete(HITS.row())));
    assertEquals(Failure.INVALID_ARGUMENT, failure(nodes.add(CART, "named", text("v"), List.of())));
    assertEquals(Failure.INVALID_ARGUMENT, failure(nodes.add(HITS, "", text("v"), List.of())));
    Operation.Builder garbage = delete(HITS.row());
    garbage.getDeleteBuilder().getCrdtBuilder().setContext(text("garbage"));
    assertEquals(Failure.INVALID_ARGUMENT, failure(garbage));
    nodes.contribute(HITS, 1, 1, 5);
    Operation.Builder foreign = nodes.deletion(HITS);
    foreign.getDeleteBuilder().setKey(new CrdtKey(text("other"), HITS.kind()).row());
    assertEquals(Failure.INVALID_ARGUMENT, failure(foreign));
  }

  @Test
  void aCrdtOperationNeedsAStateRowInAKeyspaceWithSiblings() {
    Keyspace siblings = Keyspace.newBuilder().setSiblings(true).build();
    SiblingsOperations.checkCrdtKey(siblings, crdtRead(CART.row()));
    assertNoCrdtKey(Keyspace.getDefaultInstance(), CART.row());
    assertNoCrdtKey(siblings, text("plain"));
    assertNoCrdtKey(siblings, Part.request(HITS.key(), text("id")).row());
  }

  private static void assertNoCrdtKey(Keyspace keyspace, ByteString key) {
    CapstanException refusal =
        assertThrows(
            CapstanException.class, () -> SiblingsOperations.checkCrdtKey(keyspace, crdtRead(key)));
    assertEquals(Failure.INVALID_ARGUMENT, refusal.failure());
  }

  private static Operation crdtRead(ByteString key) {
    Operation.Builder read = get(key);
    read.getGetBuilder().getCrdtBuilder();
    return read.build();
  }

  @Test
  void antiEntropyMergesStatesInBothDirections() throws Exception {
    nodes.only(nodes.n1);
    nodes.add(CART, "", "early");
    nodes.nowMillis += 1000;
    nodes.only(nodes.n2);
    nodes.add(CART, "", "late");
    nodes.heal();
    var comparison = new SliceComparison(nodes.n1, nodes.n2, PeerTimeout.of(Await.LONGEST));
    comparison.compare(nodes.incarnation(), nodes.key(CART.row()).slice());
    assertEquals(nodes.stateRow(nodes.n1, CART), nodes.stateRow(nodes.n2, CART));
    assertEquals(2, CrdtRows.decode(nodes.stateRow(nodes.n1, CART)).getEntriesCount());
  }

  @Test
  void theTombstoneGcCheckRepairsUpdatesHiddenByALaterStamp() throws Exception {
    nodes.only(nodes.n1);
    nodes.add(CART, "", "old");
    nodes.nowMillis += 1000;
    nodes.heal();
    nodes.add(CART, "", "new");
    PurgeCheck check =
        new PurgeCheck(PeerTimeout.of(Await.LONGEST), Randoms.seeded(1), bytes -> true);
    assertTrue(
        check.areSame(
            nodes.incarnation(),
            nodes.key(CART.row()).slice(),
            List.copyOf(nodes.replicas),
            nodes.nowMillis));
    assertEquals(2, CrdtRows.decode(nodes.stateRow(nodes.n3, CART)).getEntriesCount());
  }

  private Failure failure(Operation.Builder operation) {
    return assertThrows(CapstanException.class, () -> nodes.run(operation)).failure();
  }
}
