package io.capstan.server.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.runtime.Timers;
import io.capstan.server.testing.Await;
import io.capstan.v1.BeginCheckpointResponse;
import io.capstan.v1.PauseTransactionsRequest;
import io.capstan.v1.PauseTransactionsResponse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Rounds in which node a has shard 0, node b has shard 1, and node c is scripted. */
class CheckpointRoundTest {
  private final AtomicLong ids = new AtomicLong();
  private final Set<Long> open = ConcurrentHashMap.newKeySet();
  private final List<Integer> pauses = new CopyOnWriteArrayList<>();
  private Supplier<CompletionStage<BeginCheckpointResponse>> nodeC = () -> checkpoint(1);
  private boolean intentsContinue;

  @Test
  void aNodeThatHangsDuringThePauseIsLeftOutAndItsLateCheckpointIsReleased() {
    var wakeUp = new CompletableFuture<Boolean>();
    nodeC = () -> pauses.isEmpty() ? checkpoint(1) : wakeUp.thenCompose(awake -> checkpoint(1));

    assertEquals(Set.of("a", "b"), Await.result(run("a", "b", "c")).keySet());
    wakeUp.complete(true);

    assertEquals(List.of(2000, 0), pauses);
    assertEquals(2, open.size());
  }

  @Test
  void aNodeThatIsDownMattersOnlyIfNoOtherHasItsShard() {
    failC(Failure.UNAVAILABLE);

    assertEquals(Failure.NOT_CAUGHT_UP, Await.code(run("a", "c")));
    assertEquals(List.of(), pauses);
    assertEquals(Set.of("a", "b"), Await.result(run("a", "b", "c")).keySet());
  }

  @Test
  void aNodeOfRelease3EndsTheRound() {
    failC(Failure.VERSION_UNSUPPORTED);

    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(run("a", "b", "c")));
    assertEquals(Set.of(), open);
  }

  @Test
  void checkpointsOfAnInterruptedPauseAreNeverUsed() {
    intentsContinue = true;

    assertEquals(Failure.UNAVAILABLE, Await.code(run("a", "b")));
    assertEquals(Set.of(), open);
  }

  private void failC(Failure failure) {
    nodeC = () -> CompletableFuture.failedFuture(CapstanException.of(failure, "scripted"));
  }

  private CompletionStage<Map<String, BeginCheckpointResponse>> run(String... nodes) {
    return new CheckpointRound(Set.of(0, 1), this::send, this::pause, Timers.system(), () -> 1)
        .run(List.of(nodes));
  }

  private CompletionStage<BeginCheckpointResponse> send(
      String node, ShareCheckpointRequest.Builder step) {
    if (step.hasTake()) {
      return node.equals("c") ? nodeC.get() : checkpoint(node.equals("a") ? 0 : 1);
    }
    open.remove(step.getDiscard());
    return CompletableFuture.completedFuture(BeginCheckpointResponse.getDefaultInstance());
  }

  private CompletionStage<BeginCheckpointResponse> checkpoint(int shard) {
    long id = ids.incrementAndGet();
    open.add(id);
    return CompletableFuture.completedFuture(
        BeginCheckpointResponse.newBuilder().setCheckpoint(id).addShards(shard).build());
  }

  private CompletionStage<PauseTransactionsResponse> pause(PauseTransactionsRequest request) {
    pauses.add(request.getMillis());
    var marks = PauseTransactionsResponse.newBuilder();
    marks.addShardsBuilder().setLastIntent(intentsContinue ? pauses.size() : 1);
    return CompletableFuture.completedFuture(marks.build());
  }
}
