package io.capstan.server.eventual.index;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.ring.Token;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.core.quorum.PurgeHorizon;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.purge.Purge;
import io.capstan.server.eventual.quorum.FakeReplica;
import io.capstan.server.eventual.quorum.PageRequest;
import io.capstan.server.eventual.quorum.PeerTimeout;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.RowPage;
import io.capstan.server.eventual.replica.ClosedStamps;
import io.capstan.server.eventual.replica.LocalReplica;
import io.capstan.server.eventual.replica.ReplicaWriter;
import io.capstan.server.eventual.replica.SliceRows;
import io.capstan.server.eventual.replica.TestWriters;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ScanOrder;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.testing.Await;
import io.capstan.version.HybridTime;
import io.capstan.version.Stamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** A local replica with its index builder and tombstone GC. Closing it leaves the store open. */
final class IndexedReplica implements AutoCloseable {
  static final int KEYSPACE = 2;
  static final PeerTimeout TIMEOUT = PeerTimeout.of(Duration.ofSeconds(60));
  static final List<Integer> ALL_SLICES = IntStream.range(0, Token.SLICES).boxed().toList();
  private static final ByteString VALUE = ByteString.copyFrom(new byte[1000]);

  final CountingStore store;
  final ClosedStamps closed;
  final ReplicaWriter writer;
  final LocalReplica local;
  volatile boolean isDropped;
  volatile boolean isLoading;
  long deferralMillis;

  IndexedReplica(RowStore rows, Path directory) throws IOException {
    store = new CountingStore(rows);
    closed =
        ClosedStamps.of(
            FileOps.system(), Files.createTempDirectory(directory, "node"), Ticker.system());
    writer =
        TestWriters.on(
            TestWriters.thread(),
            store,
            Ticker.system(),
            keyspace -> isDropped,
            closed,
            Runnable::run,
            256 << 20);
    local =
        new LocalReplica(
            writer,
            new SliceRows(store),
            keyspace -> Duration.ZERO,
            Runnable::run,
            Runnable::run,
            Optional::empty,
            Ticker.system());
  }

  static ReplicaKey key(int number, int slices) {
    return new ReplicaKey(
        KEYSPACE, number % slices, ByteString.copyFromUtf8("k" + (1_000_000 + number)));
  }

  static Stamp stamp(long millis) {
    return new Stamp(HybridTime.ofMillis(millis), 0, 0, 0);
  }

  static Row value(long millis, long expiryMillis) {
    return new Row(0, expiryMillis, stamp(millis), VALUE);
  }

  static PageRequest scan(List<Integer> slices, ScanOrder order, int rows) {
    return new PageRequest(
        KEYSPACE,
        slices,
        ByteString.EMPTY,
        ByteString.EMPTY,
        ByteString.EMPTY,
        order,
        rows,
        1 << 20,
        false);
  }

  /** Stores a row under each key in [from, to), which are spread over the first slices. */
  void put(int from, int to, int slices, Row row) {
    IntStream.range(from, to)
        .mapToObj(n -> local.store(key(n, slices), row))
        .toList()
        .forEach(Await::result);
  }

  void index() {
    var unused = index(() -> true, IoBudget.UNLIMITED);
  }

  /** Runs the builder once, and returns the number of slices that remain. */
  long index(BooleanSupplier mayWrite, IoBudget budget) {
    ExecutorService thread = Threads.fixed("index-test", 1);
    try {
      IndexBuilder builder =
          new IndexBuilder(
              writer.indexes(),
              writer::exclusively,
              mayWrite,
              keyspace -> isLoading,
              budget,
              thread,
              new LongOperations(Ticker.system()));
      builder.run().toCompletableFuture().join();
      return builder.unindexedSlices();
    } finally {
      thread.shutdownNow();
    }
  }

  List<KeyspaceSlice> buildTrees(int slices) {
    List<KeyspaceSlice> held =
        IntStream.range(0, slices).mapToObj(slice -> new KeyspaceSlice(KEYSPACE, slice)).toList();
    held.forEach(writer.trees()::of);
    return held;
  }

  /** Runs tombstone GC and expiry on the first slices. */
  Purge collect(int slices, long purgedMillis, long expiredMillis) throws Exception {
    closed.decided(KEYSPACE, PurgeHorizon.ofAll(purgedMillis), 0);
    Purge purge =
        new Purge(
            closed,
            writer,
            local,
            FakeReplica.NO_FOLDER,
            () -> expiredMillis,
            keyspace -> deferralMillis,
            TIMEOUT,
            () -> 0);
    purge.run(buildTrees(slices));
    return purge;
  }

  List<RowPage.Entry> allPages(PageRequest first) {
    RowPage page = Await.result(local.page(first));
    List<RowPage.Entry> rows = new ArrayList<>(page.rows());
    while (page.next() != null) {
      page = Await.result(local.page(first.from(page.next(), first.rows())));
      rows.addAll(page.rows());
    }
    return rows;
  }

  void assertIndexed() {
    assertTrue(IndexCheck.isComplete(store), "the indexes are incomplete");
    assertEquals(Optional.empty(), IndexCheck.mismatch(store));
  }

  @Override
  public void close() {
    writer.close();
  }
}
