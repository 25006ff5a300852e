package io.capstan.client;

import io.capstan.v1.HistoryResult;
import java.util.Optional;

/** What one write did: alone, in a batch, or when it was retried by its id. */
public sealed interface WriteResult {
  /**
   * A value was written.
   *
   * @param version of the row as written
   * @param superseded EVENTUAL keyspaces: a later write was there already and holds, so that this
   *     value is not kept; false: no replica that answered knew of one
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Put(byte[] version, boolean superseded) implements WriteResult {}

  /**
   * A row is gone.
   *
   * @param existed whether there was one
   * @param version of the deletion; empty: the node did not tell
   * @param superseded EVENTUAL keyspaces: a later write was there already and holds, so that
   *     nothing was deleted; false: no replica that answered knew of one
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Delete(boolean existed, byte[] version, boolean superseded) implements WriteResult {}

  record CompareAndSet(CasOutcome outcome) implements WriteResult {}

  /**
   * A number was added to.
   *
   * @param value the number after the addition
   * @param version of the row as written
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Increment(long value, byte[] version) implements WriteResult {}

  /**
   * A row got another life.
   *
   * @param existed whether there was one
   * @param version of the row as it is now; empty: there is none
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Touch(boolean existed, byte[] version) implements WriteResult {}

  /**
   * A value was written, or a row deleted.
   *
   * @param oldValue what was there; empty: there was no row
   * @param version of the write
   */
  @SuppressWarnings("ArrayRecordComponent")
  record GetAndSet(Optional<byte[]> oldValue, byte[] version) implements WriteResult {}

  /**
   * Rows of a range in one shard are gone.
   *
   * @param deleted how many there were
   * @param next where the rest of the range begins; empty: nothing is left of it
   */
  @SuppressWarnings("ArrayRecordComponent")
  record DeleteRange(long deleted, byte[] next) implements WriteResult {}

  record Batch(BatchOutcome outcome) implements WriteResult {}

  /** A transaction, a compaction, or a change of a lease. */
  record History(HistoryResult result) implements WriteResult {}
}
