package io.capstan.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

final class FlushesTest {
  private final List<String> done = new ArrayList<>();
  private final Runnable first = noting("first");
  private final Runnable second = noting("second");

  @Test
  void outsideOfASeriesAFlushRunsAtOnce() {
    Flushes.soon(first);
    assertEquals(List.of("first"), done);
  }

  @Test
  void eachFlushRunsOnceWhenTheOutermostSeriesHasEnded() {
    Flushes.after(() -> {
      Flushes.soon(first);
      Flushes.after(() -> Flushes.soon(second));
      Flushes.soon(first);
      done.add("series");
    });
    assertEquals(List.of("series", "first", "second"), done);
  }

  @Test
  void aFlushThatHasRunCanBeAskedForAgain() {
    Flushes.after(() -> {
      Flushes.soon(first);
      Flushes.soon(() -> Flushes.soon(first));
    });
    Flushes.after(() -> Flushes.soon(first));
    assertEquals(List.of("first", "first", "first"), done);
  }

  @Test
  void failuresLoseNoFlush() {
    Runnable failing =
        () -> {
          throw new IllegalStateException("on purpose");
        };
    Runnable series =
        () -> {
          Flushes.soon(failing);
          Flushes.soon(first);
          failing.run();
        };
    assertThrows(IllegalStateException.class, () -> Flushes.after(series));
    Flushes.soon(second);
    assertEquals(List.of("first", "second"), done);
  }

  @Test
  void onlyASeriesThatMayBlockRunsFurtherTasksItself() throws InterruptedException {
    Executor executor = Flushes.hereOr(task -> done.add("handed over"));
    Runnable series = () -> Flushes.after(() -> executor.execute(first));
    executor.execute(first);
    series.run();
    Thread eventLoop = Threads.unblocked("test").newThread(series);
    eventLoop.start();
    eventLoop.join();
    assertEquals(List.of("handed over", "first", "handed over"), done);
  }

  private Runnable noting(String name) {
    return new Runnable() {
      @Override
      public void run() {
        done.add(name);
      }
    };
  }
}
