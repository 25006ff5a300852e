package bench.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SteadyWriterTest {
  @Test
  void onlyASuccessfulWriteSentAfterTheKillEndsTheOutage() {
    var earlier = new CompletableFuture<String>();
    var failed = new CompletableFuture<String>();
    var later = new CompletableFuture<String>();
    SteadyWriter writer = new SteadyWriter(List.of(earlier, failed, later).iterator()::next);
    writer.run();
    CompletableFuture<Long> end = writer.nextAcknowledgment();
    writer.run();
    writer.run();

    earlier.complete("ok");
    failed.completeExceptionally(new IOException());
    assertFalse(end.isDone());
    later.complete("ok");
    assertTrue(end.isDone());
    assertEquals(1, writer.takeFailures());
    assertEquals(0, writer.takeFailures());
  }

  @Test
  void aWriteThatThrowsCountsAsFailed() {
    var throwing =
        new SteadyWriter(() -> {
          throw new IllegalStateException("scripted");
        });
    throwing.run();
    assertEquals(1, throwing.takeFailures());
  }
}
