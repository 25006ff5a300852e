package io.capstan.server.strong.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.MigrationStep;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A split of many chunks whose driver is interrupted in the middle of its scan. */
class ResumedMigrationTest {
  private static final int KEYS = 200;
  private static final SliceRange SLICES = SliceRanges.between(16, 256);

  private static final class Deposed extends RuntimeException {}

  private final Map<String, String> expected = new HashMap<>();
  private final Random random = new Random(1);
  private MemoryCluster cluster = new MemoryCluster(1, Feature.LATEST_FORMAT);

  @Test
  void aSplitFinishesAlthoughNoLeaderLastsForMoreThanTwoChunks() {
    load();
    for (int leader = 0; leader < 4; leader++) {
      interruptAfterTwoChunks();
      changeSomeRows();
    }
    finish();
    assertEquals(1, copiesStarted());
    long sent = cluster.steps.stream().mapToLong(MigrationStep::getSerializedSize).sum();
    assertTrue(sent < KEYS * 30_000, sent + " bytes");
  }

  @Test
  void chunksToADistantTargetMayOvertakeEachOther() {
    cluster.roundTripNanos = Duration.ofMillis(70).toNanos();
    cluster.delayed = step -> step.getChunk().getNumber() % 5 == 2;
    load();
    interruptAfterTwoChunks();
    changeSomeRows();
    finish();

    assertEquals(
        List.of(1L, 3L, 3L, 4L, 5L, 2L, 6L, 3L, 4L, 5L),
        cluster.steps.stream()
            .filter(MigrationStep::hasChunk)
            .map(step -> step.getChunk().getNumber())
            .limit(10)
            .toList());
  }

  @Test
  void aLeaderThatHasMissedChangesStartsOver() {
    load();
    interruptAfterTwoChunks();
    changeSomeRows();
    cluster.restart();
    finish();
    assertEquals(2, copiesStarted());
  }

  @Test
  @Tag("slow")
  void aLeaderThatHasForgottenChangesStartsOver() {
    load();
    interruptAfterTwoChunks();
    changeSomeRows();
    for (int i = 0; i < RecentChanges.BYTES_MAX / 1000; i++) {
      put(i + "x".repeat(1000), "");
    }
    finish();
    assertEquals(2, copiesStarted());
  }

  @Test
  void aClusterThatCanBeDowngradedGetsNoBookmarks() {
    cluster = new MemoryCluster(1, 9);
    load();
    interruptAfterTwoChunks();
    finish();
    assertTrue(
        cluster.steps.stream()
            .noneMatch(step -> step.getResume() || step.getChunk().hasBookmark()));
  }

  private void load() {
    IntStream.range(0, KEYS).forEach(i -> put("k" + i, "v".repeat(30_000)));
    cluster.plan(0, 1, SLICES);
  }

  private void put(String key, String value) {
    cluster.apply(0, Commands.in(MemoryCluster.KEYSPACE, Commands.put(key, value)));
    expected.put(key, value);
  }

  private void changeSomeRows() {
    for (int i = 0; i < 15; i++) {
      put("k" + random.nextInt(2 * KEYS), "v" + random.nextInt());
      String deleted = "k" + random.nextInt(KEYS);
      cluster.apply(0, Commands.in(MemoryCluster.KEYSPACE, Commands.delete(deleted)));
      expected.remove(deleted);
    }
  }

  private void interruptAfterTwoChunks() {
    int before = cluster.steps.size();
    cluster.betweenSteps =
        () -> {
          if (cluster.steps.stream().skip(before).filter(MigrationStep::hasChunk).count() == 2) {
            throw new Deposed();
          }
        };
    assertThrows(Deposed.class, cluster::drive);
  }

  private void finish() {
    cluster.betweenSteps = () -> {};
    cluster.drive();
    for (int i = 0; i < 2 * KEYS; i++) {
      String key = "k" + i;
      Row row = cluster.stored(cluster.ownerOf(key), MemoryCluster.KEYSPACE, key);
      assertTrue(
          Objects.equals(expected.get(key), row == null ? null : row.payload().toStringUtf8()),
          key);
    }
  }

  private long copiesStarted() {
    return cluster.steps.stream().filter(step -> step.getChunk().getNumber() == 1).count();
  }
}
