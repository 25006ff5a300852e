package io.capstan.server.cluster.recovery;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.IdempotencyRecord;
import io.capstan.log.v1.IndexHead;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.OwnershipRecord.Phase;
import io.capstan.log.v1.RowCursor;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.core.Row;
import io.capstan.server.core.index.IndexKeys;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RecordCodec;
import io.capstan.server.storage.RowCodec;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.v1.Mode;
import io.capstan.v1.Recovery;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Recovery from replicas that are at different steps of a split. Each row's value names the shard
 * that stored it.
 */
class MigrationRecoveryTest {
  private static final SliceRange LOW = SliceRanges.between(0, 128);
  private static final SliceRange HIGH = SliceRanges.between(128, 256);
  private static final int PLAIN = 1;
  private static final int PINNED = 2;
  private static final List<ByteString> KEYS =
      IntStream.range(0, 60).mapToObj(i -> ByteString.copyFromUtf8("k" + i)).toList();

  private final RowStore store = new MemoryRowStore();
  private final List<Integer> local = new ArrayList<>();

  enum Source {
    MISSING,
    SERVING,
    FROZEN,
    UNSWEPT,
    DISCARDING,
    RELEASED
  }

  enum Target {
    MISSING,
    RECEIVING,
    ACTIVE
  }

  enum Metadata {
    FORMED,
    PLANNED,
    SWITCHED
  }

  static Stream<Arguments> steps() {
    return Stream.of(Source.values())
        .flatMap(source ->
            Stream.of(Target.values())
                .flatMap(target ->
                    Stream.of(Metadata.values())
                        .map(metadata -> Arguments.of(source, target, metadata))));
  }

  @ParameterizedTest
  @MethodSource("steps")
  void eachSliceComesFromItsNewestCompleteCopy(Source source, Target target, Metadata metadata) {
    storeSource(source);
    if (target != Target.MISSING) {
      replica(
          1,
          target == Target.ACTIVE
              ? serving(HIGH).setAcquired(1)
              : serving(SliceRanges.NONE).setPhase(Phase.PHASE_RECEIVING),
          HIGH);
    }
    ClusterState after = recover(metadata(metadata, true));

    String low = source == Source.MISSING ? "lost" : "0";
    String old =
        source == Source.SERVING || source == Source.FROZEN || source == Source.UNSWEPT
            ? "0"
            : "lost";
    String high = target == Target.ACTIVE ? "1" : old;
    assertRows(after, PLAIN, slice -> slice < 128 ? low : high);
    assertRows(after, PINNED, slice -> low);
    assertEquals(List.of(), after.migrations());
    if (after.layout().hasChanged()) {
      List<SliceRange> lost = after.metadata().getRecoveries(0).getLostStrongSlicesList();
      assertEquals(
          low.equals("lost"), lost.stream().anyMatch(range -> SliceRanges.contains(range, LOW)));
      assertEquals(
          high.equals("lost"), lost.stream().anyMatch(range -> SliceRanges.contains(range, HIGH)));
      assertRecordsMatch(after);
    }
  }

  @Test
  void aLaggingReplicaThatANewerOneDividesBecomesTwoShards() {
    SliceRange middle = SliceRanges.between(64, 128);
    storeSource(Source.SERVING);
    replica(4, serving(middle).setMigration(2).setAcquired(2), middle);
    ClusterState after = recover(metadata(Metadata.SWITCHED, true));

    assertEquals(List.of(0, 4, 5), after.shards().stream().map(Shard::getId).toList());
    assertRows(after, PLAIN, slice -> SliceRanges.contains(middle, slice) ? "4" : "0");
    assertRecordsMatch(after);
  }

  @Test
  void aNewShardGetsTheIdempotencyRecordsOfReplacedKeyspaces() {
    SliceRange middle = SliceRanges.between(64, 128);
    storeSource(Source.SERVING);
    replica(4, serving(middle).setMigration(2).setAcquired(2), middle);
    var outcome = IdempotencyRecord.newBuilder().setSlice(200).build();
    byte[] stored = new RowKey(RowKey.Kind.IDEMPOTENCY, 7, 0, KEYS.get(0)).toBytes();
    store.write(new RowStore.Batch().put(stored, RecordCodec.encode(stored, outcome)));
    ClusterMetadata.Builder converted = metadata(Metadata.SWITCHED, true).metadata().toBuilder();
    converted.getKeyspacesBuilder(0).getOriginBuilder().addPredecessorsBuilder().setIncarnation(7);

    var unused = recover(new ClusterState(converted.build()));

    byte[] moved = new RowKey(RowKey.Kind.IDEMPOTENCY, 7, 5, KEYS.get(0)).toBytes();
    assertArrayEquals(RecordCodec.encode(moved, outcome), store.get(moved));
  }

  @Test
  void aNewShardGetsTheIdempotencyCopiesInPinnedKeyspaces() {
    SliceRange middle = SliceRanges.between(64, 128);
    storeSource(Source.SERVING);
    replica(4, serving(middle).setMigration(2).setAcquired(2), middle);
    var copy = IdempotencyRecord.newBuilder().setCopy(true).setSlice(200).build();
    byte[] stored = new RowKey(RowKey.Kind.IDEMPOTENCY, PINNED, 0, KEYS.get(0)).toBytes();
    store.write(new RowStore.Batch().put(stored, RecordCodec.encode(stored, copy)));

    assertRows(recover(metadata(Metadata.SWITCHED, true)), PINNED, slice -> "0");

    byte[] moved = new RowKey(RowKey.Kind.IDEMPOTENCY, PINNED, 5, KEYS.get(0)).toBytes();
    assertArrayEquals(RecordCodec.encode(moved, copy), store.get(moved));
  }

  @Test
  void aShardThatLosesRowsLosesItsIndexesSoThatItBuildsThemAgain() {
    storeSource(Source.UNSWEPT);
    replica(1, serving(HIGH).setAcquired(1), HIGH);
    byte[] head = new ShardKeys(0).index(PLAIN, IndexKeys.HEAD).toBytes();
    store.write(
        new RowStore.Batch().put(head, RecordCodec.encode(head, IndexHead.getDefaultInstance())));

    assertRows(recover(metadata(Metadata.SWITCHED, true)), PLAIN, slice -> slice < 128 ? "0" : "1");

    assertNull(store.get(head));
  }

  @Test
  void anActivationThatNeverCommittedDoesNotHideLaterWrites() {
    replica(0, serving(SliceRanges.ALL).setAttempt(2), SliceRanges.ALL);
    replica(1, serving(HIGH).setAttempt(1).setAcquired(1), HIGH);

    assertRows(recover(metadata(Metadata.PLANNED, true)), PLAIN, slice -> "0");
  }

  @Test
  void aPinThatTheMetadataMissedLosesNoRows() {
    storeSource(Source.DISCARDING);
    ClusterState after = recover(metadata(Metadata.FORMED, false));

    assertRows(after, PINNED, slice -> "0");
    assertFalse(after.keyspace("k" + PLAIN, 0).getPinned());
  }

  private void storeSource(Source source) {
    switch (source) {
      case MISSING -> {
        return;
      }
      case SERVING -> replica(0, serving(SliceRanges.ALL), SliceRanges.ALL);
      case FROZEN -> replica(0, serving(LOW).setPhase(Phase.PHASE_FROZEN), SliceRanges.ALL);
      case UNSWEPT -> replica(0, serving(LOW).setPhase(Phase.PHASE_DISCARDING), SliceRanges.ALL);
      case DISCARDING ->
          replica(
              0,
              serving(LOW)
                  .setPhase(Phase.PHASE_DISCARDING)
                  .setCursor(RowCursor.getDefaultInstance()),
              SliceRanges.between(0, 200));
      case RELEASED -> replica(0, serving(LOW), LOW);
    }
    putRows(0, PINNED, SliceRanges.ALL);
  }

  private static OwnershipRecord.Builder serving(SliceRange slices) {
    return OwnershipRecord.newBuilder()
        .setServed(slices)
        .setMigration(1)
        .setMigrating(HIGH)
        .addPinned(PINNED);
  }

  private void replica(int shard, OwnershipRecord.Builder ownership, SliceRange stored) {
    local.add(shard);
    putRecord(shard, AppliedRecord.newBuilder().setOwnership(ownership).build());
    putRows(shard, PLAIN, stored);
  }

  private void putRecord(int shard, AppliedRecord record) {
    byte[] key = new ShardKeys(shard).applied().toBytes();
    store.write(new RowStore.Batch().put(key, RecordCodec.encode(key, record)));
  }

  private void putRows(int shard, int keyspace, SliceRange slices) {
    var keys = new ShardKeys(shard);
    Row row = new Row(0, 9, new LogVersion(1, 0), ByteString.copyFromUtf8(String.valueOf(shard)));
    for (ByteString key : KEYS) {
      if (SliceRanges.contains(slices, Token.sliceOf(key.toByteArray()))) {
        byte[] diskKey = keys.row(keyspace, key).toBytes();
        store.write(
            new RowStore.Batch()
                .put(diskKey, RowCodec.encode(diskKey, row))
                .put(keys.expiry(keyspace, 9, key).toBytes(), new byte[0]));
      }
    }
  }

  private static ClusterState metadata(Metadata step, boolean pinned) {
    var metadata =
        ClusterMetadata.newBuilder()
            .setClusterId("demo")
            .setEpoch(1)
            .setNextIncarnation(3)
            .setMetadataGroup(Shard.getDefaultInstance());
    for (int keyspace : List.of(PLAIN, PINNED)) {
      metadata
          .addKeyspacesBuilder()
          .setName("k" + keyspace)
          .setIncarnation(keyspace)
          .setMode(Mode.MODE_STRONG)
          .setPinned(pinned && keyspace == PINNED);
    }
    boolean switched = step == Metadata.SWITCHED;
    metadata.addShards(
        SliceRanges.assign(Shard.getDefaultInstance(), switched ? LOW : SliceRanges.ALL));
    if (step != Metadata.FORMED) {
      metadata
          .setInitialShards(1)
          .setNextShard(2)
          .setLastMigration(1)
          .addShards(
              SliceRanges.assign(
                  Shard.newBuilder().setId(1).build(), switched ? HIGH : SliceRanges.NONE));
      metadata.addMigrationsBuilder().setId(1).setTarget(1).setSlices(HIGH).setSwitched(switched);
    }
    return new ClusterState(metadata.build());
  }

  /** Runs each phase twice, as after an interruption. */
  private ClusterState recover(ClusterState before) {
    var recovery = new MigrationRecovery(store);
    var unused = recovery.plan(before, Recovery.getDefaultInstance(), local);
    MigrationRecovery.Result result = recovery.plan(before, Recovery.getDefaultInstance(), local);
    result.cluster().shards().stream()
        .filter(shard -> new OfflineShards(store).applied(shard.getId()).isEmpty())
        .forEach(shard -> putRecord(shard.getId(), AppliedRecord.getDefaultInstance()));
    ClusterMetadata after =
        result.cluster().metadata().toBuilder().addRecoveries(result.losses()).build();
    recovery.execute(after);
    recovery.execute(after);
    return new ClusterState(after);
  }

  private void assertRows(ClusterState cluster, int keyspace, IntFunction<String> valueOfSlice) {
    for (ByteString key : KEYS) {
      Shard owner = cluster.shardOf(cluster.keyspace("k" + keyspace, 0), key.toByteArray());
      for (Shard shard : cluster.shards()) {
        var keys = new ShardKeys(shard.getId());
        byte[] diskKey = keys.row(keyspace, key).toBytes();
        byte[] row = store.get(diskKey);
        assertEquals(
            shard.equals(owner) ? valueOfSlice.apply(Token.sliceOf(key.toByteArray())) : "lost",
            row == null ? "lost" : RowCodec.decode(diskKey, row).payload().toStringUtf8());
        assertEquals(row == null, store.get(keys.expiry(keyspace, 9, key).toBytes()) == null);
      }
    }
  }

  private void assertRecordsMatch(ClusterState cluster) {
    assertEquals(Token.SLICES, cluster.shards().stream().mapToInt(Shard::getSlices).sum());
    assertTrue(cluster.metadata().getLastMigration() > 2);
    for (Shard shard : cluster.shards()) {
      assertTrue(shard.getId() < cluster.nextShard());
      assertEquals(
          OwnershipRecord.newBuilder().setServed(SliceRanges.of(shard)).build(),
          new OfflineShards(store).applied(shard.getId()).orElseThrow().getOwnership());
    }
  }
}
