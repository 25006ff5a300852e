package io.capstan.server.coordinator.strong;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.HistoryOutcome;
import io.capstan.log.v1.Write;
import io.capstan.protocol.Feature;
import io.capstan.protocol.FeedOptions;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.OperationTraits.Keyspaces;
import io.capstan.server.core.history.TransactionResults;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.TransactionResult;
import java.util.List;

/** Conversions between API requests and log commands for keyspaces with history. */
public final class HistoryWrites {
  private HistoryWrites() {}

  /**
   * Rejects an operation that requires history or a change feed if the keyspace has none, or limits
   * that the cluster lacks.
   */
  public static void requireHistory(ClusterState state, Keyspace keyspace, Operation operation) {
    if (operation.getHistoryWrite().getLarge()) {
      state.require(Feature.LARGE_HISTORY_WRITES);
    }
    if (operation.getReadChanges().hasFeed()) {
      FeedPoll.check(keyspace, operation.getReadChanges().getFeed());
      return;
    }
    boolean needed = OperationTraits.of(operation).keyspaces() == Keyspaces.WITH_HISTORY;
    if (needed && !keyspace.hasHistory()) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' keeps no history, which leases, queues, revision-based transactions and watches without a change feed need; use a separate keyspace for them, because history rules out client.transact, TTLs and splits: kv keyspace create NAME --history 10m%s"
              .formatted(
                  keyspace.getName(), operation.hasHistoryWrite() ? "" : feedAdvice(keyspace)));
    }
  }

  private static String feedAdvice(Keyspace keyspace) {
    if (keyspace.getMode() != Mode.MODE_STRONG) {
      return "";
    }
    return FeedOptions.isOn(keyspace)
        ? "; or watch its change feed, which has no revisions and needs a client of release 4 or later"
        : "; for watches alone, turn on its change feed: kv keyspace alter %s --feed 24h"
            .formatted(keyspace.getName());
  }

  /**
   * Wraps a command for a keyspace with history. The distinct command kind makes a replica of an
   * earlier release stop instead of writing the row without a revision.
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
    if (!writes.isEmpty() && writes.stream().anyMatch(write -> write.getTtlMillis() != 0)) {
      throw CapstanException.of(
          Failure.OPERATION_UNSUPPORTED,
          "keyspace '%s' keeps history and does not support a time to live; attach a lease to the row instead"
              .formatted(keyspace.getName()));
    }
    return plain.toBuilder().setHistory(command.setRetention(keyspace.getHistory())).build();
  }

  /**
   * Converts a log outcome to its API form, without the rows that a transaction reads.
   *
   * @param write the original request, or an empty one for an outcome lookup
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
}
