package io.capstan.server.cluster.placement;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.eventual.slice.Decisions;
import io.capstan.server.eventual.slice.KnownEpochs;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.scheduling.WorkerLagProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The number of concurrent slice moves, when all slices move from n1 to n2 and n3. */
class SliceMovesTest {
  private final AtomicLong now = new AtomicLong();
  private final WorkerLagProbe workerLag = new WorkerLagProbe(neverRuns -> {}, now::get);
  private final ClusterMetadata.Builder metadata =
      ClusterMetadata.newBuilder().setClusterId("c").setEpoch(1);
  private Map<String, Long> answering = Map.of("n1", 1L);

  @Test
  void aBatchBeginsWhenNoSliceMoves() {
    assertEquals(64, movesStarted(0, Duration.ZERO));
  }

  @Test
  void noSliceBeginsWhileTheRestOfABatchMoves() {
    assertEquals(0, movesStarted(1, Duration.ofSeconds(29)));
  }

  @Test
  void stalledSlicesBlockTheNextBatchOnlyUntilATimeout() {
    assertEquals(54, movesStarted(10, Duration.ofSeconds(31)));
    assertEquals(0, movesStarted(64, Duration.ofSeconds(31)));
  }

  @Test
  void underLoadANodeStreamsToOneTargetAtATime() {
    simulateWorkerLag();

    assertEquals(32, movesStarted(0, Duration.ZERO));
  }

  @Test
  void underLoadSlicesWaitUpTo30SecondsForRaftGroupMoves() {
    metadata.addShardsBuilder().addReplicas("n1").addPlannedReplicas("n2");
    assertEquals(64, movesStarted(0, Duration.ZERO));

    simulateWorkerLag();

    assertEquals(0, movesStarted(0, Duration.ofSeconds(29)));
    assertEquals(32, movesStarted(0, Duration.ofSeconds(31)));
  }

  @Test
  void theSlicesOfALostNodeMoveToAllTargetsConcurrently() {
    simulateWorkerLag();
    answering = Map.of();

    assertEquals(64, movesStarted(0, Duration.ZERO));
  }

  private void simulateWorkerLag() {
    workerLag.execute(() -> {});
    now.addAndGet(Duration.ofMillis(50).toNanos());
  }

  private int movesStarted(int moving, Duration since) {
    metadata.clearSlices();
    for (int i = 0; i < 256; i++) {
      metadata
          .addSlicesBuilder()
          .addReplicas("n1")
          .addPlannedReplicas(i < 32 ? "n2" : "n3")
          .addAllNextReplicas(i < moving ? List.of(i < 32 ? "n2" : "n3") : List.of());
    }
    MembershipView view = new MembershipView();
    view.advance(metadata.build());
    Undecided log = new Undecided(new ArrayList<>());
    KnownEpochs epochs = members -> CompletableFuture.completedFuture(answering);
    SliceMoves moves = new SliceMoves(view, log, epochs, workerLag, now::get);
    now.addAndGet(since.toNanos());
    moves.run();
    return log.proposed().stream().mapToInt(each -> each.getAdvanceSlices().getSlicesCount()).sum();
  }

  private record Undecided(List<MetadataCommand> proposed) implements Decisions {
    @Override
    public boolean isInitiator() {
      return true;
    }

    @Override
    public CompletionStage<?> propose(MetadataCommand command) {
      proposed.add(command);
      return new CompletableFuture<>();
    }
  }
}
