package io.capstan;

import io.capstan.client.CapstanClient;
import io.capstan.server.node.Seams;
import io.capstan.server.testing.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares generated calls of the typed client, and their change feeds, with a plain model. */
@Timeout(900)
class ClientModelTest {
  private static final int STEPS = 100;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  @Test
  void aFewSeedsMatchTheModelOnTwoShards(@TempDir Path directory) throws IOException {
    run(directory, 2, 1, 2);
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(ints = {2, 16, 64})
  void manySeedsMatchTheModel(int shards, @TempDir Path directory) throws IOException {
    run(directory, shards, 1000L * shards, Integer.getInteger("capstan.rounds", 10));
  }

  private static void run(Path directory, int shards, long firstSeed, int seeds)
      throws IOException {
    try (TestNode node = Fixtures.startNode(directory, Seams.system(), shards);
        Capstan client = Capstan.builder().seeds(node.address).deadline(LIMIT).build();
        CapstanClient operator =
            CapstanClient.builder().seeds(node.address).deadline(LIMIT).build()) {
      for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
        new ModelRun(client, operator.admin(), seed).run(STEPS);
        client.keyspaces().list().forEach(spec -> client.keyspaces().drop(spec.name()));
      }
    }
  }
}
