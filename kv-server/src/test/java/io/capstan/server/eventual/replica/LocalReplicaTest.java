package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.testing.Await;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LocalReplicaTest {
  private static final PageRequest REQUEST =
      new PageRequest(
          1,
          List.of(7),
          ByteString.EMPTY,
          ByteString.EMPTY,
          ByteString.EMPTY,
          ScanOrder.FORWARD,
          10,
          1 << 20,
          false);

  private final MemoryRowStore store = new MemoryRowStore();
  private final ReplicaWriter writer =
      TestWriters.start(store, Ticker.system(), dropped -> false, Runnable::run, 1 << 20);
  private final Queue<Runnable> waiting = new ArrayDeque<>();
  private long millis;
  private final LocalReplica replica =
      new LocalReplica(
          writer,
          new SliceRows(store),
          keyspace -> Duration.ZERO,
          waiting::add,
          Runnable::run,
          Optional::empty,
          () -> Duration.ofMillis(millis).toNanos());

  @AfterEach
  void close() {
    writer.close();
    store.close();
  }

  @Test
  void aPageRequestThatExpiresInTheQueueIsRefused() {
    CompletionStage<RowPage> late = replica.page(REQUEST.within(100));
    CompletionStage<RowPage> noDeadline = replica.page(REQUEST);
    assertFalse(late.toCompletableFuture().isDone());
    millis = 100;
    while (!waiting.isEmpty()) {
      waiting.remove().run();
    }
    assertEquals(Failure.OVERLOADED, Await.code(late));
    assertEquals(List.of(), Await.result(noDeadline).rows());
  }

  @Test
  void aPageDoesNotWaitForTheBacklogOfAnotherKeyspace() {
    for (int i = 0; i < 100; i++) {
      var unused = replica.page(REQUEST);
    }
    var other = replica.page(PartPages.request(2, 7, ByteString.EMPTY, ByteString.EMPTY));

    waiting.remove().run();
    waiting.remove().run();

    assertTrue(other.toCompletableFuture().isDone());
  }
}
