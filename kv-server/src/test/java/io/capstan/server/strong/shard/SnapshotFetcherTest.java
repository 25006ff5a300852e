package io.capstan.server.strong.shard;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.peer.v1.TransferResponse;
import io.capstan.server.bulk.Exports;
import io.capstan.server.bulk.Imports;
import io.capstan.server.observability.progress.LongOperations;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.files.FileOps;
import io.capstan.server.storage.rocksdb.RocksOptions;
import io.capstan.server.storage.rocksdb.RocksRowStore;
import io.capstan.server.strong.apply.LogHolds;
import io.capstan.server.strong.apply.ShardSnapshots;
import io.capstan.v1.Store;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Snapshots between two RocksDB stores over the bulk path, with restarts of either side. */
class SnapshotFetcherTest {
  private static final int ROWS = 600;
  private static final int VALUE_BYTES = 10_000;
  private static final long INDEX = 77;
  private static final ShardKeys KEYS = new ShardKeys(1);

  @TempDir Path directory;
  private final AtomicLong nanos = new AtomicLong();
  private final Random random = new Random(1);
  private RowStore source;
  private List<ByteString> expected;
  private LogHolds holds;
  private Exports exports;
  private StagedSnapshots staged;
  private Imports imports;
  private SnapshotFetcher fetcher;
  private volatile boolean diskHasRoom = true;
  private volatile UnaryOperator<TransferResponse> network = UnaryOperator.identity();

  @BeforeEach
  void load() throws IOException {
    source = RocksRowStore.open(directory.resolve("source"), RocksOptions.STRONG);
    IntStream.range(0, ROWS).forEach(row -> put(KEYS.row(1, key(row)), VALUE_BYTES));
    put(KEYS.row(2, key(0)), 1 << 20);
    put(KEYS.expiry(1, 5, key(0)), 0);
    put(KEYS.expiry(2, 5, key(0)), 0);
    byte[] applied = KEYS.applied().toBytes();
    source.write(
        new RowStore.Batch()
            .put(
                applied,
                RecordCodec.encode(
                    applied, AppliedRecord.newBuilder().setTerm(1).setIndex(INDEX).build())));
    source.flush();
    source.write(
        new RowStore.Batch()
            .deleteRange(KEYS.row(1, key(10)).toBytes(), KEYS.row(1, key(12)).toBytes()));
    expected = contents(source);
    put(new ShardKeys(0).row(2, key(0)), 1);
    put(new ShardKeys(2).expiry(1, 5, key(0)), 0);
    startSource();
    startReceiver();
  }

  @AfterEach
  void close() {
    exports.close();
    source.close();
  }

  @Test
  void aTransferResumesFromTheSameCheckpointAfterBothSidesRestart() throws IOException {
    interrupt(false, imports::close);
    put(KEYS.row(1, key(ROWS - 1)), 1);
    exports.close();
    startSource();
    startReceiver();
    assertEquals(INDEX, holds.lowest(1));

    assertTrue(fetchAndVerify("new-leader", false) < ROWS * VALUE_BYTES);
    assertEquals(List.of(), FileOps.system().list(directory.resolve("exports")));
  }

  @Test
  void anInterruptedRebuildResumesOnlyFromItsOwnSource() throws IOException {
    interrupt(true, imports::close);
    startReceiver();
    assertEquals(Optional.of("n1"), fetcher.interruptedRebuild(1));

    assertTrue(fetchAndVerify("n3", true) > ROWS * VALUE_BYTES);
  }

  @Test
  void aTransferStartsOverIfItsCheckpointHasExpired() throws IOException {
    interrupt(false, imports::close);
    nanos.addAndGet(Exports.IDLE_MAX.toNanos() + 1);
    exports.expire(false);
    startReceiver();

    assertTrue(fetchAndVerify("n1", false) > ROWS * VALUE_BYTES);
  }

  @Test
  void idleFilesGiveWayToAFullSourceAndExpireOnTheReceiver() throws IOException {
    interrupt(false, imports::close);
    startReceiver();
    exports.expire(true);
    assertEquals(1, FileOps.system().list(directory.resolve("exports")).size());
    nanos.addAndGet(Duration.ofMinutes(1).toNanos());
    exports.expire(true);
    assertEquals(List.of(), FileOps.system().list(directory.resolve("exports")));
    nanos.addAndGet(Exports.IDLE_MAX.toNanos());
    fetcher.expire();
    assertFalse(Files.exists(staged.of(1)));
  }

  @Test
  void aFullReceiverFreesTheFilesOnBothSides() throws IOException {
    interrupt(false, () -> diskHasRoom = false);

    assertNoFiles();
  }

  @Test
  void aCorruptChunkIsNeverWritten() throws IOException {
    interrupt(
        false,
        () ->
            network =
                response -> {
                  byte[] data = response.getEntries().getData().toByteArray();
                  data[data.length - 1] ^= 1;
                  return response.toBuilder()
                      .setEntries(
                          response.getEntries().toBuilder().setData(ByteString.copyFrom(data)))
                      .build();
                });

    assertTrue(fetchAndVerify("n1", false) < ROWS * VALUE_BYTES);
  }

  @Test
  void aLostSourceIsAwaitedOnlyOnceIfAnotherNodeLeads() throws IOException {
    interrupt(
        false,
        () -> {
          nanos.addAndGet(Exports.IDLE_MAX.toNanos());
          throw CapstanException.of(Failure.UNAVAILABLE, "down");
        });
    network =
        response -> {
          network = UnaryOperator.identity();
          throw CapstanException.of(Failure.UNAVAILABLE, "still down");
        };

    assertTrue(fetchAndVerify("n3", false) > ROWS * VALUE_BYTES);
  }

  @Test
  void theWaitForALostSourceDoesNotGrowWithTheTransfer() {
    var transfer = new SnapshotTransfer(1, "n1", false, () -> true);
    var waitedSeconds = new AtomicLong();
    network =
        response -> {
          if (transfer.receivedBytes() < ROWS * VALUE_BYTES / 2) {
            nanos.addAndGet(Duration.ofMinutes(1).toNanos());
            return response;
          }
          nanos.addAndGet(Duration.ofSeconds(10).toNanos());
          waitedSeconds.addAndGet(10);
          throw CapstanException.of(Failure.UNAVAILABLE, "down");
        };

    assertThrows(IOException.class, () -> fetcher.fetch(transfer));
    assertTrue(waitedSeconds.get() <= 20, waitedSeconds + " s");
  }

  @Test
  void aReplicaThatIsRemovedBeforeItsDownloadLeavesNoFiles() throws IOException {
    var exists = new AtomicBoolean(true);
    network =
        response -> {
          exists.set(false);
          return response;
        };

    assertThrows(
        IOException.class, () -> fetcher.fetch(new SnapshotTransfer(1, "n1", false, exists::get)));
    assertNoFiles();
  }

  @Test
  void aReplicaThatIsRemovedDuringItsDownloadLeavesNoFiles() throws IOException {
    interrupt(false, () -> assertDoesNotThrow(() -> staged.abandon(1)));

    assertNoFiles();
  }

  @Test
  void aDownloadThatRenamesFilesCannotFailTheRemovalOfItsReplica() throws IOException {
    for (int round = 0; round < 20; round++) {
      Path files = Files.createDirectories(staged.of(1));
      var started = new CompletableFuture<Path>();
      var download =
          CompletableFuture.runAsync(() -> {
            try {
              for (int part = 0; part < 100; part++) {
                started.complete(
                    Files.move(
                        Files.createFile(files.resolve("tmp")), files.resolve(part + ".sst")));
              }
            } catch (IOException removed) {
              started.completeExceptionally(removed);
            }
          });
      started.join();
      staged.abandon(1);
      download.join();
      staged.removeIncomplete(1);
    }
    assertNoFiles();
  }

  @Test
  void aSourceOfAnEarlierReleaseSendsRows() throws IOException {
    network =
        response -> {
          throw CapstanException.of(Failure.VERSION_UNSUPPORTED, "unknown method");
        };

    assertTrue(fetchAndVerify("n1", false) > ROWS * VALUE_BYTES);
  }

  private void assertNoFiles() throws IOException {
    assertFalse(Files.exists(staged.of(1)));
    assertEquals(List.of(), FileOps.system().list(directory.resolve("exports")));
  }

  /** Starts a transfer, which the fault ends after about two thirds of the rows. */
  private void interrupt(boolean following, Runnable fault) throws IOException {
    var transfer = new SnapshotTransfer(1, "n1", following, () -> true);
    network =
        response -> {
          if (transfer.receivedBytes() > ROWS * VALUE_BYTES * 2 / 3) {
            fault.run();
          }
          return response;
        };
    assertThrows(IOException.class, () -> fetcher.fetch(transfer));
    assertEquals(Optional.empty(), staged.complete(1));
    network = UnaryOperator.identity();
  }

  /** Returns the bytes received. */
  private long fetchAndVerify(String from, boolean following) throws IOException {
    var transfer = new SnapshotTransfer(1, from, following, () -> true);
    assertEquals(INDEX, fetcher.fetch(transfer).index());
    try (RowStore target = RocksRowStore.open(directory.resolve("target"), RocksOptions.STRONG)) {
      target.write(new RowStore.Batch().put(KEYS.row(3, key(0)).toBytes(), new byte[1]));
      staged.install(1, target);
      assertEquals(expected, contents(target));
    }
    return transfer.receivedBytes();
  }

  private void startSource() throws IOException {
    holds = new LogHolds(nanos::get);
    exports =
        new Exports(
            "n1",
            FileOps.system(),
            directory.resolve("exports"),
            (bytes, worked) -> {},
            nanos::get,
            random);
    exports.register(Store.STORE_STRONG, new ShardExporter(() -> source, all -> all, holds));
  }

  private void startReceiver() throws IOException {
    imports =
        new Imports(
            "n2",
            "c",
            (node, request) ->
                CompletableFuture.completedFuture(request)
                    .thenApply(exports::answer)
                    .thenApply(network),
            (bytes, worked) -> {},
            () -> diskHasRoom,
            source -> 1,
            nanos::get);
    staged = new StagedSnapshots(FileOps.system(), directory.resolve("copies"));
    var rows = new ShardSnapshots(() -> source, all -> all, nanos::get, random);
    var legacy =
        new LegacySnapshots(
            "n2",
            "c",
            (node, request) -> CompletableFuture.completedFuture(rows.answer(request)),
            imports,
            nanos::get);
    fetcher =
        new SnapshotFetcher(staged, imports, legacy, new LongOperations(nanos::get), nanos::get);
  }

  private void put(RowKey key, int bytes) {
    byte[] value = new byte[bytes];
    random.nextBytes(value);
    source.write(new RowStore.Batch().put(key.toBytes(), value));
  }

  private static ByteString key(int row) {
    return ByteString.copyFromUtf8("%04d".formatted(row));
  }

  private static List<ByteString> contents(RowStore store) {
    try (RowStore.View view = store.snapshot()) {
      return view
          .scan(new byte[] {0}, new byte[] {-1}, new RowStore.PageLimit(2 * ROWS, Long.MAX_VALUE))
          .stream()
          .flatMap(entry -> Stream.of(entry.key(), entry.value()))
          .map(ByteString::copyFrom)
          .toList();
    }
  }
}
