package io.capstan.server.cluster.events;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.SliceRanges;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.ClusterEvent;
import io.capstan.v1.Duty;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Migration;
import io.capstan.v1.Node;
import io.capstan.v1.Shard;
import io.capstan.v1.Slice;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MetadataEventsTest {
  private long millis;
  private final EventLog log = new EventLog(() -> Instant.ofEpochMilli(millis++));
  private final MetadataEvents events = new MetadataEvents(log);
  private final ClusterMetadata.Builder metadata =
      ClusterMetadata.newBuilder()
          .setClusterId("demo")
          .addNodes(Node.newBuilder().setId("n1").setIncarnation("a"))
          .addKeyspaces(Keyspace.newBuilder().setName("orders"))
          .setMetadataGroup(Shard.newBuilder().setLineage(9).addReplicas("n1"))
          .addShards(Shard.newBuilder().setLineage(1).setSlices(256).addReplicas("n1"));

  @BeforeEach
  void start() {
    for (int i = 0; i < 256; i++) {
      metadata.addSlices(Slice.newBuilder().addReplicas("n1"));
    }
    change(unchanged -> {});
  }

  @Test
  void membersJoinDrainAndLeave() {
    change(m -> m.addNodes(Node.newBuilder().setId("n2").setIncarnation("b")));
    change(m -> m.getNodesBuilder(1).setIncarnation("c"));
    change(m -> m.getNodesBuilder(1).setDuty(Duty.DUTY_LEAVES));
    change(m -> m.removeNodes(1));
    assertEvents(
        "Node n2 joined the cluster.",
        "Node n2 rejoined with an empty disk.",
        "Node n2 began to drain.",
        "Node n2 left the cluster.");
  }

  @Test
  void theMovesOfAllSlicesAreTwoEvents() {
    change(m -> m.getSlicesBuilderList().forEach(slice -> slice.addPlannedReplicas("n2")));
    for (Slice.Builder slice : metadata.getSlicesBuilderList()) {
      change(m -> slice.setReplicas(0, "n2").clearPlannedReplicas());
    }
    change(m -> m.getShardsBuilder(0).setReplicas(0, "n2"));
    change(m -> m.getMetadataGroupBuilder().addReplicas("n2"));
    assertEvents(
        "Replicas of EVENTUAL slices began to move.",
        "Replicas of EVENTUAL slices finished moving.",
        "Node n2 replaced n1 as a replica of shard 0.",
        "Node n2 became a replica of the metadata group.");
  }

  @Test
  void aSplitFinishesAndAMergeIsCanceled() {
    var upperHalf = Migration.newBuilder().setSlices(SliceRanges.between(128, 256));
    change(m ->
        m.setInitialShards(1)
            .addShards(Shard.newBuilder().setId(1).setLineage(2))
            .addMigrations(upperHalf.setId(1).setTarget(1)));
    change(m -> {
      m.clearMigrations().getShardsBuilder(0).setSlices(128);
      m.getShardsBuilder(1).setFirstSlice(128).setSlices(128);
    });
    change(m -> m.addMigrations(upperHalf.setId(2).setSource(1).setTarget(0)));
    change(ClusterMetadata.Builder::clearMigrations);
    assertEvents(
        "The migration of slices 128-255 from shard 0 to shard 1 began, to split the shard.",
        "The migration of slices 128-255 from shard 0 to shard 1 finished.",
        "The migration of slices 128-255 from shard 1 to shard 0 began, to merge them.",
        "The migration of slices 128-255 from shard 1 to shard 0 was canceled.");
  }

  @Test
  void aKeyspaceExceedsItsLimitAndRecovers() {
    change(m -> m.getKeyspacesBuilder(0).setOverLimit(true));
    change(unchanged -> {});
    change(m -> m.getKeyspacesBuilder(0).setOverLimit(false));
    assertEvents(
        "Keyspace orders exceeded its size limit.", "Keyspace orders accepts writes again.");
  }

  private void change(Consumer<ClusterMetadata.Builder> change) {
    change.accept(metadata);
    events.accept(new ClusterState(metadata.build()));
  }

  private void assertEvents(String... expected) {
    assertEquals(List.of(expected), log.list().stream().map(ClusterEvent::getText).toList());
  }
}
