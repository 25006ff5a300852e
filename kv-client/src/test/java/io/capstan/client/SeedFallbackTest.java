package io.capstan.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.client.fake.FakeCluster;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Tests the cases in which a client cannot use a tunnel. */
class SeedFallbackTest {
  @Test
  void aSeedOfAnEarlierReleaseIsNamedInADefiniteError() throws IOException {
    try (FakeCluster cluster = FakeCluster.overTcp(1);
        CapstanClient client =
            CapstanClient.builder()
                .seeds(cluster.address("n1"))
                .seedsOnly()
                .deadline(Duration.ofSeconds(30))
                .build()) {
      client.connect();
      CapstanException failure =
          CapstanException.from(
              assertThrows(
                  CompletionException.class,
                  client.admin().nodeStatus("n2").toCompletableFuture()::join));
      assertEquals(Failure.UNAVAILABLE, failure.failure());
      assertTrue(
          failure.toString().contains("only release 4 and later can relay"), failure::toString);
    }
  }

  @Test
  void aCustomChannelFactoryCannotBeConfined() throws IOException {
    try (FakeCluster cluster = new FakeCluster(1)) {
      assertThrows(IllegalArgumentException.class, cluster.client().seedsOnly()::build);
    }
  }
}
