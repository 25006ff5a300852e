package io.capstan.server.strong.migration;

import static io.capstan.server.strong.migration.MemoryCluster.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.MigrationStep.Item;
import io.capstan.protocol.Feature;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.index.IndexCommands;
import io.capstan.server.strong.apply.StoredIndexes;
import io.capstan.v1.CreateIndexRequest;
import io.capstan.v1.SliceRange;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Secondary indexes under writes while slices leave a shard. */
class IndexMigrationTest {
  private static final SliceRange SLICES = SliceRanges.between(32, 128);
  private static final int KEYS = 60;

  private final MemoryCluster cluster = new MemoryCluster(2, Feature.LATEST_FORMAT);
  private final Random random = new Random(1);

  @BeforeEach
  void fill() {
    for (int i = 0; i < KEYS; i++) {
      put("k" + i);
    }
    cluster.betweenSteps = () -> put("k" + random.nextInt(KEYS));
  }

  @Test
  void aNewTargetNeedsNoBuildAndTheSourceLosesTheEntriesWithTheRows() {
    createIndex(0, 1);
    int target = cluster.latest().nextShard();
    cluster.migrate(0, target, SLICES);

    assertEquals(0, cluster.buildSteps);
    assertIndexed(0, 1, target);
  }

  @Test
  void aMergeWaitsForTheBuildOfItsTarget() {
    createIndex(0);
    cluster.migrate(0, 1, SLICES);

    assertTrue(cluster.buildSteps > 1);
    assertIndexed(0, 1);
  }

  @Test
  void anIndexThatIsCreatedDuringTheCopyIsReadyBeforeTheFreeze() {
    int target = cluster.latest().nextShard();
    cluster.betweenSteps =
        () -> {
          put("k" + random.nextInt(KEYS));
          if (!cluster.latest().keyspace("strong", 0).hasIndexes()
              && cluster.steps.stream().anyMatch(MigrationStep::hasChunk)) {
            createIndex(0, 1);
          }
          if (cluster.steps.stream().anyMatch(MigrationStep::hasFreeze)) {
            cluster.indexes(target).assertExact();
          }
        };
    cluster.migrate(0, target, SLICES);

    assertTrue(cluster.buildSteps > 1);
    assertIndexed(0, 1, target);
  }

  @Test
  void rowsWithManyEntriesAndTheirDeletionsTravelInSmallChunks() {
    String wide = "{\"n\":" + IntStream.range(0, 400).boxed().toList() + "}";
    List<String> keys =
        IntStream.range(0, 1000)
            .mapToObj(i -> "w" + i)
            .filter(key -> cluster.ownerOf(key) == 0)
            .limit(250)
            .toList();
    keys.forEach(key -> cluster.apply(0, Commands.in(KEYSPACE, Commands.put(key, wide))));
    createIndex(0, 1);
    var deleted = new AtomicBoolean();
    cluster.betweenSteps =
        () -> {
          if (itemsPerChunk(Item::hasRow).sum() >= 200 && !deleted.getAndSet(true)) {
            keys.forEach(key ->
                cluster.apply(cluster.ownerOf(key), Commands.in(KEYSPACE, Commands.delete(key))));
          }
        };
    cluster.migrate(0, cluster.latest().nextShard(), SliceRanges.between(1, 128));

    assertTrue(itemsPerChunk(Item::hasAbsent).sum() > 150);
    assertTrue(itemsPerChunk(Item::hasAbsent).allMatch(items -> items < 150));
    assertTrue(
        itemsPerChunk(item -> item.getRow().getPayload().size() == wide.length())
            .allMatch(items -> items < 150));
  }

  private LongStream itemsPerChunk(Predicate<Item> wanted) {
    return cluster.steps.stream()
        .mapToLong(step -> step.getChunk().getItemsList().stream().filter(wanted).count());
  }

  private void createIndex(int... builtShards) {
    var request =
        CreateIndexRequest.newBuilder().setKeyspace("strong").setName("n").addFields("/n");
    cluster.change(MetadataCommand.newBuilder().setCreateIndex(request));
    for (int shard : builtShards) {
      cluster.apply(shard, IndexCommands.configure(cluster.latest().keyspace("strong", 0)));
      cluster.apply(shard, IndexCommands.build(KEYSPACE, KEYS));
    }
  }

  private void put(String key) {
    String value = "{\"n\":" + random.nextInt(10) + "}";
    cluster.apply(cluster.ownerOf(key), Commands.in(KEYSPACE, Commands.put(key, value)));
  }

  private void assertIndexed(int... shards) {
    long rows = 0;
    for (int shard : shards) {
      StoredIndexes indexes = cluster.indexes(shard);
      indexes.assertExact();
      rows += indexes.head().getStates(0).getIndexedRows();
    }
    assertEquals(KEYS, rows);
  }
}
