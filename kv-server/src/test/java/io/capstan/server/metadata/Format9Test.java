package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.RejoinNode;
import io.capstan.log.v1.ReportVoters;
import io.capstan.log.v1.UserChange;
import io.capstan.protocol.Feature;
import io.capstan.v1.AllowRejoinRequest;
import io.capstan.v1.ChangeNodesRequest;
import io.capstan.v1.Duty;
import io.capstan.v1.Grant;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.ReplaceKeyspaceRequest;
import io.capstan.v1.Role;
import io.capstan.v1.Shard;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The metadata transitions of a cluster that no longer works with release 2. */
class Format9Test {
  private static final Node NEW_DISK = Clusters.node(3).toBuilder().setIncarnation("new").build();

  private ClusterMetadata state = Clusters.formed();

  @Test
  void aDropRevokesGrantsOnlyAfterTheFormatIsRaised() {
    createAndGrant("orders", "carts");
    apply(Clusters.drop("orders"));
    assertEquals(List.of("orders", "carts", ""), grants());

    raiseFormat();
    apply(Clusters.drop("carts"));

    assertEquals(List.of("orders", ""), grants());
  }

  @Test
  void aReplacementTakesTheNameAndTheGrantsOnce() {
    raiseFormat();
    createAndGrant("orders", "staging");
    int old = keyspace("orders").getIncarnation();
    int replacement = keyspace("staging").getIncarnation();
    MetadataCommand replace =
        MetadataCommand.newBuilder()
            .setReplaceKeyspace(
                ReplaceKeyspaceRequest.newBuilder().setName("orders").setReplacement(replacement))
            .build();

    apply(replace);
    apply(replace);

    assertEquals(replacement, keyspace("orders").getIncarnation());
    assertFalse(new ClusterState(state).hasKeyspace("staging"));
    assertEquals(List.of(old), state.getDroppedList());
    assertEquals(List.of("orders", ""), grants());
  }

  @Test
  void aRejoinNeedsASingleUsePermission() {
    raiseFormat();
    assertRefused(Failure.DISK_REPLACED, rejoin(NEW_DISK, false));
    assertRefused(
        Failure.NODE_ID_TAKEN, rejoin(NEW_DISK.toBuilder().setAddress("other:1").build(), true));

    apply(
        MetadataCommand.newBuilder()
            .setAllowRejoin(AllowRejoinRequest.newBuilder().setId("n3"))
            .build());
    apply(rejoin(NEW_DISK, false));
    apply(rejoin(NEW_DISK, false));

    assertRefused(Failure.DISK_REPLACED, rejoin(Clusters.node(3), false));
  }

  @Test
  void aRejoinedNodeIsAReplicaOnlyOnceItsNewDiskVotes() {
    raiseFormat();
    apply(rejoin(NEW_DISK, true));

    report(1, "n1.d1", "n2.d2", "n3.d3");
    assertEquals(Set.of("n1", "n2"), Set.copyOf(state.getShards(0).getReplicasList()));
    assertTrue(state.getShards(0).getNextReplicasList().contains("n3"));

    report(2, "n1.d1", "n2.d2", "n3.new");
    assertEquals(Clusters.formed().getShards(0), state.getShards(0));
  }

  @Test
  void aMoveAwayFromARejoinedNodeEndsOnlyWhenItsLostDiskNoLongerVotes() {
    raiseFormat();
    apply(Clusters.add(Clusters.node(4)));
    apply(
        MovePlan.of(
                new ClusterState(state),
                List.of(change("n3", Duty.DUTY_LEAVES), change("n4", Duty.DUTY_HOLDS)))
            .command());
    apply(rejoin(NEW_DISK, true));

    report(1, "n1.d1", "n2.d2", "n3.d3", "n4.d4");
    assertEquals(List.of("n1", "n2", "n4"), state.getShards(0).getNextReplicasList());

    report(2, "n1.d1", "n2.d2", "n4.d4");
    assertEquals(
        0,
        state.getShards(0).getNextReplicasCount() + state.getShards(0).getPlannedReplicasCount());
  }

  @Test
  void aRejoinDoesNotAllowDrainingBelowTheReplicationFactor() {
    raiseFormat();
    apply(rejoin(NEW_DISK, true));

    assertThrows(
        CapstanException.class,
        () -> MovePlan.of(new ClusterState(state), List.of(change("n1", Duty.DUTY_LEAVES))));
  }

  private static ChangeNodesRequest.Change change(String node, Duty duty) {
    return ChangeNodesRequest.Change.newBuilder().setId(node).setDuty(duty).build();
  }

  @Test
  void aRejoinNeedsAFinishedUpgradeAndASurvivingMajority() {
    assertRefused(Failure.VERSION_UNSUPPORTED, rejoin(NEW_DISK, true));
    raiseFormat();
    apply(rejoin(NEW_DISK, true));

    assertRefused(
        Failure.INVALID_ARGUMENT,
        rejoin(Clusters.node(2).toBuilder().setIncarnation("new").build(), true));
  }

  private void report(long number, String... peers) {
    Shard shard = state.getShards(0);
    apply(
        MetadataCommand.newBuilder()
            .setReportVoters(
                ReportVoters.newBuilder()
                    .setLineage(shard.getLineage())
                    .setNumber(number)
                    .addAllVoters(Stream.of(peers).map(peer -> peer.substring(0, 2)).toList())
                    .addAllPeers(List.of(peers)))
            .build());
  }

  private static MetadataCommand rejoin(Node node, boolean optedIn) {
    return MetadataCommand.newBuilder()
        .setRejoinNode(RejoinNode.newBuilder().setNode(node).setOptedIn(optedIn))
        .build();
  }

  private void raiseFormat() {
    apply(MetadataCommand.newBuilder().setRaiseFormat(Feature.CLUSTER_FORMAT.format()).build());
  }

  private void createAndGrant(String... names) {
    UserChange.Builder user = UserChange.newBuilder().setName("shop");
    for (String name : names) {
      apply(Clusters.create(name));
      user.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_WRITE).setKeyspace(name);
    }
    user.getGrantsBuilder().addGrantsBuilder().setRole(Role.ROLE_BACKUP);
    apply(MetadataCommand.newBuilder().setChangeUser(user).build());
  }

  private List<String> grants() {
    return state.getUsers(0).getUser().getGrantsList().stream().map(Grant::getKeyspace).toList();
  }

  private Keyspace keyspace(String name) {
    return new ClusterState(state).keyspace(name, 0);
  }

  private void apply(MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertFalse(result.hasError(), () -> result.getError().getMessage());
    state = result.getMetadata();
  }

  private void assertRefused(Failure failure, MetadataCommand command) {
    MetadataResult result = MetadataTransition.apply(state, command);
    assertEquals(failure.proto(), result.getError().getCode());
    assertEquals(state, result.getMetadata());
  }
}
