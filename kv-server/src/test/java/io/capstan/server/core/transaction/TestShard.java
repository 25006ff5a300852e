package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.text;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.strong.apply.Replica;
import io.capstan.server.strong.apply.RowReader.ScanLimit;
import io.capstan.server.strong.apply.RowReader.ScanRange;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/** A real shard that a test drives one entry at a time. */
final class TestShard {
  final MemoryRowStore store = new MemoryRowStore();
  Replica replica = new Replica(store);
  long clockMillis = 1000;
  boolean upgraded = true;
  boolean sharesExpiringChecks = true;
  private long nonces;

  void restart() {
    replica = new Replica(store);
  }

  List<WriteOutcome> entry(List<Command> commands) {
    return replica.apply(
        ShardEntry.newBuilder()
            .setTimeMillis(clockMillis)
            .setRepeatsExpiry(upgraded)
            .setSharesExpiringChecks(upgraded && sharesExpiringChecks)
            .addAllCommands(commands)
            .build());
  }

  /** Applies one entry, and returns the outcome of its last command. */
  WriteOutcome apply(Command... commands) {
    return entry(List.of(commands)).get(commands.length - 1);
  }

  WriteOutcome write(Write write) {
    return apply(Commands.in(KEYSPACE, write));
  }

  Command preparing(TransactionStep... steps) {
    var command = Command.newBuilder();
    command
        .getTransactionBuilder()
        .setPrepare(true)
        .addAllSteps(List.of(steps))
        .getAttemptBuilder()
        .setNonce(++nonces);
    return command.build();
  }

  WriteOutcome prepare(TransactionStep... steps) {
    return apply(preparing(steps));
  }

  /** Resolves the intent of a vote. */
  void resolve(WriteOutcome vote, boolean commit) {
    var command = Command.newBuilder();
    command
        .getTransactionBuilder()
        .setAttempt(intent(vote).getAttempt())
        .setResolve(commit ? vote.getNumber() : 0)
        .setVersion(vote.getVersion());
    apply(command.build());
  }

  Intent intent(WriteOutcome vote) {
    return intents().stream()
        .filter(intent -> intent.getIndex() == vote.getNumber())
        .findAny()
        .orElseThrow();
  }

  List<Intent> intents() {
    return replica.applier.transactions().locks().intents();
  }

  Row row(String key) {
    return Objects.requireNonNull(replica.rows.get(KEYSPACE, text(key)));
  }

  SortedMap<String, Row> rows(String prefix) {
    SortedMap<String, Row> rows = new TreeMap<>();
    var range = new ScanRange(KEYSPACE, text(prefix), ByteString.EMPTY, ByteString.EMPTY);
    replica
        .rows
        .scan(range, new ScanLimit(10_000, 1 << 30, false))
        .rows()
        .rows()
        .forEach(row -> rows.put(row.key().toStringUtf8(), row.row()));
    return rows;
  }

  /** Returns the condition that the rows with a prefix stay as they are now. */
  TransactionStep unchanged(String prefix) {
    return Plans.range(KeyRanges.prefix(text(prefix)), rows(prefix));
  }

  /** Names an outcome: applied, failed (a condition), escalate, conflict, or its error. */
  static String kind(WriteOutcome outcome) {
    if (outcome.getConflict()) {
      return outcome.getEscalate() ? "escalate" : "conflict";
    }
    if (outcome.getErrorValue() != 0) {
      return Failure.of(outcome.getError()).name();
    }
    return outcome.getApplied() ? "applied" : "failed";
  }
}
