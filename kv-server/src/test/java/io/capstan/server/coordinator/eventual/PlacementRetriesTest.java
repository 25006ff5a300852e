package io.capstan.server.coordinator.eventual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.Placements;
import io.capstan.server.testing.Await;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Put;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Operations whose slice changes its placement while they are in flight. */
class PlacementRetriesTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final Operation GET =
      Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build();
  private static final Operation PUT =
      Operation.newBuilder().setPut(Put.newBuilder().setKey(KEY)).build();
  private static final OperationResponse DONE =
      new OperationResponse(OutcomeHeader.getDefaultInstance(), Outcome.getDefaultInstance());

  private static final List<String> OLD = List.of("n1", "n2", "n3");
  private static final List<String> NEW = List.of("n2", "n3", "n4");
  private static final Slice STAYS = Slice.newBuilder().addAllReplicas(OLD).build();
  private static final Slice BOTH_WRITTEN = STAYS.toBuilder().addAllNextReplicas(NEW).build();
  private static final Slice MOVED = Slice.newBuilder().addAllReplicas(NEW).build();

  private final MembershipView view = new MembershipView();
  private final PlacementRetries retries =
      new PlacementRetries(new Placements(view, Runnable::run), () -> 0L, Runnable::run);
  private final List<Long> epochs = new ArrayList<>();

  @BeforeEach
  void form() {
    publishPlacement(1, STAYS);
  }

  @Test
  void aReadIsRetriedWithTheNewPlacement() {
    assertSame(DONE, Await.result(run(GET, BOTH_WRITTEN, CompletableFuture.completedFuture(DONE))));
    assertEquals(List.of(1L, 2L), epochs);
  }

  @Test
  void aWriteThatReachedThePendingReplicasIsNotRetried() {
    publishPlacement(2, BOTH_WRITTEN);
    assertSame(DONE, Await.result(run(PUT, MOVED, CompletableFuture.completedFuture(DONE))));
    assertEquals(List.of(2L), epochs);
  }

  @Test
  void aRefusedRetryIsUnknownForAWriteAndDefiniteForARead() {
    CompletionStage<OperationResponse> refused =
        CompletableFuture.failedFuture(CapstanException.of(Failure.NOT_A_REPLICA, "not here"));
    assertEquals(Failure.OUTCOME_UNKNOWN, Await.code(run(PUT, BOTH_WRITTEN, refused)));
    assertEquals(Failure.NOT_A_REPLICA, Await.code(run(GET, MOVED, refused)));
  }

  /** Runs an operation whose placement changes during its first, successful attempt. */
  private CompletionStage<OperationResponse> run(
      Operation operation, Slice step, CompletionStage<OperationResponse> second) {
    OperationRequest request =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            OperationHeader.getDefaultInstance(),
            operation,
            "",
            Long.MAX_VALUE);
    ClusterState first = view.get();
    return retries.run(
        first,
        first.eventual(2),
        request,
        (state, keyspace) -> {
          epochs.add(state.epoch());
          if (state != first) {
            return second;
          }
          publishPlacement(first.epoch() + 1, step);
          return CompletableFuture.completedFuture(DONE);
        });
  }

  private void publishPlacement(long epoch, Slice slice) {
    ClusterMetadata.Builder metadata =
        ClusterMetadata.newBuilder()
            .setClusterId("test")
            .setEpoch(epoch)
            .setNextIncarnation(3)
            .addKeyspaces(Keyspace.newBuilder().setIncarnation(2).setMode(Mode.MODE_EVENTUAL));
    for (int i = 0; i < Token.SLICES; i++) {
      metadata.addSlices(slice.toBuilder().setChangedEpoch(epoch));
    }
    view.advance(metadata.build());
  }
}
