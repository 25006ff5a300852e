package io.capstan.server.coordinator.snapshot;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CompareAndSet;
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
import io.capstan.v1.Shard;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The validation of a row in a read view that expires at 100 ms. */
class ViewRowsTest {
  private static final ByteString KEY = Commands.text("lease");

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
