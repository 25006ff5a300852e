package io.capstan.server.strong.migration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardChange;
import io.capstan.log.v1.Write;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.server.core.feed.FeedCommands;
import io.capstan.server.core.feed.FeedView;
import io.capstan.v1.Change;
import io.capstan.v1.Keyspace;
import io.capstan.v1.SliceRange;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A feed under writes and expiries while slices leave and return, with crashes and skewed clocks.
 */
class FeedMigrationTest {
  private static final SliceRange SLICES = SliceRanges.between(32, 128);
  private static final int KEYS = 12;

  private static final class Crash extends RuntimeException {}

  private final MemoryCluster cluster = new MemoryCluster(2, Feature.LATEST_FORMAT);
  private final Random random = new Random(0);

  /** The reader's position in each slice whose feed has started. */
  private final Map<Integer, Long> positions = new HashMap<>();

  private final Map<String, String> mirror = new HashMap<>();
  private final Map<Long, Change> received = new HashMap<>();
  private final Set<String> undelivered = new HashSet<>();
  private int steps;
  private boolean previous;

  static IntStream seeds() {
    return IntStream.range(0, 150);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void everyWriteAndExpiryIsReportedOnce(int seed) {
    random.setSeed(seed);
    previous = seed % 5 < 3;
    for (int shard = 0; shard < 3; shard++) {
      cluster.clocks.put(shard, 1000L + random.nextInt(300));
    }
    int startsAt = 1 + seed % 3 * random.nextInt(10);
    int crashesAt = 1 + random.nextInt(30);
    cluster.betweenSteps = () -> step(startsAt, crashesAt);
    int target = 1 + seed % 2;
    migrate(0, target);
    if (cluster.latest().shard(0).getSlices() == SLICES.getFirst()) {
      migrate(target, 0);
    }
    cluster.clocks.replaceAll((shard, millis) -> millis + 10_000);
    cluster.latest().shards().forEach(shard -> cluster.apply(shard.getId(), Commands.mark(1)));
    read();

    assertEquals(Set.of(), undelivered);
    assertEquals(Map.of(), mirror, "all rows have expired");
    Map<Long, Change> replayed = new HashMap<>();
    for (String key : keys()) {
      changes(key, 0).forEach(change -> replayed.put(change.getEvent().getPosition(), change));
    }
    assertEquals(received, replayed);
  }

  @Test
  void aMergeInvalidatesOnlyTheSlicesThatLostChanges() {
    String lost = keys().get(0);
    cluster.apply(0, configure(1));
    cluster.apply(0, Commands.in(MemoryCluster.KEYSPACE, Commands.put(lost, "trimmed at once")));
    cluster.migrate(0, 1, SLICES);

    List<Long> floors = cluster.readFeed(1, FeedView::floors).getPositionsList();
    assertEquals(
        List.of(slice(lost)),
        IntStream.range(0, Token.SLICES).filter(slice -> floors.get(slice) > 0).boxed().toList());
  }

  @Test
  void aFeedThatStartsDuringTheCopyReportsRowsThatTheTargetHadExpired() {
    String key = keys().get(0);
    cluster.clocks.put(1, 1000L);
    assertTrue(write(key, Commands.withTtl(Commands.put(key, "v"), 500)));
    cluster.betweenSteps =
        () -> {
          if (positions.isEmpty() && cluster.steps.stream().anyMatch(step -> step.hasChunk())) {
            start();
          }
        };
    cluster.migrate(0, 1, SLICES);
    assertEquals(Map.of(key, "v"), mirror);
    read();
    assertEquals(Map.of(), mirror);
  }

  @Test
  void aHotRowDoesNotStarveTheCopyOfItsChanges() {
    long chunks = chunksWhileFrozen(0.6);
    assertTrue(chunks <= 6, chunks + " chunks");
  }

  @Test
  void aBacklogThatKeepsGrowingIsFrozenEarly() {
    long chunks = chunksWhileFrozen(1.1);
    assertTrue(chunks <= 30, chunks + " chunks");
  }

  /** Migrates a row that fills a chunk, and is overwritten at the given rate. */
  private long chunksWhileFrozen(double writesPerChunk) {
    String key = keys().get(0);
    Write put = Commands.put(key, "x".repeat(512 << 10));
    cluster.apply(0, configure(24 << 20));
    AtomicInteger writes = new AtomicInteger();
    cluster.betweenSteps =
        () -> {
          long chunks = cluster.steps.stream().filter(MigrationStep::hasChunk).count();
          while (writes.get() <= chunks * writesPerChunk && write(key, put)) {
            writes.incrementAndGet();
          }
        };
    cluster.migrate(0, 1, SLICES);
    return cluster.steps.stream()
        .dropWhile(step -> !step.hasFreeze())
        .filter(MigrationStep::hasChunk)
        .count();
  }

  private void migrate(int source, int target) {
    try {
      cluster.migrate(source, target, SLICES);
    } catch (Crash crash) {
      if (random.nextBoolean()) {
        cluster.restart();
      }
      if (random.nextBoolean()) {
        cluster.propose(ShardChange.newBuilder().setCancel(true).build());
      }
      cluster.drive();
    }
  }

  private void step(int startsAt, int crashesAt) {
    cluster.clocks.replaceAll((shard, millis) -> millis + 10);
    if (++steps >= startsAt && positions.isEmpty()) {
      start();
    }
    String key = keys().get(random.nextInt(KEYS));
    String value = "v" + steps;
    if (write(key, Commands.withTtl(Commands.put(key, value), 1 + random.nextInt(200)))
        && !positions.isEmpty()) {
      undelivered.add(value);
    }
    if (random.nextInt(8) == 0) {
      read();
    }
    if (steps == crashesAt) {
      throw new Crash();
    }
  }

  /** Starts the feed only in the slices' owner, and copies the rows. */
  private void start() {
    if (isServed()) {
      int owner = cluster.ownerOf(keys().get(0));
      cluster.apply(owner, configure(1 << 20));
      for (String key : keys()) {
        positions.put(slice(key), cluster.readFeed(owner, FeedView::head).getEnd());
        Row row = cluster.stored(owner, MemoryCluster.KEYSPACE, key);
        mirror.compute(key, (same, old) -> row == null ? null : row.payload().toStringUtf8());
      }
    }
  }

  private void read() {
    if (positions.isEmpty() || !isServed()) {
      return;
    }
    for (String key : keys()) {
      for (Change change : changes(key, positions.getOrDefault(slice(key), 0L))) {
        assertNull(received.put(change.getEvent().getPosition(), change));
        assertEquals(previous, change.getBeforeKnown());
        assertEquals(
            previous ? mirror.get(key) : null,
            change.hasBefore() ? change.getBefore().getValue().toStringUtf8() : null);
        if (change.hasAfter()) {
          mirror.put(key, change.getAfter().getValue().toStringUtf8());
          assertTrue(undelivered.remove(mirror.get(key)));
        } else {
          assertNotNull(mirror.remove(key), "a second expiry");
        }
      }
    }
    long end = cluster.readFeed(cluster.ownerOf(keys().get(0)), FeedView::head).getEnd();
    positions.replaceAll((slice, old) -> end);
  }

  private List<Change> changes(String key, long from) {
    return cluster.readFeed(
        cluster.ownerOf(key),
        feed ->
            StreamSupport.stream(feed.batches(from).spliterator(), false)
                .flatMap(batch -> batch.value().getChangesList().stream())
                .filter(change -> change.getKey().equals(Commands.text(key)))
                .toList());
  }

  private boolean isServed() {
    String key = keys().get(0);
    return write(key, Commands.putIfValue(key, "never", ""));
  }

  private boolean write(String key, Write write) {
    return cluster
            .apply(cluster.ownerOf(key), Commands.in(MemoryCluster.KEYSPACE, write))
            .getErrorValue()
        == 0;
  }

  private Command configure(long maxBytes) {
    Keyspace.Builder keyspace = Keyspace.newBuilder().setIncarnation(MemoryCluster.KEYSPACE);
    keyspace
        .getFeedBuilder()
        .setId(1)
        .setVersion(1)
        .setRetentionMillis(60_000)
        .setMaxBytes(maxBytes)
        .setPrevious(previous);
    return FeedCommands.configure(keyspace.build());
  }

  private static List<String> keys() {
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(i -> "k" + i)
        .filter(key -> SliceRanges.contains(SLICES, slice(key)))
        .limit(KEYS)
        .toList();
  }

  private static int slice(String key) {
    return Token.sliceOf(Commands.text(key).toByteArray());
  }
}
