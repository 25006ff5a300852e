package io.capstan.backup;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.capstan.ring.SliceRanges;
import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.ShardMark;
import io.capstan.v1.SliceRange;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

class ConsistencyCheckTest {
  private static final SliceRange LOW = SliceRanges.between(0, 128);
  private static final SliceRange HIGH = SliceRanges.between(128, 256);
  private static final GetClusterResponse FORMED =
      GetClusterResponse.newBuilder().addShards(shard(0, SliceRanges.ALL)).build();
  private static final GetClusterResponse SPLIT =
      FORMED.toBuilder().addCurrentShards(shard(0, LOW)).addCurrentShards(shard(3, HIGH)).build();
  private static final List<ShardMark> START = marks(mark(3, HIGH));

  private final ConsistencyCheck check = new ConsistencyCheck(SPLIT);

  @Test
  void eachShardMustServeExactlyItsSlices() {
    check.requireLayout(START);
    assertFails(() -> check.requireLayout(marks(mark(3, SliceRanges.NONE))));
    assertFails(() -> check.requireLayout(START.subList(0, 1)));
  }

  @Test
  void slicesThatLeftDuringThePauseAreNoticedEvenIfTheyReturned() {
    check.requireUnchanged(START, START);
    assertFails(() -> check.requireUnchanged(START, marks(mark(3, SliceRanges.between(128, 192)))));
    assertFails(() -> check.requireUnchanged(START, marks(mark(3, HIGH).setAcquired(3))));
  }

  @Test
  void anIntentDuringThePauseIsNoticed() {
    assertFails(() -> check.requireUnchanged(START, marks(mark(3, HIGH).setLastIntent(7))));
  }

  @Test
  void theFirstMigrationEndsABackupOfFormat1() {
    var formed = new ConsistencyCheck(FORMED);
    formed.requireLayout(List.of(mark(0, SliceRanges.ALL).build()));
    assertFails(
        () -> formed.requireLayout(List.of(mark(0, SliceRanges.ALL).setMigrated(true).build())));
  }

  @Test
  void aNewLayoutFormatOrStrongKeyspaceOutdatesTheMetadata() {
    var keyspace = Keyspace.newBuilder().setIncarnation(5);
    check.requireCurrent(
        SPLIT.toBuilder().addKeyspaces(keyspace.setMode(Mode.MODE_EVENTUAL)).build());
    assertFails(() ->
        check.requireCurrent(
            SPLIT.toBuilder().addKeyspaces(keyspace.setMode(Mode.MODE_STRONG)).build()));
    assertFails(() -> check.requireCurrent(SPLIT.toBuilder().setFormat(9).build()));
    assertFails(() -> check.requireCurrent(FORMED));
  }

  @Test
  void aDroppedStrongKeyspaceOutdatesTheMetadata() {
    var before = SPLIT.toBuilder();
    before.addKeyspacesBuilder().setIncarnation(5).setMode(Mode.MODE_STRONG);
    assertFails(() -> new ConsistencyCheck(before.build()).requireCurrent(SPLIT));
  }

  @Test
  void aPlannedFirstSplitOrANewRestoreOutdatesTheMetadata() {
    var planned = FORMED.toBuilder().addCurrentShards(shard(0, SliceRanges.ALL)).build();
    assertFails(() -> new ConsistencyCheck(FORMED).requireCurrent(planned));
    var cluster = SPLIT.toBuilder();
    cluster.addKeyspacesBuilder().setIncarnation(5).setMode(Mode.MODE_STRONG);
    var open = new ConsistencyCheck(cluster.build());
    cluster.getKeyspacesBuilder(0).getLoadBuilder().setId(1);
    assertFails(() -> open.requireCurrent(cluster.build()));
  }

  private static void assertFails(Executable check) {
    assertThrows(PassFailedException.class, check);
  }

  private static List<ShardMark> marks(ShardMark.Builder second) {
    return List.of(mark(0, LOW).build(), second.build());
  }

  private static ShardMark.Builder mark(int shard, SliceRange served) {
    return ShardMark.newBuilder().setShard(shard).setServed(served);
  }

  private static Shard shard(int id, SliceRange slices) {
    return SliceRanges.assign(Shard.newBuilder().setId(id).build(), slices);
  }
}
