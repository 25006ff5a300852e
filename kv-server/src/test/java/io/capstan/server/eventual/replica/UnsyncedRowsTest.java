package io.capstan.server.eventual.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class UnsyncedRowsTest {
  private final UnsyncedRows rows = new UnsyncedRows();

  private static Task write(String key, Duration syncWithin) {
    return new Task(
        new DiskKey(key.getBytes(UTF_8)),
        null,
        null,
        Source.WRITE,
        syncWithin,
        new CompletableFuture<>());
  }

  private CompletableFuture<String> read(String... keys) {
    return rows.once("answer", 6, Stream.of(keys).map(key -> key.getBytes(UTF_8)))
        .toCompletableFuture();
  }

  private void sync(UnsyncedRows.Batch batch) {
    rows.end(batch);
    batch.synced().complete(null);
  }

  @Test
  void aRefusedBatchLeavesItsKeysToTheEarlierOne() {
    var first = rows.begin(List.of(write("a", Duration.ZERO)));
    rows.abandon(
        rows.begin(
            List.of(
                write("a", Duration.ZERO), write("a", Duration.ZERO), write("b", Duration.ZERO))));

    CompletableFuture<String> waits = read("a");
    assertFalse(waits.isDone());
    assertEquals("answer", read("b").getNow("waits"));
    sync(first);
    assertEquals("answer", waits.getNow("waits"));
  }

  @Test
  void aResponseWaitsUntilItsRowsAreSynced() {
    var batch = rows.begin(List.of(write("a", Duration.ZERO), write("b", Duration.ofSeconds(1))));
    CompletableFuture<String> waits = read("c", "a");
    assertFalse(waits.isDone());
    assertTrue(read("b", "c").isDone(), "nobody waits for the sync of b");
    assertTrue(rows.contains("a".getBytes(UTF_8)));
    assertFalse(rows.contains("b".getBytes(UTF_8)));
    sync(batch);
    assertFalse(rows.contains("a".getBytes(UTF_8)));
    assertEquals("answer", waits.join());
    assertTrue(read("a").isDone());
  }

  @Test
  void waitingResponsesAreLimitedInBytes() {
    rows.begin(List.of(write("a", Duration.ZERO)));
    Stream<byte[]> shown = Stream.of("a".getBytes(UTF_8));
    var large = rows.once("large", 100 << 20, shown).toCompletableFuture();
    assertTrue(large.isCompletedExceptionally());
    assertFalse(read("a").isDone());
  }

  @Test
  void aDigestWaitsForAllUnsyncedRows() {
    var batch = rows.begin(List.of(write("a", Duration.ZERO)));
    var sum = rows.onceAll("sum").toCompletableFuture();
    assertFalse(sum.isDone());
    sync(batch);
    assertEquals("sum", sum.join());
  }

  @Test
  void afterAFailedSyncARowIsUnreadableUntilASyncSucceeds() {
    var batch = rows.begin(List.of(write("a", Duration.ZERO)));
    CompletableFuture<String> waited = read("a");
    batch.synced().completeExceptionally(new IllegalStateException("as scripted"));
    assertTrue(waited.isCompletedExceptionally());
    assertTrue(read("a").isCompletedExceptionally());
    assertTrue(read("b").isDone());
    rows.clear();
    assertEquals("answer", read("a").join());
  }
}
