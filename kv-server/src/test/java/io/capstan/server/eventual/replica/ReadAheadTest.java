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
  private int slowEvery = 1;
  private byte[] value = {1};
  private long nowNanos;

  /** A store in which every read advances the clock. */
  private final class SlowStore implements RowStore {
    private final RowStore rows = new MemoryRowStore();

    @Override
    public byte @Nullable [] get(byte[] key) {
      read.add(new String(key, UTF_8));
      nowNanos += read.size() % slowEvery == 0 ? 5_000_000 : 10_000;
      return value;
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

  private ReadAhead.Fetched fetch(int rows) {
    return fetch(rows, others::add);
  }

  private ReadAhead.Fetched fetch(int rows, Executor readers) {
    List<Task> batch =
        IntStream.range(0, rows)
            .mapToObj(i ->
                new Task(
                    new DiskKey(("k" + i % 100).getBytes(UTF_8)),
                    null,
                    null,
                    Source.WRITE,
                    Duration.ZERO,
                    new CompletableFuture<>()))
            .toList();
    return new ReadAhead(new SlowStore(), task -> null, () -> nowNanos, readers).fetch(batch);
  }

  @Test
  void slowRowsAreReadOnceEachWithTheHelpOfAllThreads() {
    ReadAhead.Fetched fetched =
        fetch(
            200,
            task -> {
              others.add(task);
              task.run();
            });

    assertEquals(ReadAhead.THREADS, others.size());
    assertEquals(IntStream.range(0, 100).mapToObj(i -> "k" + i).toList(), read);
    assertEquals(100, fetched.values().size());
    assertEquals(200, fetched.tasks());
  }

  @Test
  void readersThatStartLateAreNotAwaitedAndReadNothing() {
    assertEquals(100, fetch(100).values().size());
    others.forEach(Runnable::run);

    assertEquals(100, read.size());
  }

  @Test
  void smallBatchesAndOccasionalPausesWakeNoThread() {
    fetch(5);
    slowEvery = 20;
    fetch(100);

    assertEquals(List.of(), others);
  }

  @Test
  void readingStopsWhenTheBatchIsFull() {
    value = new byte[1 << 20];

    assertEquals(4, fetch(100, Runnable::run).tasks());
    assertEquals(4, read.size());
  }

  @Test
  void theWriterReadsAloneAfterTheExecutorShutsDown() {
    fetch(
        100,
        task -> {
          throw new RejectedExecutionException();
        });

    assertEquals(100, read.size());
  }
}
