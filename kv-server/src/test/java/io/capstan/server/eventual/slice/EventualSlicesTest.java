package io.capstan.server.eventual.slice;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.Feature;
import io.capstan.server.core.quorum.QuorumRule;
import io.capstan.server.eventual.antientropy.Rebuild.Held;
import io.capstan.server.eventual.ingest.Arrivals;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.files.FileOps;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Slice;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The peers from which a node rebuilds a slice that is moving from n1 to n4. */
class EventualSlicesTest {
  private static final KeyspaceSlice SLICE = new KeyspaceSlice(2, 0);
  private static final Slice BOTH_WRITTEN =
      Slice.newBuilder()
          .addAllReplicas(List.of("n1", "n2", "n3"))
          .addAllNextReplicas(List.of("n4", "n2", "n3"))
          .build();
  private static final Slice NEXT_READ = BOTH_WRITTEN.toBuilder().setNextAreRead(true).build();

  private static EventualSlices slices(String self, Slice slice) {
    return new EventualSlices(self, view(slice, 0));
  }

  private static MembershipView view(Slice slice, int format) {
    MembershipView view = new MembershipView();
    view.advance(
        ClusterMetadata.newBuilder()
            .setClusterId("test")
            .setEpoch(1)
            .setFormat(format)
            .setNextIncarnation(3)
            .addKeyspaces(Keyspace.newBuilder().setIncarnation(2).setMode(Mode.MODE_EVENTUAL))
            .addSlices(slice)
            .build());
    return view;
  }

  private static void assertMerges(String self, Slice slice, String... others) {
    assertEquals(
        List.of(new Held(SLICE, QuorumRule.of(List.of(others), 2))),
        slices(self, slice).held().orElseThrow());
  }

  @Test
  void aJoiningReplicaIsNoRebuildSourceBeforeReadsSwitch() {
    assertMerges("n2", BOTH_WRITTEN, "n1", "n3");
    assertMerges("n4", BOTH_WRITTEN, "n1", "n2", "n3");
  }

  @Test
  void aJoiningReplicaIsARebuildSourceAfterReadsSwitch() {
    assertMerges("n2", NEXT_READ, "n4", "n3");
    assertMerges("n4", NEXT_READ, "n2", "n3");
  }

  @Test
  void aRegionsOnlyReplicaRepairsARowWithoutTheNodeThatAwaitsItsRows() {
    MembershipView view = view(BOTH_WRITTEN, Feature.REGIONS.format());
    ClusterMetadata.Builder regional = view.get().metadata().toBuilder().setEpoch(2);
    Map.of("n1", "eu", "n2", "us", "n3", "us", "n4", "eu")
        .forEach((node, region) -> regional.addNodesBuilder().setId(node).setRegion(region));
    regional.addRegionsBuilder().setName("eu").setReplicas(1);
    regional.addRegionsBuilder().setName("us").setReplicas(2);
    view.advance(regional.build());

    assertTrue(
        new EventualSlices("n1", view).held(2, 0).sources().isMetBy(List.of("n2", "n3")::contains));
    assertFalse(
        new EventualSlices("n4", view).held(2, 0).sources().isMetBy(List.of("n2", "n3")::contains));
  }

  @Test
  void aLeavingReplicaRebuildsFromTheOldReplicas() {
    assertMerges("n1", NEXT_READ, "n2", "n3");
  }

  @Test
  void aNonReplicaRefusesRequestsUnlessTheirEpochIsNewer() {
    EventualSlices gone = slices("n5", BOTH_WRITTEN);
    assertEquals(Failure.NOT_A_REPLICA, refusal(() -> gone.check(2, 0, 1)));
    gone.check(2, 0, 2); // a newer epoch than the node knows
    slices("n4", BOTH_WRITTEN).check(2, 0, 1);
  }

  @Test
  void nothingIsDeferredOrIngestedWhileADowngradeIsPossible(@TempDir Path directory)
      throws IOException {
    Completeness rows = Completeness.of(FileOps.system(), directory);
    rows.lost("wiped", new SplittableRandom(1));
    int format = Feature.SLICE_INGESTION.format();
    for (String node : List.of("n1", "n4", "n5")) { // rebuilding, joining, and not yet a holder
      assertEquals(
          Arrivals.NONE, new SliceArrivals(node, view(BOTH_WRITTEN, format - 1), rows).id(0));
      assertNotEquals(
          Arrivals.NONE, new SliceArrivals(node, view(BOTH_WRITTEN, format), rows).id(0));
    }
  }

  private static Failure refusal(Executable refused) {
    return assertThrows(CapstanException.class, refused).failure();
  }

  @Test
  void antiEntropyIncludesJoiningReplicas() {
    assertEquals(List.of(SLICE), slices("n2", BOTH_WRITTEN).shared("n4"));
    assertEquals(List.of(), slices("n2", BOTH_WRITTEN).shared("n5"));
  }
}
