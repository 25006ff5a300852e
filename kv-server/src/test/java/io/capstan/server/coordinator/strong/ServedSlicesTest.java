package io.capstan.server.coordinator.strong;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.server.coordinator.OneNode;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.v1.DeleteRange;
import io.capstan.v1.Get;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Scan;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import org.junit.jupiter.api.Test;

/** Reads on a replica whose log disagrees with the metadata by which they were routed. */
class ServedSlicesTest {
  private static final ByteString KEY = ByteString.copyFromUtf8("k");
  private static final int SLICE = Token.sliceOf(KEY.toByteArray());
  private static final SliceRange FROM_KEY = SliceRanges.between(SLICE, Token.SLICES);
  private static final Operation GET =
      Operation.newBuilder().setGet(Get.newBuilder().setKey(KEY)).build();

  private final RowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);

  @Test
  void aTargetServesNothingBeforeItIsActive() {
    assertRefused(1, GET, () -> {});
    receive(1);
    assertEquals("row", read(1, GET, () -> {}));
  }

  @Test
  void aFreezeRefusesAReadInProgress() {
    assertRefused(0, GET, () -> freeze(FROM_KEY));
  }

  @Test
  void aFreezeOfOtherSlicesRefusesOnlyScans() {
    freeze(SliceRanges.between(0, SLICE));

    assertEquals("row", read(0, GET, () -> {}));
    assertRefused(0, Operation.newBuilder().setScan(Scan.getDefaultInstance()).build(), () -> {});
  }

  @Test
  void slicesThatLeaveAndReturnDuringAReadAreRefused() {
    assertRefused(
        0,
        GET,
        () -> {
          freeze(FROM_KEY);
          receive(2);
        });
  }

  @Test
  void aWriteMayNotNameSlicesWhileRelease2CouldApplyIt() {
    var header = OneNode.header().setShard(0).setSlices(SliceRanges.between(0, 1));
    var deletion =
        Operation.newBuilder().setDeleteRange(DeleteRange.newBuilder().setPrefix(KEY)).build();

    assertEquals(
        Failure.VERSION_UNSUPPORTED.proto(),
        new OneNode().execute(header, deletion).outcome().getError().getCode());
  }

  private void freeze(SliceRange slices) {
    apply(
        MigrationStep.newBuilder()
            .setMigration(1)
            .setInitial(SliceRanges.ALL)
            .setSlices(slices)
            .setFreeze(true));
  }

  private void receive(long migration) {
    var step = MigrationStep.newBuilder().setMigration(migration).setSlices(FROM_KEY);
    apply(step.setBegin(true));
    apply(step.setAttempt(1).setActivate(MigrationStep.Activate.getDefaultInstance()));
  }

  private void apply(MigrationStep.Builder step) {
    assertTrue(replica.one(Command.newBuilder().setMigration(step).build()).getApplied());
  }

  private void assertRefused(int shard, Operation operation, Runnable meanwhile) {
    assertEquals(
        Failure.UNAVAILABLE,
        assertThrows(CapstanException.class, () -> read(shard, operation, meanwhile)).failure());
  }

  private String read(int shard, Operation operation, Runnable meanwhile) {
    ShardLayout layout = ShardLayout.of(ClusterMetadata.newBuilder().setInitialShards(1).build());
    Part routed = new Part(Shard.newBuilder().setId(shard).build(), SliceRanges.ALL);
    RowReader rows = new ShardRows(store, Replica.KEYS, replica.applier);
    return new ServedSlices(layout, Keyspace.getDefaultInstance(), routed, rows)
        .read(
            operation,
            () -> {
              meanwhile.run();
              return "row";
            });
  }
}
