package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.Collections;
import java.util.concurrent.Phaser;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkersTest {
  @Test
  void tasksRunTogetherAndAFailureIsThrownOnceAllHaveEnded() {
    var together = new Phaser(Workers.THREADS);
    AtomicInteger ended = new AtomicInteger();
    assertThrows(
        IOException.class,
        () ->
            Workers.forEach(
                Collections.nCopies(100, "file"),
                file -> {
                  together.arriveAndAwaitAdvance();
                  ended.incrementAndGet();
                  throw new IOException(file);
                }));
    assertEquals(Workers.THREADS, ended.get());
  }
}
