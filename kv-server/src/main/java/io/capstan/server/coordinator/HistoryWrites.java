package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.log.v1.Write;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.v1.Comparison;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.Transaction;
import io.capstan.v1.TransactionResult;
import java.util.List;
import java.util.stream.Stream;

/** Translates writes in keyspaces with history between the public contract and the log. Pure. */
final class HistoryWrites {
  private HistoryWrites() {}

  /** Refuses what needs a history in a keyspace without one. */
  static void requireHistory(Keyspace keyspace, Operation operation) {
    boolean needed =
        operation.hasHistoryWrite() || operation.hasHistoryRead() || operation.hasReadChanges();
    if (needed && !keyspace.hasHistory()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' keeps no history, which watches, leases and transactions need; make one that does: kv keyspace create NAME --history 10m"
              .formatted(keyspace.getName()));
    }
  }

  /**
   * The command for a keyspace with history. It is of a kind of its own, so that a replica of an
   * earlier release stops, and does not write the row without its revision.
   */
  static Command withHistory(Command plain, Keyspace keyspace) {
    HistoryCommand.Builder command = plain.getHistory().toBuilder();
    switch (plain.getKindCase()) {
      case WRITE -> command.setWrite(plain.getWrite());
      case BATCH -> command.setBatch(plain.getBatch());
      case DELETE_RANGE -> command.setDeleteRange(plain.getDeleteRange());
      case HISTORY -> {}
      default -> throw new AssertionError(plain.getKindCase());
    }
    List<Write> writes =
        plain.hasWrite() ? List.of(plain.getWrite()) : plain.getBatch().getWritesList();
    if (writes.stream().anyMatch(write -> write.getTtlMillis() != 0)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "rows of keyspace '%s' have no time to live, because it keeps history; give the row a lease"
              .formatted(keyspace.getName()));
    }
    return plain.toBuilder().setHistory(command.setRetention(keyspace.getHistory())).build();
  }

  /**
   * The public form of what the log answered, without the rows that a transaction reads.
   *
   * @param write as it was sent, or empty for who asks what became of it
   */
  static HistoryResult result(HistoryWrite write, HistoryOutcome outcome) {
    HistoryResult.Builder result = HistoryResult.newBuilder().setRevision(outcome.getRevision());
    if (outcome.hasLease()) {
      result.getLeaseBuilder().setLease(outcome.getLease());
    } else if (outcome.getSucceededCount() > 0) {
      result.setTransaction(
          write.hasTransaction()
              ? TransactionResults.withoutRows(write.getTransaction(), outcome)
              : TransactionResult.newBuilder().setSucceeded(outcome.getSucceeded(0)).build());
    }
    return result.build();
  }

  /** The puts in all branches. */
  static Stream<Transaction.Put> puts(HistoryWrite write) {
    return steps(write.getTransaction())
        .filter(Transaction.Step::hasPut)
        .map(Transaction.Step::getPut);
  }

  /** The keys that a request names one by one, which have to lie in its shard. */
  static Stream<ByteString> keys(Operation operation) {
    Transaction transaction = operation.getHistoryWrite().getTransaction();
    Stream<KeyRange> ofSteps =
        steps(transaction)
            .flatMap(
                step ->
                    Stream.concat(
                        Stream.of(step.getRange().getKeys(), step.getDelete().getKeys()),
                        compared(step.getNested())));
    Stream<KeyRange> ofReads =
        Stream.of(
            operation.getHistoryRead().getRange().getKeys(), operation.getReadChanges().getKeys());
    return Stream.concat(
        puts(operation.getHistoryWrite()).map(Transaction.Put::getKey),
        Stream.concat(Stream.concat(compared(transaction), ofSteps), ofReads)
            .filter(KeyRanges::isOne)
            .map(KeyRange::getStart));
  }

  private static Stream<KeyRange> compared(Transaction transaction) {
    return transaction.getComparisonsList().stream().map(Comparison::getKeys);
  }

  private static Stream<Transaction.Step> steps(Transaction transaction) {
    return Stream.concat(
            transaction.getThenList().stream(), transaction.getOtherwiseList().stream())
        .flatMap(
            step ->
                step.hasNested()
                    ? Stream.concat(Stream.of(step), steps(step.getNested()))
                    : Stream.of(step));
  }
}
