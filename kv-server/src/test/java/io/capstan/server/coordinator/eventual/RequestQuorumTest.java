package io.capstan.server.coordinator.eventual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.Feature;
import io.capstan.runtime.RoundTrips;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.metadata.ClusterState;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.session.UnsettledFloors;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Quorum;
import io.capstan.v1.RequestContext;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RequestQuorumTest {
  private static final List<String> REPLICAS =
      List.of("eu1", "eu2", "eu3", "us1", "us2", "us3", "ap1");
  private static final Stamp SEEN = new Stamp(HybridTime.ofMillis(1_000), 1, 1, 1);
  private static final ClusterState STATE = cluster();

  @Test
  void localMeansTheRegionOfTheRequestAndNotOfTheCoordinator() {
    assertEquals(Set.of("us1", "us2"), written(Quorum.QUORUM_LOCAL_MAJORITY, "us"));
  }

  @Test
  void aLocalDefaultNeedsEveryRegionForACallerWithoutOneAndLeavesNoMark() {
    assertEquals(Set.of("eu1", "eu2", "us1", "us2", "ap1"), written(Quorum.QUORUM_UNSPECIFIED, ""));
    assertEquals(
        SettledScope.GLOBAL, RequestQuorum.ofWrite(request(Quorum.QUORUM_UNSPECIFIED, "")).scope());
  }

  @Test
  void missingUnknownAndFillingRegionsAndUnknownQuorumsAreRefused() {
    assertEquals(Failure.INVALID_ARGUMENT, refusal(Quorum.QUORUM_LOCAL_MAJORITY, ""));
    assertEquals(Failure.INVALID_ARGUMENT, refusal(Quorum.QUORUM_LOCAL_MAJORITY, "ue"));
    assertEquals(Failure.UNAVAILABLE, refusal(Quorum.QUORUM_LOCAL_MAJORITY, "ap"));
    assertEquals(Failure.INVALID_ARGUMENT, refusal(Quorum.UNRECOGNIZED, "eu"));
  }

  @Test
  void aSessionReadAddsTheMajoritiesThatHaveItsRows() {
    assertEquals(Set.of("us1", "us2"), readInUs(SettledScope.region("us"), 0));
    assertEquals(Set.of("us1", "us2"), readInUs(SettledScope.EVERY_REGION, 0));
    assertEquals(Set.of("us1", "us2", "ap1"), readInUs(SettledScope.region("ap"), 0));
    assertEquals(4, readInUs(SettledScope.GLOBAL, 0).size());
    assertEquals(4, readInUs(SettledScope.region("retired"), 0).size());
  }

  @Test
  void aMarkLapsesOnceTheGcCutoffHasPassedIt() {
    assertEquals(4, readInUs(SettledScope.region("eu"), 1_000).size());
    assertEquals(Set.of("us1", "us2"), readInUs(SettledScope.region("eu"), 1_001));
    assertEquals(Set.of("us1", "us2"), readInUs(SettledScope.GLOBAL, 1_001));
  }

  @Test
  void aSessionThatOnceEvictedFloorsReadsLocallyAgain() {
    SessionToken session =
        STATE
            .newSession()
            .withUnsettled(Map.of(1, new UnsettledFloors(Map.of(), Optional.of(SEEN))));
    assertEquals(4, readInUs(session, 1_000).size());
    assertEquals(Set.of("us1", "us2"), readInUs(session, 1_001));
  }

  private static Set<String> readInUs(SettledScope seen, long cutoffMillis) {
    return readInUs(STATE.newSession().withSettled(1, seen, SEEN), cutoffMillis);
  }

  private static Set<String> readInUs(SessionToken session, long cutoffMillis) {
    return smallest(
        RequestQuorum.ofRead(request(Quorum.QUORUM_ONE, "us"), Level.LEVEL_SESSION, session)
            .read(REPLICAS, cutoffMillis));
  }

  private static Failure refusal(Quorum quorum, String region) {
    return assertThrows(CapstanException.class, () -> written(quorum, region)).failure();
  }

  private static Set<String> written(Quorum quorum, String region) {
    return smallest(RequestQuorum.ofWrite(request(quorum, region)).write(REPLICAS));
  }

  private static Set<String> smallest(QuorumRule rule) {
    return Set.copyOf(rule.completion(node -> false, node -> true));
  }

  private static EventualContext request(Quorum quorum, String region) {
    Keyspace.Builder keyspace = Keyspace.newBuilder().setIncarnation(1);
    keyspace.getOptionsBuilder().setWriteQuorum(Quorum.QUORUM_LOCAL_MAJORITY);
    OperationHeader header =
        OperationHeader.newBuilder()
            .setQuorumValue(quorum == Quorum.UNRECOGNIZED ? 99 : quorum.getNumber())
            .setRegion(region)
            .build();
    return new EventualContext(
        STATE,
        "eu1",
        keyspace.build(),
        new OperationRequest(
            RequestContext.getDefaultInstance(), header, Operation.getDefaultInstance(), "", 0),
        new RoundTrips());
  }

  private static ClusterState cluster() {
    ClusterMetadata.Builder cluster = ClusterMetadata.newBuilder().setFormat(Feature.LATEST_FORMAT);
    REPLICAS.forEach(id -> cluster.addNodesBuilder().setId(id).setRegion(id.substring(0, 2)));
    List.of("ap", "eu", "us")
        .forEach(name ->
            cluster.addRegionsBuilder().setName(name).setReplicas(3).setFilling(name.equals("ap")));
    return new ClusterState(cluster.build());
  }
}
