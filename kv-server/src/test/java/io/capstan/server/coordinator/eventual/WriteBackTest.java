package io.capstan.server.coordinator.eventual;

import static io.capstan.server.coordinator.ThreeCrdtNodes.get;
import static io.capstan.server.coordinator.ThreeCrdtNodes.header;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.ring.CrdtKey;
import io.capstan.ring.PartKey;
import io.capstan.server.coordinator.ThreeCrdtNodes;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.testing.Await;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Quorum;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads of a row that n1 and n2 have, while its slice moves to n3. */
@Timeout(60)
class WriteBackTest {
  private static final ByteString TEXT = ByteString.copyFromUtf8("cart");
  private static final CrdtKey CART = new CrdtKey(TEXT, PartKey.Kind.VALUE);

  private final ThreeCrdtNodes nodes = new ThreeCrdtNodes();

  enum Kind {
    PLAIN,
    STATE,
    PART
  }

  @AfterEach
  void close() {
    nodes.close();
  }

  @ParameterizedTest
  @EnumSource
  void aMajorityReadSettlesItsRowInTheNewSet(Kind kind) {
    ReplicaKey key = store(kind);
    move(List.of("n1", "n2"), List.of("n1", "n3"));

    read(kind, key, Quorum.QUORUM_MAJORITY, "");

    assertEquals(nodes.n1.held(key), stored(nodes.n3, key).held(key));
  }

  @ParameterizedTest
  @EnumSource
  void aRowFromBeforeTheGcCutoffIsLeftToTheMove(Kind kind) {
    ReplicaKey key = store(kind);
    move(List.of("n1", "n2"), List.of("n1", "n3"));
    nodes.change(state ->
        state
            .addPurgesBuilder()
            .setKeyspaceIncarnation(nodes.incarnation())
            .setThroughMillis(nodes.nowMillis + 1));

    read(kind, key, Quorum.QUORUM_MAJORITY, "");

    assertEquals(false, stored(nodes.n3, key).held(key).isPresent());
  }

  @ParameterizedTest
  @EnumSource
  void aLocalReadSendsNothingToARegionThatIsBeingAdded(Kind kind) {
    ReplicaKey key = store(kind);
    placeIn("eu", "eu", "us");
    move(List.of("n1", "n2"), List.of("n1", "n2", "n3"));

    read(kind, key, Quorum.QUORUM_LOCAL_MAJORITY, "eu");

    assertEquals(false, stored(nodes.n3, key).held(key).isPresent());
  }

  @ParameterizedTest
  @EnumSource
  void aLocalReadWritesBackOnlyWithinItsRegion(Kind kind) {
    ReplicaKey key = store(kind);
    Await.result(nodes.n2.writer().removeSlice(key.slice()));
    placeIn("eu", "us", "eu");
    move(List.of("n1", "n2"), List.of("n1", "n2", "n3"));

    read(kind, key, Quorum.QUORUM_LOCAL_MAJORITY, "eu");

    assertEquals(nodes.n1.held(key), stored(nodes.n3, key).held(key));
    assertEquals(false, stored(nodes.n2, key).held(key).isPresent());
  }

  private ReplicaKey store(Kind kind) {
    if (kind == Kind.STATE) {
      nodes.only(nodes.n1, nodes.n2);
      nodes.add(CART, "", "a");
      nodes.heal();
      return nodes.key(CART.row());
    }
    nodes.change(state ->
        state.getKeyspacesBuilderList().forEach(each -> each.setSiblings(kind == Kind.PART)));
    ReplicaKey key =
        nodes.key(
            kind == Kind.PLAIN
                ? TEXT
                : PartKey.near(TEXT, CART.kind(), ByteString.EMPTY, 1L << 55).row());
    Row row = Row.of(nodes.stamper.next(nodes.nowMillis), TEXT);
    nodes.n1.with(key, row);
    nodes.n2.with(key, row);
    return key;
  }

  private void placeIn(String... regions) {
    nodes.change(state -> {
      for (int i = 0; i < regions.length; i++) {
        state.getNodesBuilder(i).setRegion(regions[i]);
      }
      state.addRegionsBuilder().setName("eu").setReplicas(2);
      state.addRegionsBuilder().setName("us").setReplicas(1).setFilling(true);
    });
  }

  private void move(List<String> from, List<String> to) {
    nodes.change(state ->
        state
            .getSlicesBuilderList()
            .forEach(slice -> slice.clearReplicas().addAllReplicas(from).addAllNextReplicas(to)));
  }

  /** Requires the read to find the row, and to report it as settled. */
  private void read(Kind kind, ReplicaKey key, Quorum quorum, String region) {
    Operation.Builder get = get(kind == Kind.PLAIN ? key.key() : CART.row());
    var response = nodes.run(header(Level.LEVEL_SESSION, quorum).setRegion(region), get);
    var result = response.outcome().getGet();
    assertEquals(
        true, kind == Kind.PLAIN ? result.getFound() : result.getCrdt().getEntriesCount() == 1);
    assertEquals(ByteString.EMPTY, response.header().getUnsettled());
  }

  /** Returns a replica once it has stored every row of the key's slice that was sent to it. */
  private static FakeReplica stored(FakeReplica replica, ReplicaKey key) {
    Await.result(replica.writer().exclusively(key.slice(), () -> {}));
    Await.result(replica.writer().flush());
    return replica;
  }
}
