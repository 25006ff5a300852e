package io.capstan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.server.testing.Await;
import io.capstan.server.testing.ThreeNodes;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests STRONG and EVENTUAL watches across a leader failure. */
@Timeout(120)
@Tag("slow")
class WatchFailoverTest {
  @Test
  void eachChangeIsDeliveredOnceAcrossALeaderFailure(@TempDir Path directory) throws IOException {
    try (ThreeNodes cluster = ThreeNodes.serving(directory);
        Capstan client =
            Capstan.builder().seeds(cluster.addresses()).deadline(Duration.ofSeconds(30)).build()) {
      Fixtures.createWithHistory(cluster.addresses().get(0), "history", false);
      Keyspace<String, String> strong = client.keyspace("history");
      Keyspace<String, String> eventual = client.keyspace("eventual");
      Await.until("the client knows the new keyspace", () -> isKnown(strong));
      try (Watcher ordered = new Watcher(strong.watch());
          Watcher merged = new Watcher(eventual.watchPrefix("k"))) {
        eventual.put("other", "v");
        for (String value : List.of("1", "2", "3")) {
          if (value.equals("2")) {
            cluster.stop(Fixtures.leader(cluster));
          }
          strong.put("k", value);
          eventual.put("k", value);
          assertEquals(List.of("k=" + value), ordered.next(1));
          assertEquals(List.of("k=" + value), merged.next(1));
        }
        eventual.delete("k");
        assertEquals(List.of("-k"), merged.next(1));

        String large = "x".repeat(1 << 20);
        IntStream.range(0, 16).forEach(i -> eventual.put("k" + i, large));
        RefusedException behind = assertThrows(RefusedException.class, () -> merged.next(16));
        assertEquals(Failure.REVISION_COMPACTED, behind.failure());
      }
    }
  }

  /** The client may ask a follower that has not applied the keyspace's creation yet. */
  private static boolean isKnown(Keyspace<String, String> keyspace) {
    try {
      var unused = keyspace.watch().bookmark();
      return true;
    } catch (RefusedException notYet) {
      assertEquals(Failure.KEYSPACE_UNKNOWN, notYet.failure());
      return false;
    }
  }
}
