package io.capstan.server.strong.apply;

import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Effect;
import io.capstan.server.core.Row;
import io.capstan.server.core.transaction.Steps;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.IndexDefinition;
import io.capstan.version.LogVersion;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The limits on the index work of single commands. */
class IndexWorkTest {
  /** A value that causes about 500 KB of work under eight indexes. */
  private static final String WIDE = "{\"n\":" + IntStream.range(0, 360).boxed().toList() + "}";

  private static final Command CONFIGURE =
      StoredIndexes.configure(
          KEYSPACE,
          1,
          IntStream.rangeClosed(1, 8)
              .mapToObj(id -> StoredIndexes.index(id, "/n"))
              .toArray(IndexDefinition[]::new));

  private final RowStore store = new MemoryRowStore();
  private final Replica replica = new Replica(store);

  @Test
  void aBatchOrTransactionWithTooManyEntriesIsRefusedWhole() {
    replica.apply(CONFIGURE);
    List<Write> writes = puts(0, 40, WIDE);
    for (Command command : List.of(batch(writes), decide(writes), prepare(1, writes))) {
      assertEquals(Failure.LIMIT_EXCEEDED.proto(), replica.one(command).getError());
    }
    assertNull(replica.get("{t}0"));
    assertTrue(replica.one(batch(puts(0, 512, "{\"n\":[1,2]}"))).getApplied());
    new StoredIndexes(store, KEYS, KEYSPACE).assertExact();
  }

  @Test
  void removedEntriesCountAndAHeavyPackIsAppliedSingly() {
    replica.apply(CONFIGURE);
    replica.apply(batch(puts(0, 20, WIDE)));
    replica.apply(batch(puts(20, 40, WIDE)));
    List<Write> deletes = IntStream.range(0, 40).mapToObj(i -> Commands.delete("{t}" + i)).toList();
    for (Command command : List.of(batch(deletes), decide(deletes), prepare(1, deletes))) {
      assertEquals(Failure.LIMIT_EXCEEDED.proto(), replica.one(command).getError());
    }

    WriteOutcome pack =
        replica.one(
            Commands.pack(
                puts(0, 40, "1").stream().map(put -> Commands.in(KEYSPACE, put)).toList()));

    assertEquals(40, pack.getPartsCount());
    assertTrue(pack.getParts(0).getApplied());
    assertEquals(Failure.OVERLOADED.proto(), pack.getParts(39).getError());
  }

  @Test
  void intentsTogetherHoldNoMoreWorkThanOneEntryMayCommit() {
    replica.apply(CONFIGURE);
    assertTrue(replica.one(prepare(1, puts(0, 25, WIDE))).getApplied());
    assertTrue(replica.one(prepare(2, puts(25, 50, WIDE))).getApplied());
    Command third = prepare(3, puts(50, 75, WIDE));
    assertEquals(Failure.OVERLOADED.proto(), replica.one(third).getError());
    replica.apply(abort(1));
    assertTrue(replica.one(third).getApplied());
  }

  @Test
  void newIndexesWaitForHeavyIntents() {
    assertTrue(replica.one(prepare(1, puts(0, 80, WIDE))).getApplied());
    assertEquals(8, replica.one(CONFIGURE).getNumber());
    assertNull(replica.applier.indexes().get(KEYSPACE));
    replica.apply(abort(1), prepare(2, puts(0, 5, WIDE)));
    assertEquals(0, replica.one(CONFIGURE).getNumber());
  }

  @Test
  void touchesPayForParsingButAFewLargeRowsFitInAnEntry() {
    replica.apply(CONFIGURE);
    assertTrue(replica.one(batch(puts(0, 4, "x".repeat(1 << 20)))).getApplied());
    Write touch = Write.newBuilder().setKey(Commands.text("{t}0")).setTouch(true).build();

    List<WriteOutcome> outcomes =
        replica.apply(
            Collections.nCopies(20, Commands.in(KEYSPACE, touch)).toArray(Command[]::new));

    assertTrue(outcomes.get(10).getApplied());
    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(19).getError());
  }

  @Test
  void theEntriesForAWindowEndWithTheRowThatExceedsItsLimit() {
    replica.apply(CONFIGURE);
    ShardIndexes indexes = new ShardIndexes(KEYS);
    indexes.restore(new LiveView(store));
    var rows = new PendingRows(store, KEYS, ExpiryIndex.empty(KEYS), indexes, true);
    for (Write put : puts(0, 3, WIDE)) {
      Row row = new Row(0, 0, new LogVersion(9, 0), put.getPut());
      rows.change(KEYSPACE, put.getKey(), new Effect.Store(row));
    }
    assertEquals(2 * 8 * 360, rows.indexes().changedEntries(8 * 360).size());
  }

  private static List<Write> puts(int from, int to, String value) {
    return IntStream.range(from, to).mapToObj(i -> Commands.put("{t}" + i, value)).toList();
  }

  private static Command batch(List<Write> writes) {
    Command.Builder command = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    command.getBatchBuilder().addAllWrites(writes);
    return command.build();
  }

  private static Command decide(List<Write> writes) {
    Command.Builder command = transaction(0, writes);
    command
        .getTransactionBuilder()
        .clearAttempt()
        .getDecideBuilder()
        .setPrepared(
            Steps.NONE_YET.toBuilder()
                .addAllParts(Collections.nCopies(writes.size(), Steps.NONE_YET)));
    return command.build();
  }

  private static Command prepare(int attempt, List<Write> writes) {
    Command.Builder command = transaction(attempt, writes);
    command.getTransactionBuilder().setPrepare(true);
    return command.build();
  }

  private static Command abort(int attempt) {
    Command.Builder command = transaction(attempt, List.of());
    command.getTransactionBuilder().setResolve(0);
    return command.build();
  }

  private static Command.Builder transaction(int attempt, List<Write> writes) {
    Command.Builder command = Command.newBuilder().setKeyspaceIncarnation(KEYSPACE);
    command.getTransactionBuilder().getAttemptBuilder().setNonce(attempt);
    for (Write write : writes) {
      command
          .getTransactionBuilder()
          .addStepsBuilder()
          .setKeyspaceIncarnation(KEYSPACE)
          .setWrite(write);
    }
    return command;
  }
}
