package io.capstan.server.eventual.index;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import io.capstan.server.core.Row;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.IoBudget;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LargeIndexBuildTest {

  @TempDir private Path directory;

  @Test
  void aLargeBuildLeavesNothingForTheStopToFlush() throws IOException {
    ExecutorService thread = Threads.fixed("index-test", 1);
    long tables;
    try (RowStore store = RocksRowStore.open(directory.resolve("rows"), RocksOptions.EVENTUAL)) {
      store.write(expiringRows());
      IndexBuilder builder =
          new IndexBuilder(
              new RowIndexes(store),
              (slice, task) -> CompletableFuture.runAsync(task, thread),
              () -> true,
              keyspace -> false,
              IoBudget.UNLIMITED,
              thread,
              new LongOperations(Ticker.system()));

      builder.run().toCompletableFuture().join();
      builder.run().toCompletableFuture().join(); // finds that no further job has arrived
      tables = tables();
    } finally {
      thread.shutdownNow();
    }
    assertEquals(tables, tables());
  }

  private static RowStore.Batch expiringRows() {
    RowStore.Batch batch = new RowStore.Batch();
    Row row = new Row(0, 100, IndexedReplica.stamp(1), ByteString.EMPTY);
    for (int n = 0; n < 70_000; n++) {
      byte[] key = IndexedReplica.key(n, 1).toBytes();
      batch.put(key, RowCodec.encode(key, row));
    }
    return batch;
  }

  private long tables() throws IOException {
    try (Stream<Path> files = Files.list(directory.resolve("rows"))) {
      return files.filter(file -> file.toString().endsWith(".sst")).count();
    }
  }
}
