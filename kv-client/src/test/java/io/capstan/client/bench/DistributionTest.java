package io.capstan.client.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.function.DoubleToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class DistributionTest {
  private static final int DRAWS = 200_000;

  @Test
  void theMostPopularKeysFollowZipfsLaw() {
    int keys = 100_000;
    double zeta = IntStream.rangeClosed(1, keys).mapToDouble(rank -> Math.pow(rank, -0.99)).sum();
    int[] counts = counts(Distribution.ZIPFIAN, keys);
    Arrays.sort(counts);
    assertEquals(DRAWS / zeta, counts[keys - 1], 2);
    assertEquals(DRAWS / zeta / Math.pow(2, 0.99), counts[keys - 2], 2);
  }

  @Test
  void everyDistributionCoversExactlyTheKeyRange() {
    for (Distribution distribution : Distribution.values()) {
      for (int keys : new int[] {1, 2, 3, 1_000}) {
        assertTrue(
            Arrays.stream(counts(distribution, keys)).allMatch(count -> count > 0),
            distribution + " " + keys);
      }
      assertTrue(distribution.over(Integer.MAX_VALUE).applyAsInt(Math.nextDown(1.0)) >= 0);
    }
  }

  private static int[] counts(Distribution distribution, int keys) {
    DoubleToIntFunction choice = distribution.over(keys);
    int[] counts = new int[keys];
    for (int i = 0; i < DRAWS; i++) {
      counts[choice.applyAsInt((double) i / DRAWS)]++;
    }
    return counts;
  }
}
