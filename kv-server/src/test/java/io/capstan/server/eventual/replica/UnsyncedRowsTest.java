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
  private final UnsyncedRows rows = new UnsyncedRows(Runnable::run);

  private static Task write(String key, Duration syncWithin) {
    return new Task(
        key.getBytes(UTF_8), null, null, Source.WRITE, syncWithin, new CompletableFuture<>());
  }

  private CompletableFuture<String> read(String... keys) {
    return rows.once("answer", 6, Stream.of(keys).map(key -> key.getBytes(UTF_8)))
        .toCompletableFuture();
  }

  @Test
  void aResponseWaitsUntilItsRowsAreSynced() {
    rows.begin(List.of(write("a", Duration.ZERO), write("b", Duration.ofSeconds(1))));
    CompletableFuture<String> waits = read("c", "a");
    assertFalse(waits.isDone());
    assertTrue(read("b", "c").isDone(), "nobody waits for the sync of b");
    assertTrue(rows.contains("a".getBytes(UTF_8)));
    assertFalse(rows.contains("b".getBytes(UTF_8)));
    rows.synced();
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
    rows.begin(List.of(write("a", Duration.ZERO)));
    var sum = rows.onceAll("sum").toCompletableFuture();
    assertFalse(sum.isDone());
    rows.synced();
    assertEquals("sum", sum.join());
  }

  @Test
  void afterAFailedSyncARowIsUnreadableUntilASyncSucceeds() {
    rows.begin(List.of(write("a", Duration.ZERO)));
    CompletableFuture<String> waited = read("a");
    rows.failed(new IllegalStateException("as scripted"));
    assertTrue(waited.isCompletedExceptionally());
    assertTrue(read("a").isCompletedExceptionally());
    assertTrue(read("b").isDone());
    rows.synced();
    assertEquals("answer", read("a").join());
  }
}
