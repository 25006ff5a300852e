package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Outcome;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.RequestId;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class WaitQueueTest {
  @Test
  void aFailedWaiterRetriesTheRemovalOfItsRow() throws Exception {
    // Time stands still until the waiter has joined, which must not run into the short deadline.
    AtomicLong stoppedAt = new AtomicLong(Long.MAX_VALUE);
    Ticker ticker = () -> Math.min(Ticker.system().nanos(), stoppedAt.get());
    try (FakeCluster cluster = new FakeCluster(1);
        CapstanClient client =
            cluster.client().ticker(ticker).deadline(Duration.ofMillis(500)).build()) {
      client.connect(Duration.ofSeconds(10));
      stoppedAt.set(ticker.nanos());
      Outcome joined =
          Outcome.newBuilder().setHistoryWrite(HistoryResult.newBuilder().setRevision(5)).build();
      for (int node = 1; node <= 3; node++) {
        cluster.node(node).always(Behaviour.refuse(Failure.UNAVAILABLE));
      }
      cluster.node(1).next(Behaviour.answer(joined));
      WaitQueue queue =
          new WaitQueue(
              new ShardHistory(client.keyspaceAsync("k"), 1, 0), ByteString.copyFromUtf8("lock"));

      CompletableFuture<?> turn = queue.awaitTurn(7, ByteString.EMPTY);
      assertTrue(cluster.node(1).received().getOperation().hasHistoryWrite());
      assertTrue(cluster.node(1).received().getOperation().hasHistoryRead());
      stoppedAt.set(Long.MAX_VALUE);

      assertThrows(CompletionException.class, turn::join);
      Set<RequestId> removals = new HashSet<>();
      while (removals.size() < 2) {
        RequestFrame.Item item = cluster.node(1).received();
        var transaction = item.getOperation().getHistoryWrite().getTransaction();
        if (transaction.getComparisonsCount() > 0) {
          assertEquals(5, transaction.getComparisons(0).getModified());
          removals.add(item.getHeader().getRequestId());
        }
      }
    }
  }

  @Test
  void aWaiterWhoseCallbackThrowsFailsAndLeavesTheQueue() throws Exception {
    try (FakeCluster cluster = new FakeCluster(1);
        CapstanClient client = new ManualTime().open(cluster.client())) {
      HistoryResult.Builder rows = HistoryResult.newBuilder().setRevision(5);
      rows.getRangeBuilder()
          .addRowsBuilder()
          .setKey(ByteString.copyFromUtf8("lock/6"))
          .setCreated(4);
      rows.getRangeBuilder()
          .addRowsBuilder()
          .setKey(ByteString.copyFromUtf8("lock/7"))
          .setCreated(5);
      Behaviour written =
          Behaviour.answer(
              Outcome.newBuilder()
                  .setHistoryWrite(HistoryResult.newBuilder().setRevision(5))
                  .build());
      cluster
          .node(1)
          .next(
              written,
              Behaviour.answer(Outcome.newBuilder().setHistoryRead(rows).build()),
              written);
      WaitQueue queue =
          new WaitQueue(
              new ShardHistory(client.keyspaceAsync("k"), 1, 0), ByteString.copyFromUtf8("lock"));

      var turn =
          queue.awaitTurn(
              7,
              ByteString.EMPTY,
              () -> {
                throw new IllegalStateException("bug");
              });

      assertEquals(
          "bug",
          turn.handle((members, failure) -> String.valueOf(failure.getMessage()))
              .getNow("still waiting"));
      assertEquals(3, cluster.node(1).receivedCount(), "the join, the read and the removal");
    }
  }
}
