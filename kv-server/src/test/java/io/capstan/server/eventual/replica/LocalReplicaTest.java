package io.capstan.server.eventual.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.eventual.crdt.PartPages;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.KeyRows;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.ReplicaWrite;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.testing.Await;
import io.capstan.server.testing.TestLoop;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;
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

  private static final Row ROW = Row.of(new Stamp(new HybridTime(1), 0, 0, 0), ByteString.EMPTY);

  private final RowStore store =
      new CachedRowStore(new MemoryRowStore(), new BoundedRowCache(1 << 20));
  private final Queue<Runnable> workers = new ConcurrentLinkedQueue<>();
  private final ReplicaWriter writer =
      TestWriters.start(store, Ticker.system(), dropped -> false, workers::add, 1 << 20);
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

  private static ReplicaKey key(String key) {
    return ReplicaKey.of(2, ByteString.copyFromUtf8(key));
  }

  @Test
  void onlyAnUncachedRowNeedsAWorker() {
    var unused =
        Await.result(
            replica.storeAll(
                List.of(new ReplicaWrite(key("a"), ROW), new ReplicaWrite(key("c"), ROW))));
    List<ReplicaKey> keys = List.of(key("a"), key("b"), key("c"));
    try (TestLoop loop = new TestLoop()) {
      var cold = loop.inIteration(() -> replica.readAll(keys)).toCompletableFuture();
      assertFalse(cold.isDone());
      workers.remove().run();
      var warm = loop.inIteration(() -> replica.readAll(keys));
      assertTrue(workers.isEmpty());
      for (KeyRows rows : List.of(Await.result(cold), Await.result(warm))) {
        assertEquals(
            Arrays.asList(ROW, null, ROW), Arrays.asList(rows.row(0), rows.row(1), rows.row(2)));
      }
    }
  }

  @Test
  void theReadsThatWaitForAWorkerAreLimitedInBytes() {
    Supplier<CompletionStage<Row>> read =
        () -> writer.diskReads().run(20 << 20, () -> CompletableFuture.completedFuture(ROW));
    for (int i = 0; i < 2; i++) {
      var admitted = read.get();
      assertEquals(Failure.OVERLOADED, Await.code(read.get()));
      workers.remove().run();
      assertEquals(ROW, Await.result(admitted));
    }
  }

  @Test
  void aCorruptRowInAPackIsRepairedFromTheOtherReplicas() {
    try (FakeReplica own = new FakeReplica();
        FakeReplica peer = new FakeReplica()) {
      own.store.write(new RowStore.Batch().put(key("a").toBytes(), new byte[9]));
      var pack = List.of(new ReplicaWrite(key("a"), ROW), new ReplicaWrite(key("b"), ROW));
      assertEquals(2, Await.result(own.among(List.of(peer, peer)).storeAll(pack)).size());
      pack.forEach(write -> assertEquals(Optional.of(ROW), own.held(write.key())));
    }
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
