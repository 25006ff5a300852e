package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.CompareAndSet;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.SnapshotCommand;
import io.capstan.log.v1.SnapshotReply;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.apply.ReadView;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.apply.ShardRows;
import io.capstan.v1.IndexDefinition;
import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Reads of a row in a read view while an intent locks it. */
class ViewRowsTest {
  private static final ByteString KEY = Commands.text("lease");
  private static final IndexDefinition BY_VALUE =
      IndexDefinition.newBuilder().setName("value").setId(1).addFields("").build();

  private final RowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);
  private final ShardRows rows = new ShardRows(store, Replica.KEYS, replica.applier);

  @Test
  void aRowIsNotSeenToExpireWhileAnUndecidedAttemptHasValidatedIt() {
    applyAt(0, Command.newBuilder().setWrite(write().setPut(KEY).setTtlMillis(100)));
    var attempt = TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(1));
    var check =
        TransactionStep.newBuilder()
            .setKeyspaceIncarnation(Replica.KEYSPACE)
            .setWrite(write().setCheck(CompareAndSet.newBuilder().setPresent(true)));
    applyAt(
        99, Command.newBuilder().setTransaction(attempt.clone().setPrepare(true).addSteps(check)));
    assertTrue(read().getRows(0).getFound());

    replica.apply(Commands.entry(100));
    assertTrue(read().getChanged());

    applyAt(101, Command.newBuilder().setTransaction(attempt.setResolve(0)));
    assertFalse(read().getRows(0).getFound());
  }

  @Test
  void aQueryFindsOnlyTheLastSumOfCombinedIncrements() {
    var configure = Command.newBuilder();
    configure.getConfigureIndexesBuilder().getSettingsBuilder().setVersion(1).addIndexes(BY_VALUE);
    applyAt(0, configure);
    applyAt(0, Command.newBuilder().setWrite(write().setPut(Commands.text("100"))));
    var prepare = TransactionCommand.newBuilder().setPrepare(true);
    prepare.getAttemptBuilder().setNonce(1);
    for (long delta : List.of(1L, 10L, -4L)) {
      prepare.addSteps(
          TransactionStep.newBuilder()
              .setKeyspaceIncarnation(Replica.KEYSPACE)
              .setMember(prepare.getStepsCount())
              .setWrite(write().setIncrement(delta)));
    }
    applyAt(0, Command.newBuilder().setTransaction(prepare));
    Intent intent = replica.applier.transactions().locks().intents().get(0);
    var commit =
        CommitRecord.newBuilder()
            .setAttempt(intent.getAttempt())
            .setVersion(Commands.version(9, 0))
            .addIntents(CommitRecord.Prepared.newBuilder().setIndex(intent.getIndex()))
            .build();

    assertEquals(List.of("107"), query("107", commit));
    for (String earlier : List.of("100", "101", "111")) {
      assertEquals(List.of(), query(earlier, commit));
    }
  }

  private List<String> query(String number, CommitRecord commit) {
    var range =
        SnapshotCommand.Range.newBuilder()
            .setKeyspaceIncarnation(Replica.KEYSPACE)
            .setSlices(SliceRanges.ALL)
            .setIndex(BY_VALUE)
            .setRowsMax(10)
            .setBytesMax(1000);
    range.getQueryBuilder().addEqualBuilder().setNumber(number);
    var decisions = SnapshotCommand.Decisions.newBuilder().addCommits(commit).build();
    try (ReadView readView = rows.openView(ReadView.Mode.PIVOT).toCompletableFuture().join()) {
      SnapshotReply reply =
          new ViewRows(Shard.getDefaultInstance(), SliceRanges.ALL, readView, decisions)
              .scan(range.build());
      assertTrue(ViewRows.isValid(reply));
      return reply.getPage().getRowsList().stream()
          .map(row -> row.getValue().toStringUtf8())
          .toList();
    }
  }

  private static Write.Builder write() {
    return Write.newBuilder().setKey(KEY);
  }

  private void applyAt(long millis, Command.Builder command) {
    replica.apply(
        Commands.entry(millis, command.setKeyspaceIncarnation(Replica.KEYSPACE).build()).toBuilder()
            .setRepeatsExpiry(true)
            .build());
  }

  private SnapshotReply read() {
    var key = SnapshotCommand.Key.newBuilder().setKeyspaceIncarnation(Replica.KEYSPACE).setKey(KEY);
    try (ReadView readView = rows.openView(ReadView.Mode.PIVOT).toCompletableFuture().join()) {
      return new ViewRows(
              Shard.getDefaultInstance(),
              SliceRanges.ALL,
              readView,
              SnapshotCommand.Decisions.getDefaultInstance())
          .get(List.of(key.build()));
    }
  }
}
