package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Runs against ETCD_ENDPOINT, which may be etcd itself, or against kv up --etcd-port 2379. */
class CandidateTest {
  @Test
  void theSecondCandidateIsElectedWhenTheFirstCloses() throws Exception {
    String endpoint = System.getenv().getOrDefault("ETCD_ENDPOINT", "http://127.0.0.1:2379");
    try (Candidate second = new Candidate(endpoint, "second")) {
      CompletableFuture<?> elected;
      try (Candidate first = new Candidate(endpoint, "first")) {
        first.campaign().get(30, TimeUnit.SECONDS);
        elected = second.campaign();
        assertEquals("first", second.leader());
        assertFalse(elected.isDone());
      }

      elected.get(30, TimeUnit.SECONDS);

      assertEquals("second", second.leader());
    }
  }
}
