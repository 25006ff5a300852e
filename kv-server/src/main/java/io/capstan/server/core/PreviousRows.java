package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Quota.Admission;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.Steps;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The reads of the rows whose values feeds record as previous values, within the budget of one
 * entry (protocols/feed.md R28). The entry's own size does not bound them, because they come from
 * the store. The limits decide outcomes, so changing one needs a new log format. Confined to the
 * apply thread.
 */
final class PreviousRows {
  /** The size after which an entry admits no more writes, and separately no more expiries. */
  private static final long ENTRY_BYTES_MAX = 16 << 20;

  private static final WriteOutcome BUSY =
      Outcomes.refused(
          Failure.OVERLOADED,
          "too many large previous values are being recorded at once; try again");

  private static final WriteOutcome TOO_LARGE =
      Outcomes.refused(
          Failure.LIMIT_EXCEEDED,
          "the change feed records previous values, and those of this request exceed the limit PREVIOUS_BYTES_MAX = "
              + Limits.PREVIOUS_BYTES_MAX
              + " in one shard; change fewer large rows at once");

  private static final Quota QUOTA = new Quota(Limits.PREVIOUS_BYTES_MAX, BUSY, TOO_LARGE);

  private final IntPredicate isRecorded;

  /** The rows that {@link #admitsExpiry} has read. */
  private final Map<Claim.Key, Row> expiring = new HashMap<>();

  private long writtenBytes;
  private long expiredBytes;

  PreviousRows(IntPredicate isRecorded) {
    this.isRecorded = isRecorded;
  }

  void beginEntry() {
    writtenBytes = 0;
    expiredBytes = 0;
    expiring.clear(); // An index may have postponed an admitted expiry.
  }

  boolean areRecorded(int keyspace) {
    return isRecorded.test(keyspace);
  }

  /** Counts a row that a write has replaced or removed, and returns it. */
  @Nullable Row charge(@Nullable Row row) {
    writtenBytes += size(row);
    return row;
  }

  /** Returns the refusal of a write, a batch or a range deletion, or null if it may proceed. */
  @Nullable WriteOutcome refusal(Command command, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (!areRecorded(keyspace)) {
      return null;
    }
    List<Claim.Key> keys =
        command.getBatch().getWritesList().stream()
            .filter(PreviousRows::writes)
            .map(write -> new Claim.Key(keyspace, write.getKey()))
            .distinct()
            .toList();
    return measure(keys, rows).refusal();
  }

  private static boolean writes(Write write) {
    return !write.hasCheck() && !write.hasGet();
  }

  /** Decides about a transaction's steps in this shard. Their locks keep the rows' sizes. */
  Admission admit(List<TransactionStep> steps, Collection<Intent> intents, MutableRows rows) {
    if (steps.stream().noneMatch(this::isRecorded)) {
      return Admission.FREE;
    }
    Admission own =
        measure(steps.stream().filter(this::isRecorded).map(Claim.Key::of).toList(), rows);
    return QUOTA.admitTransaction(own, intents.stream().mapToLong(Intent::getPreviousBytes).sum());
  }

  private boolean isRecorded(TransactionStep step) {
    return areRecorded(step.getKeyspaceIncarnation()) && Steps.writes(step);
  }

  /** Reads rows that must change together. The reads count even if the command is refused. */
  private Admission measure(List<Claim.Key> keys, MutableRows rows) {
    if (writtenBytes >= ENTRY_BYTES_MAX) {
      return new Admission(BUSY, 0);
    }
    return QUOTA.measure(keys, key -> size(charge(rows.get(key.keyspace(), key.key()))));
  }

  /**
   * Returns false if an expiry must wait for a later entry. Otherwise call {@link #takeExpired}.
   */
  boolean admitsExpiry(int keyspace, ByteString key, MutableRows rows) {
    if (!areRecorded(keyspace)) {
      return true;
    }
    if (expiredBytes >= ENTRY_BYTES_MAX) {
      return false;
    }
    Row row = rows.get(keyspace, key);
    if (row != null) {
      expiredBytes += size(row);
      expiring.put(new Claim.Key(keyspace, key), row);
    }
    return true;
  }

  /** Returns the row of an admitted expiry, or null if its feed has no previous values. */
  @Nullable Row takeExpired(int keyspace, ByteString key) {
    return expiring.isEmpty() ? null : expiring.remove(new Claim.Key(keyspace, key));
  }

  private static int size(@Nullable Row row) {
    return row == null ? 0 : row.payload().size();
  }
}
