package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.CrdtState;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.core.Row;
import io.capstan.server.core.crdt.CrdtRows;
import io.capstan.server.eventual.ingest.BulkCopy;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.scheduling.WorkerLagProbe;
import io.capstan.v1.Mode;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Transfers after the only slice has moved from n1 to n2 in epoch 7. */
class SliceTransfersTest {
  private static final ReplicaKey KEY = new ReplicaKey(2, 0, ByteString.copyFromUtf8("late"));
  private static final Row ROW =
      Row.of(new Stamp(HybridTime.ofMillis(1), 0, 0, 0), ByteString.copyFromUtf8("v"));

  private final AtomicLong now = new AtomicLong();
  private final MembershipView view = new MembershipView();
  private final FakeReplica n1 = new FakeReplica();
  private final FakeReplica n2 = new FakeReplica();
  private final PeerTimeout timeout = PeerTimeout.of(Duration.ofSeconds(10));
  private final SliceMerger merger =
      new SliceMerger(
          "n1",
          view,
          n1,
          node -> Optional.of(n2),
          BulkCopy.NONE,
          n1.writer(),
          timeout,
          new WorkerLagProbe(Runnable::run, now::get),
          now::get);
  private final SliceTransfers transfers =
      new SliceTransfers(
          view,
          new DepartedSlices(
              "n1", view, merger, new SliceRows(n1.store), n1.writer(), timeout, now::get),
          new ArrivingSlices(
              "n1",
              new NeverLeads(),
              members -> CompletableFuture.completedFuture(Map.of()),
              merger,
              () -> {},
              timeout,
              UnaryOperator.identity(),
              now::get,
              Runnable::run),
          Runnable::run);

  @AfterEach
  void close() {
    n1.close();
    n2.close();
  }

  @Test
  void aLateRowIsHandedOverEvenIfTheNewEpochMovesNoSlice() {
    learn(7);
    n1.with(KEY, ROW);
    learn(8);

    assertEquals(Optional.empty(), n1.held(KEY));
    assertEquals(Optional.of(ROW), n2.held(KEY));
  }

  @Test
  void aFreshCopyIsTrimmedIfARollbackAndAGcRoundHaveFollowedIt() {
    ClusterMetadata.Builder state = ClusterMetadata.newBuilder().setClusterId("c").setEpoch(8);
    state
        .addKeyspacesBuilder()
        .setName("e")
        .setIncarnation(2)
        .setMode(Mode.MODE_EVENTUAL)
        .setSiblings(true);
    state.addSlicesBuilder().addReplicas("n2").addNextReplicas("n1").setChangedEpoch(8);
    ClusterState moving = new ClusterState(state.build());
    CrdtState.Builder counter = CrdtState.newBuilder().setUpdatedMillis(200);
    counter
        .getCounterBuilder()
        .getAddedBuilder()
        .addWritersBuilder()
        .setId(1)
        .setTotal(5)
        .setLeaseUntilMillis(50);
    Row copied = CrdtRows.encode(counter.build());
    n1.with(KEY, copied);
    state.setEpoch(10).getSlicesBuilder(0).clearNextReplicas().setChangedEpoch(9);
    state.addPurgesBuilder().setKeyspaceIncarnation(2).setThroughMillis(100);
    view.advance(state.build());

    var unused = merger.merge(moving, 0, List.of("n2"), slice -> true, (slice, node) -> false);

    assertEquals(Optional.of(CrdtRows.since(copied, 100)), n2.held(KEY));
  }

  /** Advances the view to the epoch, and runs the transfers before and after a minute passes. */
  private void learn(long epoch) {
    ClusterMetadata.Builder state = ClusterMetadata.newBuilder().setClusterId("c").setEpoch(epoch);
    state.addKeyspacesBuilder().setName("e").setIncarnation(2).setMode(Mode.MODE_EVENTUAL);
    state.addSlicesBuilder().addReplicas("n2").setChangedEpoch(7);
    view.advance(state.build());
    transfers.run();
    now.addAndGet(Duration.ofMinutes(1).toNanos());
    transfers.run();
  }

  private static final class NeverLeads implements Decisions {
    @Override
    public boolean isInitiator() {
      return false;
    }

    @Override
    public CompletionStage<?> propose(MetadataCommand command) {
      throw new AssertionError(command);
    }
  }
}
