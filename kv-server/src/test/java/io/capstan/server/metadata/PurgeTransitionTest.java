package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.Failure;
import io.capstan.log.v1.Bootstrap;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.LoadChange;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.log.v1.PurgeDeleted;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.v1.DropKeyspaceRequest;
import io.capstan.v1.KeyspaceLoad;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The tombstone GC horizon under different orders of commands. */
class PurgeTransitionTest {
  private static final int EVENTUAL = 2;

  private ClusterMetadata state =
      apply(
              ClusterMetadata.getDefaultInstance(),
              MetadataCommand.newBuilder()
                  .setBootstrap(
                      Bootstrap.newBuilder()
                          .setClusterId("test")
                          .addNodes(Node.newBuilder().setId("n1").setZone("z").setWeight(100))
                          .setStrongShards(1)
                          .setReplication(1))
                  .build())
          .getMetadata();

  private static MetadataResult apply(ClusterMetadata state, MetadataCommand command) {
    return MetadataTransition.apply(state, command);
  }

  private @Nullable Failure decide(long throughMillis, boolean abandon) {
    PurgeDeleted.Builder command =
        PurgeDeleted.newBuilder()
            .addKeyspaceIncarnations(EVENTUAL)
            .setThroughMillis(throughMillis)
            .setAbandon(abandon);
    return decide(command);
  }

  /** Applies the command, and returns its failure, or null if it succeeded. */
  private @Nullable Failure decide(PurgeDeleted.Builder command) {
    MetadataResult result =
        apply(state, MetadataCommand.newBuilder().setPurgeDeleted(command).build());
    state = result.getMetadata();
    return result.hasError() ? Failure.of(result.getError().getCode()) : null;
  }

  private long purgedMillis() {
    return new ClusterState(state).purgedMillis(EVENTUAL, 0);
  }

  private KeyspaceLoad beginLoad(long startMillis) {
    var load = KeyspaceLoad.newBuilder().setId(state.getEpoch() + 1).setStartMillis(startMillis);
    return change(LoadChange.newBuilder().setBegin(load));
  }

  private KeyspaceLoad change(LoadChange.Builder change) {
    MetadataResult result =
        LoadTransition.apply(state, change.setKeyspaceIncarnation(EVENTUAL).build());
    state = result.getMetadata();
    return result.getKeyspace().getLoad();
  }

  @Test
  void aRestoreIsNotStampedBeforeTheCutoffOfAnySlice() {
    var partial = PurgeDeleted.newBuilder().setThroughMillis(100);
    partial.addPartialBuilder().setKeyspaceIncarnation(EVENTUAL).addSlices(7);
    assertEquals(null, decide(partial));
    assertEquals(100, beginLoad(50).getStartMillis());
    assertEquals(100, beginLoad(200).getStartMillis(), "a resumed restore keeps its stamp");
  }

  @Test
  void aRoundThatEndsDuringARestoreIsAbandoned() {
    long load = beginLoad(50).getId();
    assertEquals(null, decide(100, false));
    assertEquals(0, purgedMillis());

    var unused = change(LoadChange.newBuilder().setEnd(load));
    assertEquals(null, decide(100, false));
    assertEquals(0, purgedMillis());
    assertEquals(null, decide(101, false));
    assertEquals(101, purgedMillis());
  }

  @Test
  void thePurgeHorizonNeverDecreases() {
    assertEquals(null, decide(100, false));
    assertEquals(null, decide(70, false));
    assertEquals(100, purgedMillis());
  }

  @Test
  void anAbandonedRoundCannotCommitButALaterOneCan() {
    assertEquals(null, decide(100, true));
    assertEquals(null, decide(100, false));
    assertEquals(0, purgedMillis());
    assertEquals(null, decide(101, false));
    assertEquals(101, purgedMillis());
  }

  @Test
  void abandoningACommittedRoundHasNoEffect() {
    assertEquals(null, decide(100, false));
    assertEquals(null, decide(100, true));
    assertEquals(100, purgedMillis());
  }

  @Test
  void aRoundDuringWhichSlicesHaveMovedIsRefused() {
    state =
        state.toBuilder().setSlices(3, state.getSlices(3).toBuilder().setChangedEpoch(1)).build();
    assertEquals(Failure.EPOCH_STALE, decide(100, false));
    PurgeDeleted.Builder informed =
        PurgeDeleted.newBuilder()
            .addKeyspaceIncarnations(EVENTUAL)
            .setThroughMillis(100)
            .setSlicesChanged(1);
    assertEquals(null, decide(informed));
    state =
        state.toBuilder()
            .setSlices(4, state.getSlices(4).toBuilder().addNextReplicas("n2"))
            .build();
    assertEquals(Failure.EPOCH_STALE, decide(informed.setThroughMillis(200)));
  }

  @Test
  void aDroppedKeyspaceHasNoPurgeState() {
    assertEquals(null, decide(100, false));
    state =
        apply(
                state,
                MetadataCommand.newBuilder()
                    .setDropKeyspace(
                        DropKeyspaceRequest.newBuilder()
                            .setName(MetadataTransition.FIRST_EVENTUAL_KEYSPACE))
                    .build())
            .getMetadata();
    assertEquals(0, state.getPurgesCount());
    assertEquals(null, decide(200, false));
    assertEquals(0, state.getPurgesCount());
  }

  private @Nullable Failure decideFor(long throughMillis, List<Integer> slices) {
    PurgeDeleted.Builder command = PurgeDeleted.newBuilder().setThroughMillis(throughMillis);
    command.addPartialBuilder().setKeyspaceIncarnation(EVENTUAL).addAllSlices(slices);
    return decide(command);
  }

  @Test
  void slicesAreListedOnlyWhileTheyAreAheadOfOthers() {
    assertEquals(null, decide(100, false));
    assertEquals(null, decideFor(200, List.of(0, 1)));
    assertEquals(null, decideFor(300, List.of(0)));
    assertEquals(
        new PurgeHorizon(100, Map.of(0, 300L, 1, 200L)),
        new ClusterState(state).purgeHorizon(EVENTUAL));

    assertEquals(null, decideFor(400, IntStream.range(2, state.getSlicesCount()).boxed().toList()));
    assertEquals(200, state.getPurges(0).getThroughMillis());
    assertEquals(2, state.getPurges(0).getAheadCount());

    assertEquals(null, decide(500, false));
    assertEquals(0, state.getPurges(0).getAheadCount());
  }

  @Test
  void aPartialDecisionEndsItsRoundForTheOtherSlices() {
    assertEquals(null, decideFor(200, List.of(1)));
    assertEquals(200, new ClusterState(state).abandonedMillis(EVENTUAL));
    assertEquals(null, decide(150, false));
    assertEquals(null, decideFor(200, List.of(0)));
    assertEquals(0, purgedMillis());
  }

  @Test
  void aPartialDecisionIsRefusedOnlyIfOneOfItsOwnSlicesMoves() {
    state =
        state.toBuilder()
            .setSlices(3, state.getSlices(3).toBuilder().setChangedEpoch(1))
            .setSlices(4, state.getSlices(4).toBuilder().addPlannedReplicas("n2"))
            .build();
    assertEquals(Failure.EPOCH_STALE, decideFor(100, List.of(0, 3)));
    assertEquals(Failure.EPOCH_STALE, decideFor(100, List.of(0, 4)));
    assertEquals(0, purgedMillis());
    assertEquals(null, decideFor(100, List.of(0)));
    assertEquals(100, purgedMillis());
  }
}
