package io.capstan.server.metadata;

import static java.nio.file.StandardOpenOption.WRITE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.server.log.LogPosition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.storage.cache.BoundedRowCache;
import io.capstan.server.storage.cache.CachedRowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests of the metadata after a crash, simulated by copying the files of an open store. */
class MetadataDurabilityTest {
  private static final byte[] SHARD_ROW = {1, 2, 3};

  @TempDir Path live;
  @TempDir Path crashed;
  private RowStore store;

  @BeforeEach
  void changeMetadataBetweenShardWrites() {
    store = open(live);
    MetadataApplier applier = new MetadataApplier(store, state -> {});
    MetadataCommand[] commands = {Clusters.bootstrap(), Clusters.create("a"), Clusters.create("b")};
    for (int i = 0; i < commands.length; i++) {
      store.write(new RowStore.Batch().put(SHARD_ROW, new byte[1]));
      var unused =
          applier.apply(
              new LogPosition(1, i + 1), ByteBuffer.wrap(MetadataApplier.entry(commands[i])));
    }
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void theLossOfASyncedChangeIsReported() {
    var failure = assertThrows(StoreException.class, () -> crash(5));
    assertTrue(failure.toString().contains("had been synced"), failure::toString);
  }

  @Test
  void aChangeSurvivesACrashWithoutFlushingShardRows() throws IOException {
    try (RowStore reopened = crash(0)) {
      assertEquals(new LogPosition(1, 3), position(reopened));
      assertNull(reopened.get(SHARD_ROW));
    }
  }

  @Test
  void aTornChangeLeavesThePreviousOne() throws IOException {
    Files.delete(live.resolve("metadata.synced")); // a torn change was never marked as synced
    try (RowStore reopened = crash(5)) {
      assertEquals(new LogPosition(1, 2), position(reopened));
    }
  }

  @Test
  void aRemovedReplicaDoesNotComeBackAfterACrash() throws IOException {
    MetadataApplier.leave(store);
    try (RowStore reopened = crash(0)) {
      assertEquals(LogPosition.NOTHING, position(reopened));
    }
  }

  private RowStore crash(int tornBytes) throws IOException {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(live)) {
      for (Path file : files) {
        try (FileChannel copy =
            FileChannel.open(Files.copy(file, crashed.resolve(file.getFileName())), WRITE)) {
          copy.truncate(copy.size() - (file.toString().endsWith(".log") ? tornBytes : 0));
        } catch (NoSuchFileException obsolete) {
          // RocksDB deletes a flushed log in the background.
        }
      }
    }
    return open(crashed);
  }

  private static LogPosition position(RowStore rows) {
    return new MetadataApplier(rows, state -> {}).restore();
  }

  private static RowStore open(Path directory) {
    return new CachedRowStore(
        RocksRowStore.open(directory, RocksOptions.STRONG), new BoundedRowCache(1 << 20));
  }
}
