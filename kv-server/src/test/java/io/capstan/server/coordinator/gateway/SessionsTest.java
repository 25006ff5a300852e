package io.capstan.server.coordinator.gateway;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The token of a client that passes on the last one it received. */
class SessionsTest {
  private static final ClusterState CLUSTER = Gateways.cluster(9);
  private static final int KEYSPACE = 2;

  private ClusterState state = CLUSTER;
  private SessionToken token = CLUSTER.newSession();

  @Test
  void settledRowsKeepTheirFloorsUntilTheUpgradeIsFinished() {
    state = Gateways.cluster(8);
    seeRow(1, 5, true);
    assertEquals(Optional.of(stamp(5)), token.exact(KEYSPACE, 1));
  }

  @Test
  void floorsOfAllShardsAndKeyspacesAccumulate() {
    receive(OutcomeHeader.newBuilder().setSession(CLUSTER.sessionAt(7, 20, List.of())));
    seeRow(1, 5, false);
    receive(OutcomeHeader.newBuilder().setSession(CLUSTER.sessionAt(8, 30, List.of())));
    receive(OutcomeHeader.newBuilder().setSession(CLUSTER.sessionAt(7, 10, List.of())));
    receive(OutcomeHeader.newBuilder());

    assertEquals(20, token.strongFloor(7));
    assertEquals(30, token.strongFloor(8));
    assertEquals(Optional.of(stamp(5)), token.exact(KEYSPACE, 1));
  }

  @Test
  void settledRowsDoNotGrowTheToken() {
    IntStream.rangeClosed(1, 500).forEach(key -> seeRow(key, key, true));

    assertTrue(token.hasSettled(KEYSPACE));
    assertEquals(Map.of(), token.unsettled());
    assertEquals(Optional.empty(), token.evicted());
    assertEquals(Optional.of(stamp(500)), token.latestStamp());
  }

  @Test
  void onlyASettledRowAtOrAboveAFloorClearsIt() {
    seeRow(1, 5, false);
    seeRow(1, 5, false);
    seeRow(1, 4, true);
    assertEquals(Optional.of(stamp(5)), token.exact(KEYSPACE, 1));
    seeRow(1, 5, true);
    assertEquals(Optional.empty(), token.exact(KEYSPACE, 1));
  }

  @Test
  void floorsThatDoNotFitAreReplacedByAHigherOne() {
    IntStream.rangeClosed(1, 200).forEach(key -> seeRow(key, key, false));

    for (int key = 1; key <= 200; key++) {
      Stamp floor = token.exact(KEYSPACE, key).or(() -> token.evictedIn(KEYSPACE)).orElseThrow();
      assertTrue(floor.compareTo(stamp(key)) >= 0);
    }
  }

  private void seeRow(long keyHash, long time, boolean settled) {
    ByteString seen =
        ByteString.copyFrom(
            CLUSTER.newSession().withStamp(KEYSPACE, keyHash, stamp(time)).toBytes());
    receive(
        OutcomeHeader.newBuilder()
            .setSession(seen)
            .setUnsettled(settled ? ByteString.EMPTY : seen));
  }

  private void receive(OutcomeHeader.Builder header) {
    OperationResponse response =
        new OperationResponse(header.build(), Outcome.getDefaultInstance());
    token = CLUSTER.session(Sessions.merged(state, token, response).header().getSession());
  }

  private static Stamp stamp(long time) {
    return new Stamp(new HybridTime(time), 1, 1, 1);
  }
}
