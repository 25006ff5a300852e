package io.capstan.server.eventual.replica;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.log.v1.Batch;
import io.capstan.server.eventual.replica.MergedBatch.Source;
import io.capstan.server.eventual.replica.MergedBatch.Task;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ReadAheadTest {
  private final List<String> read = new ArrayList<>();
  private final List<Runnable> others = new ArrayList<>();
  private long readNanos;
  private long nowNanos;

  /** A store in which every read advances the clock. */
  private final class SlowStore implements RowStore {
    private final RowStore rows = new MemoryRowStore();

    @Override
    public byte @Nullable [] get(byte[] key) {
      read.add(new String(key, UTF_8));
      nowNanos += readNanos;
      return rows.get(key);
    }

    @Override
    public void write(Batch batch) {
      rows.write(batch);
    }

    @Override
    public View snapshot() {
      return rows.snapshot();
    }

    @Override
    public void flush() {
      rows.flush();
    }

    @Override
    public void close() {
      rows.close();
    }
  }

  private void begin(int rows) {
    begin(rows, others::add);
  }

  private void begin(int rows, Executor readers) {
    List<Task> batch =
        IntStream.range(0, rows)
            .mapToObj(
                i ->
                    new Task(
                        ("k" + i).getBytes(UTF_8),
                        null,
                        null,
                        Source.WRITE,
                        Duration.ZERO,
                        new CompletableFuture<>()))
            .toList();
    new ReadAhead(new SlowStore(), () -> nowNanos, readers).begin(batch);
  }

  @Test
  void slowRowsArePrefetchedOnceEachByAllThreads() {
    readNanos = 100_000;
    begin(100);
    assertEquals(ReadAhead.THREADS, others.size());
    others.forEach(Runnable::run);
    assertEquals(
        IntStream.range(0, 100).mapToObj(i -> "k" + i).sorted().toList(),
        read.stream().sorted().toList());
  }

  @Test
  void cachedRowsAndSmallBatchesAreNotPrefetched() {
    readNanos = 2_000;
    begin(100);
    assertEquals(List.of("k0", "k1"), read);
    readNanos = 100_000;
    begin(7);
    assertEquals(List.of("k0", "k1"), read);
    assertEquals(List.of(), others);
  }

  @Test
  void prefetchingIsSkippedAfterTheExecutorShutsDown() {
    readNanos = 100_000;
    begin(
        100,
        task -> {
          throw new RejectedExecutionException();
        });
    assertEquals(List.of("k0", "k1"), read);
  }
}
