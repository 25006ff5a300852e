package io.capstan;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.CapstanClient;
import io.capstan.client.WriteResult;
import io.capstan.internal.sdk.callback.Callbacks;
import io.capstan.observe.MicrometerListener;
import io.capstan.runtime.Clocks;
import io.capstan.server.testing.TestNode;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests that writes which lose to a client whose clock is ahead are reported as discarded. */
@Timeout(60)
class SupersededTest {
  private static TestNode node;
  private static CapstanClient ahead;

  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private Capstan client;
  private Keyspace<String, String> rows;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException {
    node = Fixtures.startNode(directory);
    ahead =
        CapstanClient.builder()
            .seeds(node.address)
            .deadline(Duration.ofSeconds(30))
            .clock(InstantSource.offset(Clocks.system(), Duration.ofMinutes(30)))
            .build();
  }

  @BeforeEach
  void openClient() {
    client =
        Capstan.builder()
            .seeds(node.address)
            .deadline(Duration.ofSeconds(30))
            .listener(new MicrometerListener(registry))
            .build();
    rows = client.keyspace("eventual");
  }

  @AfterEach
  void closeClient() {
    client.close();
  }

  @AfterAll
  static void stop() {
    ahead.close();
    node.close();
  }

  private static void putAhead(String key) {
    var unused = ahead.keyspace("eventual").put(key.getBytes(UTF_8), "ahead".getBytes(UTF_8));
  }

  private long reported(String verb) {
    Counter counter =
        registry
            .find("capstan.client.superseded")
            .tags("verb", verb, "keyspace", "eventual")
            .counter();
    return counter == null ? 0 : (long) counter.count();
  }

  @Test
  void aDiscardedPutIsFlaggedInItsVersion() {
    assertFalse(rows.put("put", "first").superseded());
    assertEquals(0, reported("put"));
    putAhead("put");
    Version lost = rows.put("put", "lost");
    assertTrue(lost.superseded());
    assertEquals(Version.parse(lost.toString()), lost);
    assertEquals(1, reported("put"));
    assertEquals(Optional.of("ahead"), rows.get("put"));
  }

  @Test
  void putAllListsTheDiscardedRows() {
    putAhead("all:2");
    PutAllResult<String> result = rows.putAll(Map.of("all:1", "kept", "all:2", "lost"));
    assertEquals(Set.of("all:1", "all:2"), result.written().keySet());
    assertEquals(Set.of("all:2"), result.superseded());
    assertEquals(1, reported("putAll"));
  }

  @Test
  void aDiscardedDeleteIsFlaggedInItsOutcome() {
    rows.put("delete", "first");
    WriteOutcome kept = rows.deleteWithOutcome("delete");
    assertEquals(Optional.of(true), kept.existed());
    assertFalse(kept.superseded());
    putAhead("delete");
    assertTrue(rows.deleteWithOutcome("delete").superseded());
    assertEquals(Optional.of("ahead"), rows.get("delete"));
  }

  @Test
  void theListenerLearnsOfADiscardedPlainDelete() {
    putAhead("plain");
    var unused = rows.delete("plain");
    assertEquals(1, reported("delete"));
  }

  @Test
  void aSettledWriteReportsThatItWasDiscarded() {
    byte[] stamp = rows.put("settled", "value").toBytes();
    for (WriteResult lost :
        new WriteResult[] {
          new WriteResult.Put(stamp, true), new WriteResult.Delete(false, stamp, true)
        }) {
      PendingWrite pending =
          PendingWrite.inFlight(
              "write", CompletableFuture.completedFuture(lost), new Callbacks(null));
      assertTrue(pending.answer(Duration.ofSeconds(30)).superseded(), lost::toString);
    }
  }
}
