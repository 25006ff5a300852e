package io.capstan.server.frontend.packs;

import io.capstan.server.frontend.packs.ModelRun.Step;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A comparison of packed and single requests with {@link MapModel}, on real nodes and Pipeline
 * streams. A seed determines the operations and the steps, but not their timing.
 */
class PackModelTest {
  @TempDir Path directory;

  @Test
  void packedAndSingleRequestsAgreeThroughRetriesALeaderChangeAndASplit() throws IOException {
    run(0, List.of(Step.LOST_RESPONSES, Step.LOCKED_ROWS, Step.LEADER_RESTART, Step.SPLIT));
  }

  @Tag("slow")
  @ParameterizedTest
  @MethodSource("seeds")
  void packedAndSingleRequestsAgreeThroughStepsInAnyOrder(long seed) throws IOException {
    Random random = new Random(seed);
    List<Step> steps = new ArrayList<>(List.of(Step.SPLIT));
    for (int pass = 0; pass < 2; pass++) {
      List<Step> all = Arrays.asList(Step.values());
      Collections.shuffle(all, random);
      steps.addAll(all);
    }
    run(seed, steps);
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Integer.getInteger("capstan.rounds", 3));
  }

  private void run(long seed, List<Step> steps) throws IOException {
    int taken = 0;
    try (ModelCluster cluster = new ModelCluster(directory)) {
      cluster.start(seed % 2 == 0);
      ModelRun run = new ModelRun(cluster, seed);
      for (; taken < steps.size(); taken++) {
        run.take(steps.get(taken));
      }
      run.finish();
    } catch (AssertionError | RuntimeException failure) {
      throw new AssertionError(
          "seed %d, after %d of %s: %s".formatted(seed, taken, steps, failure), failure);
    }
  }
}
