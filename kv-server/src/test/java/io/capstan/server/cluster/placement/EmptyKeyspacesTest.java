package io.capstan.server.cluster.placement;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.Replica;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RoundTripCounter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.v1.Mode;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The round trips of n1's part in moving 8 slices of 20 keyspaces, which have one row in all. */
@Timeout(60)
class EmptyKeyspacesTest {
  private static final int SLICES = 8;
  private static final int KEYSPACES = 20;
  private static final ReplicaKey KEY = new ReplicaKey(9, 3, ByteString.copyFromUtf8("k"));
  private static final Row ROW =
      Row.of(new Stamp(HybridTime.ofMillis(1), 0, 0, 0), ByteString.copyFromUtf8("v"));

  private final RoundTripCounter roundTrips = new RoundTripCounter();
  private final MembershipView view = new MembershipView();
  private final List<MetadataCommand> proposed = new ArrayList<>();
  private final FakeReplica n1 = new FakeReplica();
  private final FakeReplica n2 = new FakeReplica();
  private final FakeReplica n3 = new FakeReplica();
  private final Map<String, Replica> replicas =
      Map.of("n1", n1, "n2", roundTrips.remote(n2), "n3", roundTrips.remote(n3));
  private final SliceMerger merger =
      new SliceMerger(
          "n1",
          view,
          n1,
          node -> Optional.of(requireNonNull(replicas.get(node))),
          BulkCopy.NONE,
          n1.writer(),
          roundTrips.timeout(),
          new WorkerLagProbe(Runnable::run, () -> 0),
          () -> 0);

  @AfterEach
  void close() {
    List.of(n1, n2, n3).forEach(FakeReplica::close);
  }

  @Test
  void aNewReplicaComparesOnlyTheSliceThatDiffers() throws Exception {
    n3.with(KEY, ROW);

    fetch(place(List.of("n2", "n3"), List.of("n2", "n3", "n1")));

    assertEquals(SLICES, proposed.get(0).getAdvanceSlices().getSlicesCount());
    assertEquals(Optional.of(ROW), n1.held(KEY));
    assertEquals(2, roundTrips.count());
  }

  @Test
  void aConsolidationHandsARowToAReplicaThatWasEqualBeforeItArrived() throws Exception {
    n3.with(KEY, ROW);

    fetch(place(List.of("n1", "n2", "n3"), List.of("n1", "n2")));

    assertEquals(SLICES, proposed.get(0).getAdvanceSlices().getSlicesCount());
    assertEquals(Optional.of(ROW), n2.held(KEY));
    assertEquals(3, roundTrips.count());
  }

  @Test
  void aLeavingSourceThatFailsCountsForNoSlice() throws Exception {
    n3.failing(true);

    fetch(place(List.of("n2", "n3"), List.of("n2", "n1")));

    assertEquals(List.of(), proposed);
  }

  @Test
  void aFormerHolderComparesOnlyTheKeyspacesInWhichItHasRows() throws Exception {
    n1.with(KEY, ROW);
    ClusterState state = place(List.of("n2"), List.of());

    new DepartedSlices(
            "n1", view, merger, new SliceRows(n1.store), n1.writer(), roundTrips.timeout(), () -> 0)
        .removeAll(state);

    assertEquals(Optional.empty(), n1.held(KEY));
    assertEquals(Optional.of(ROW), n2.held(KEY));
    assertEquals(1, roundTrips.count());
  }

  private ClusterState place(List<String> holders, List<String> next) {
    ClusterMetadata.Builder state = ClusterMetadata.newBuilder().setClusterId("c").setEpoch(7);
    for (int i = 1; i <= KEYSPACES; i++) {
      state.addKeyspacesBuilder().setName("e" + i).setIncarnation(i).setMode(Mode.MODE_EVENTUAL);
    }
    for (int i = 0; i < SLICES; i++) {
      state
          .addSlicesBuilder()
          .addAllReplicas(holders)
          .addAllNextReplicas(next)
          .addAllPlannedReplicas(next)
          .setChangedEpoch(7);
    }
    view.advance(state.build());
    return view.get();
  }

  private void fetch(ClusterState state) throws Exception {
    Decisions decisions =
        new Decisions() {
          @Override
          public boolean isInitiator() {
            return false;
          }

          @Override
          public CompletionStage<?> propose(MetadataCommand command) {
            return CompletableFuture.completedFuture(proposed.add(command));
          }
        };
    new ArrivingSlices(
            "n1",
            decisions,
            members -> CompletableFuture.completedFuture(Map.of("n1", 7L, "n2", 7L, "n3", 7L)),
            merger,
            () -> {},
            roundTrips.timeout(),
            UnaryOperator.identity(),
            () -> 0,
            Runnable::run)
        .fetchAll(state);
  }
}
