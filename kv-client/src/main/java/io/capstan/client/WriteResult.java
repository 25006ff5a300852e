package io.capstan.client;

import io.capstan.v1.HistoryResult;
import java.util.Optional;

/** The result of one write, whether sent alone, in a batch, or as a retry. */
public sealed interface WriteResult {
  /**
   * The result of a put.
   *
   * @param version the version written
   * @param superseded in an EVENTUAL keyspace, true if a later write already existed, so this value
   *     was discarded; false if no responding replica had one
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Put(byte[] version, boolean superseded) implements WriteResult {}

  /**
   * The result of a delete.
   *
   * @param existed whether the row existed
   * @param version the version of the delete, or empty if the node did not report it
   * @param superseded in an EVENTUAL keyspace, true if a later write already existed, so nothing
   *     was deleted; false if no responding replica had one
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Delete(boolean existed, byte[] version, boolean superseded) implements WriteResult {}

  record CompareAndSet(CasOutcome outcome) implements WriteResult {}

  /**
   * The result of an increment.
   *
   * @param value the new value
   * @param version the version written
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Increment(long value, byte[] version) implements WriteResult {}

  /**
   * The result of resetting a row's TTL.
   *
   * @param existed whether the row existed
   * @param version the row's current version, or empty if the row does not exist
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Touch(boolean existed, byte[] version) implements WriteResult {}

  /**
   * The result of a get-and-set or get-and-delete.
   *
   * @param oldValue the previous value, or empty if the row did not exist
   * @param version the version written
   */
  @SuppressWarnings("ArrayRecordComponent")
  record GetAndSet(Optional<byte[]> oldValue, byte[] version) implements WriteResult {}

  /**
   * The result of one step of a range deletion in one shard.
   *
   * @param deleted the number of rows deleted
   * @param next the start of the remaining range, or empty if nothing remains
   */
  @SuppressWarnings("ArrayRecordComponent")
  record DeleteRange(long deleted, byte[] next) implements WriteResult {}

  record Batch(BatchOutcome outcome) implements WriteResult {}

  /**
   * The result of a transaction's commit.
   *
   * @param applied false if a row had changed since it was read, so nothing was written
   */
  record Commit(boolean applied) implements WriteResult {}

  /** The result of a transaction, compaction or lease operation in a keyspace with history. */
  record History(HistoryResult result) implements WriteResult {}
}
