package io.capstan.jepsen.store.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogFilesTest {
  private static final int SEGMENT_BYTES = 200;

  @TempDir Path data;

  @Test
  void corruptionLosesOnlyRowsLoggedAfterTheOffset() throws IOException {
    Path running = data.resolve("running");
    Path killed = data.resolve("killed");
    Path rowsRunning = Files.createDirectories(running.resolve("eventual"));
    Path rowsKilled = Files.createDirectories(killed.resolve("eventual"));
    Map<String, Long> whole;
    try (RowStore rows = RocksRowStore.open(rowsRunning, RocksOptions.EVENTUAL)) {
      put(rows, "before");
      whole = new LogFiles(running).lengths();
      put(rows, "behind");
      put(rows, "last");
      copy(rowsRunning, rowsKilled);
    }
    LogFiles logs = new LogFiles(killed);
    long length = whole.values().iterator().next();
    Optional<String> damaged =
        logs.corrupt(Map.of(logs.lengths().keySet().iterator().next(), length));
    assertEquals("eventual/", damaged.orElseThrow().substring(0, 9));
    try (RowStore rows = RocksRowStore.open(rowsKilled, RocksOptions.EVENTUAL)) {
      assertNotNull(rows.get("before".getBytes(UTF_8)));
      assertNull(rows.get("behind".getBytes(UTF_8)));
      assertNull(rows.get("last".getBytes(UTF_8)));
    }
  }

  private static void put(RowStore rows, String key) {
    rows.write(new RowStore.Batch().put(key.getBytes(UTF_8), key.getBytes(UTF_8)));
  }

  /** Copies the files of an open store, to simulate a crash. */
  private static void copy(Path from, Path to) throws IOException {
    try (var files = Files.list(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(String.valueOf(file.getFileName())));
      }
    }
  }

  @Test
  void lengthsToleratesFilesThatARunningNodeDeletes() throws IOException {
    Path rows = Files.createDirectories(data.resolve("eventual"));
    Path log = Files.write(rows.resolve("000009.log"), new byte[3]);
    var compactions = CompletableFuture.runAsync(() -> createAndDelete(rows.resolve("000008.sst")));
    try {
      do {
        assertEquals(Map.of(log.toString(), 3L), new LogFiles(data).lengths());
      } while (!compactions.isDone());
    } finally {
      compactions.join();
    }
  }

  @Test
  void aLogThatIsListedButGoneIsEmpty() throws IOException {
    Path rows = Files.createDirectories(data.resolve("eventual"));
    Path log = Files.createSymbolicLink(rows.resolve("000009.log"), rows.resolve("deleted"));
    assertEquals(Map.of(log.toString(), 0L), new LogFiles(data).lengths());
  }

  private static void createAndDelete(Path file) {
    try {
      for (int i = 0; i < 5000; i++) {
        Files.delete(Files.createFile(file));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void corruptingARaftLogAppendsATornRecord() throws IOException {
    Path segment =
        Files.createDirectories(data.resolve("raft/group/current")).resolve("log_inprogress_0");
    byte[] records = "RaftLog1\003abcSUM0\004defgSUM\0".getBytes(UTF_8);
    Files.write(segment, Arrays.copyOf(records, SEGMENT_BYTES));
    assertEquals(
        Optional.of("a torn record at the end of raft/group/current/log_inprogress_0"),
        new LogFiles(data).corrupt(Map.of()));
    byte[] torn = "RaftLog1\003abcSUM0\004defgSUM\0\004def".getBytes(UTF_8);
    assertArrayEquals(Arrays.copyOf(torn, SEGMENT_BYTES), Files.readAllBytes(segment));
  }

  @Test
  void nothingIsCorruptedWithoutLogs() throws IOException {
    Files.createDirectories(data.resolve("raft"));
    assertEquals(Optional.empty(), new LogFiles(data).corrupt(Map.of()));
  }
}
