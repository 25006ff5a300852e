package io.capstan.server.cluster.recovery.online;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.history.HistoryView;
import io.capstan.server.core.migration.Ownership;
import io.capstan.server.log.LogPosition;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.scheduling.BackgroundScans;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardApplier;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.v1.Mode;
import io.capstan.v1.Shard;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ShardRestartTest {
  private static final long NOW_MILLIS = 1_800_000_000_000L;
  private static final long INDEX = 1L << 40;
  private static final int PLAIN = 1;
  private static final int HISTORY = 2;
  private static final SliceRange KEPT = SliceRanges.between(0, 100);
  private static final SliceRange COPIED = SliceRanges.between(200, 256);

  private final MemoryRowStore store = new MemoryRowStore();
  private final List<String> keys = IntStream.range(0, 50).mapToObj(i -> "k" + i).toList();
  private final String counter =
      keys.stream()
          .filter(key -> SliceRanges.keyFilter(KEPT, false).test(Commands.text(key)))
          .findFirst()
          .orElseThrow();

  /** Restarts, twice, a replica that has missed the migration of its middle slices. */
  @BeforeEach
  void restart() {
    var entry = Commands.entry(1, Commands.openSession()).toBuilder();
    keys.forEach(key -> entry.addCommands(Commands.in(PLAIN, Commands.put(key, "5"))));
    var addition = TransactionCommand.newBuilder().setPrepare(true);
    addition
        .addStepsBuilder()
        .setKeyspaceIncarnation(PLAIN)
        .setWrite(Commands.increment(counter, 2))
        .setBounds(Bounds.getDefaultInstance());
    for (int nonce = 1; nonce <= 2; nonce++) {
      entry
          .addCommandsBuilder()
          .setTransaction(addition.setAttempt(AttemptId.newBuilder().setNonce(nonce)));
    }
    var commit = TransactionCommand.newBuilder().setAttempt(addition.getAttempt()).setResolve(1);
    var unused =
        open(0).apply(new LogPosition(1, 1), ByteBuffer.wrap(EntryCodec.encode(entry.build())));
    var metadata = ClusterMetadata.newBuilder();
    metadata.addKeyspacesBuilder().setIncarnation(PLAIN).setMode(Mode.MODE_STRONG);
    metadata
        .addKeyspacesBuilder()
        .setIncarnation(HISTORY)
        .setMode(Mode.MODE_STRONG)
        .setHistory(io.capstan.v1.Retention.getDefaultInstance());
    var plan =
        ShardRecoveryPlan.newBuilder()
            .setMigration(100)
            .addRestarts(restartOf(0, KEPT).addCommits(commit))
            .addRestarts(restartOf(3, COPIED).setCopyOf(0))
            .build();
    for (int run = 0; run < 2; run++) {
      new ShardRestart(store, new ClusterState(metadata.build()), plan, NOW_MILLIS)
          .run(plan.getRestartsList());
    }
  }

  @Test
  void eachShardHasExactlyTheRowsOfItsSlicesAndNoSessions() {
    Map.of(0, KEPT, 3, COPIED)
        .forEach((shard, slices) -> {
          assertEquals(new LogPosition(1, INDEX), open(shard).position());
          assertEquals(0, open(shard).sessions());
          keys.stream()
              .map(Commands::text)
              .forEach(key ->
                  assertEquals(
                      SliceRanges.keyFilter(slices, false).test(key),
                      rows(shard).get(PLAIN, key) != null));
        });
  }

  @Test
  void revisionsAndFencingTokensContinueAboveTheLostOnes() {
    assertTrue(rows(0).read(HISTORY, HistoryView::head).getRevision() >= NOW_MILLIS * 1000);
  }

  @Test
  void onlyTheProvenAdditionAppliesAndItsSumGetsAnUnusedVersion() {
    var sum = Objects.requireNonNull(rows(0).get(PLAIN, Commands.text(counter)));

    assertEquals("7", sum.payload().toStringUtf8());
    assertTrue(((LogVersion) sum.version()).index() >= NOW_MILLIS * 1000);
    assertEquals(0, open(0).transactions().locks().count());
  }

  @Test
  void aDelayedStepOfAnEarlierMigrationIsRefused() {
    var freeze = MigrationStep.newBuilder().setMigration(2).setSlices(KEPT).setFreeze(true).build();
    assertNull(Ownership.apply(Objects.requireNonNull(open(0).ownership()), freeze));
  }

  private static ShardRecoveryPlan.Restart.Builder restartOf(int shard, SliceRange slices) {
    return ShardRecoveryPlan.Restart.newBuilder()
        .setShard(SliceRanges.assign(Shard.newBuilder().setId(shard).build(), slices))
        .setTerm(1)
        .setIndex(INDEX);
  }

  private ShardRows rows(int shard) {
    return new ShardRows(store, new ShardKeys(shard), open(shard));
  }

  private ShardApplier open(int shard) {
    var disk = new ShardKeys(shard);
    var applier =
        new ShardApplier(
            store, disk, new DigestMarks(store, disk, BackgroundScans.unlimited(Runnable::run)));
    var unused = applier.restore();
    return applier;
  }
}
