package io.capstan.faults;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.server.core.transaction.RangeDigest;
import io.capstan.server.strong.apply.RowReader;
import io.capstan.server.strong.request.CommandResult;
import io.capstan.server.strong.request.ForwardingShardLog;
import io.capstan.server.strong.request.ShardLog;
import io.capstan.server.strong.shard.ShardReplica;
import io.capstan.v1.KeyRange;
import java.util.concurrent.CompletionStage;

/**
 * The fault {@code no-range-locks}, with which a leader validates a transaction's ranges, but logs
 * them as empty, so that they lock nothing.
 *
 * <p>Violates serializability: a row can enter a range between its validation and the commit.
 */
public final class NoRangeLocks implements BrokenMode {
  private static final ByteString BOUND = ByteString.copyFrom(new byte[1]);
  private static final KeyRange EMPTY = KeyRange.newBuilder().setStart(BOUND).setEnd(BOUND).build();

  @Override
  public String name() {
    return "no-range-locks";
  }

  @Override
  public ShardReplica strongReplica(ShardReplica own) {
    return new ShardReplica(own.shard(), new Log(own.log(), own.rows()), own.rows());
  }

  private static final class Log extends ForwardingShardLog {
    private final RowReader rows;

    Log(ShardLog own, RowReader rows) {
      super(own);
      this.rows = rows;
    }

    @Override
    public CompletionStage<CommandResult> write(Command command, long deadlineNanos) {
      Command.Builder unlocked = command.toBuilder();
      if (command.hasTransaction()) {
        for (TransactionStep.Builder step :
            unlocked.getTransactionBuilder().getStepsBuilderList()) {
          if (step.hasRange() && holds(step.getKeyspaceIncarnation(), step.getRange())) {
            step.getRangeBuilder().setKeys(EMPTY).setRows(0).setDigest(new RangeDigest().finish());
          }
        }
      }
      return super.write(unlocked.build(), deadlineNanos);
    }

    private boolean holds(int keyspace, TransactionStep.Range expected) {
      KeyRange keys = expected.getKeys();
      var range =
          new RowReader.ScanRange(keyspace, ByteString.EMPTY, keys.getStart(), keys.getEnd());
      var limit = new RowReader.ScanLimit(expected.getRows() + 1, Integer.MAX_VALUE, true);
      RangeDigest found = new RangeDigest();
      for (RowReader.KeyedRow row : rows.scan(range, limit).rows().rows()) {
        found.add(row.key(), ByteString.copyFrom(row.row().version().toBytes()));
      }
      return found.finish().equals(expected.getDigest());
    }
  }
}
