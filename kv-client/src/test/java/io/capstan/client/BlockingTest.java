package io.capstan.client;

import static io.capstan.client.Outcomes.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.Behaviour;
import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Threads;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Tests interrupts of blocking calls, and callbacks that block. */
final class BlockingTest {
  private FakeCluster cluster;
  private CapstanClient client;
  private Keyspace keyspace;

  @BeforeEach
  void start() throws Exception {
    cluster = new FakeCluster(1);
    for (int node = 1; node <= 3; node++) {
      cluster.node(node).always(Behaviour.silent());
    }
    client = cluster.client().build();
    keyspace = client.keyspace("k");
  }

  @AfterEach
  void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void anInterruptedReadFailsAsInterrupted() {
    List<Executable> reads =
        List.of(
            () -> keyspace.get(bytes("a")),
            () -> keyspace.batchGet(List.of(bytes("a"))),
            () -> keyspace.scan(ScanRange.all()).hasNext());
    for (Executable read : reads) {
      assertEquals(Failure.INTERRUPTED, interrupted(read));
    }
  }

  @Test
  void anInterruptedWriteHasAnUnknownOutcome() {
    assertEquals(Failure.OUTCOME_UNKNOWN, interrupted(() -> keyspace.put(bytes("a"), bytes("1"))));
    assertEquals(Failure.OUTCOME_UNKNOWN, interrupted(() -> keyspace.increment(bytes("a"), 1)));
  }

  @Test
  void theCallbackOfATimedOutViewRequestMayBlock() throws Exception {
    cluster.node(1).doesNotDescribe();
    // The ticker stands still, so the retries never give up, and only the timeout ends the stage.
    try (CapstanClient waiting =
        cluster.client().ticker(() -> 0).deadline(Duration.ofMillis(200)).build()) {
      assertTrue(
          Outcomes.<Boolean>done(
              waiting.cluster().handle((view, failure) -> failure != null && Threads.mayBlock())));
    }
  }

  private static Failure interrupted(Executable call) {
    Thread.currentThread().interrupt();
    CapstanException failure = assertThrows(CapstanException.class, call);
    assertTrue(Thread.interrupted(), "the thread is still interrupted");
    return failure.failure();
  }
}
