package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.RangeDigest;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The validation of transactions' ranges, which every replica scans again on its apply thread. The
 * limits decide outcomes, so changing one needs a new log format. Confined to the apply thread.
 */
final class RangeScans {
  // The budget of one entry, which includes expired rows and those of other slices.
  private static final int ENTRY_ROWS_MAX = 100_000;
  private static final long ENTRY_BYTES_MAX = 64L << 20;

  /** The cost of starting a scan, in rows. */
  private static final int SEEK_ROWS = 16;

  private static final WriteOutcome CHANGED = WriteOutcome.getDefaultInstance();
  private static final WriteOutcome BUSY =
      Outcomes.refused(
          Failure.OVERLOADED,
          "the shard has too many rows to examine for the ranges of transactions; try again, or read smaller ranges");

  /** Its part marks the error as one that the rows caused; see {@code Steps.failedOnRows}. */
  private static final WriteOutcome TOO_LARGE =
      Outcomes.refused(
              Failure.LIMIT_EXCEEDED,
              "the keys and values in the transaction's ranges exceed the limit TRANSACTION_RANGE_BYTES_MAX = "
                  + Limits.TRANSACTION_RANGE_BYTES_MAX
                  + " in one shard; read smaller ranges")
          .toBuilder()
          .addParts(CHANGED)
          .build();

  private long entryRows;
  private long entryBytes;
  private long commandBytes;

  void beginEntry() {
    entryRows = 0;
    entryBytes = 0;
  }

  /**
   * Completes the successful evaluation of a command's keys with that of its ranges. Their rows
   * with a TTL get their own locks, like checked keys.
   */
  Evaluation validate(
      List<TransactionStep> steps, Evaluation keys, MutableRows rows, Evaluation.Context at) {
    commandBytes = 0;
    Map<Claim.Key, Intent.Lock> locks = new LinkedHashMap<>();
    keys.locks().forEach(lock -> locks.put(Claim.Key.of(lock), lock));
    for (TransactionStep step : steps) {
      WriteOutcome outcome = step.hasRange() ? new Scan(step, at, locks).run(rows) : Outcomes.DONE;
      if (!outcome.getApplied()) {
        return Evaluation.failed(step, outcome);
      }
    }
    return new Evaluation(keys.outcome(), List.copyOf(locks.values()));
  }

  private final class Scan implements MutableRows.Visitor {
    private final int keyspace;
    private final TransactionStep.Range expected;
    private final Predicate<ByteString> inSlices;
    private final Evaluation.Context at;
    private final Map<Claim.Key, Intent.Lock> locks;
    private final RangeDigest found = new RangeDigest();

    Scan(TransactionStep step, Evaluation.Context at, Map<Claim.Key, Intent.Lock> locks) {
      this.keyspace = step.getKeyspaceIncarnation();
      this.expected = step.getRange();
      this.inSlices = SliceRanges.keyFilter(expected.getSlices(), expected.getHashTags());
      this.at = at;
      this.locks = locks;
    }

    WriteOutcome run(MutableRows rows) {
      entryRows += SEEK_ROWS;
      if (failure() == null) {
        rows.scan(keyspace, expected.getKeys(), this);
      }
      WriteOutcome failure = failure();
      if (failure != null) {
        return failure;
      }
      return found.finish().equals(expected.getDigest()) ? Outcomes.DONE : CHANGED;
    }

    @Override
    public boolean visit(ByteString key, @Nullable Row row, int storedBytes) {
      entryRows++;
      entryBytes += key.size() + storedBytes;
      if (row != null && row.isLiveAt(at.time().millis()) && inSlices.test(key)) {
        commandBytes += key.size() + row.payload().size();
        found.add(key, ByteString.copyFrom(row.version().toBytes()));
        if (row.expiryMillis() != 0) {
          lockExpiring(new Claim.Key(keyspace, key), row.expiryMillis());
        }
      }
      return failure() == null;
    }

    private void lockExpiring(Claim.Key key, long expiryMillis) {
      Intent.Lock.Builder lock =
          locks.getOrDefault(key, Intent.Lock.getDefaultInstance()).toBuilder();
      lock.setKeyspaceIncarnation(keyspace).setKey(key.key());
      lock.setExclusive(lock.getExclusive() || !at.format4());
      locks.put(key, lock.setReadExpiryMillis(expiryMillis).build());
    }

    private @Nullable WriteOutcome failure() {
      if (found.rows() > expected.getRows()) {
        return CHANGED;
      }
      if (commandBytes > Limits.TRANSACTION_RANGE_BYTES_MAX) {
        return TOO_LARGE;
      }
      return entryRows > ENTRY_ROWS_MAX || entryBytes > ENTRY_BYTES_MAX ? BUSY : null;
    }
  }
}
