package io.capstan.server.strong.apply;

import static io.capstan.server.core.Commands.batchIn;
import static io.capstan.server.core.Commands.delete;
import static io.capstan.server.core.Commands.deleteRangeIn;
import static io.capstan.server.core.Commands.drop;
import static io.capstan.server.core.Commands.entry;
import static io.capstan.server.core.Commands.getAndSet;
import static io.capstan.server.core.Commands.in;
import static io.capstan.server.core.Commands.increment;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.putIfAbsent;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.strong.apply.Replica.KEYS;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.MemoryRowStore;
import io.capstan.server.storage.RowKey;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.RowStore.PageLimit;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Retention;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Idempotency keys in the state machine of one replica (idempotency.md R19). */
class IdempotencyTableTest {
  private static final long NOW = 1_000_000;
  private static final long RETENTION = 1000;
  private static final PageLimit ALL = new PageLimit(10_000, 1 << 20);
  private static final Command INCREMENT = in(KEYSPACE, increment("n", 1));

  private final MemoryRowStore store = new MemoryRowStore();
  private Replica replica = new Replica(store);

  @Test
  void aRetryOfAnyWriteGetsTheFirstOutcomeAndChangesNothing() {
    List<Command> writes =
        List.of(
            in(KEYSPACE, put("k", "v")),
            in(KEYSPACE, delete("k")),
            in(KEYSPACE, getAndSet("k", "v")),
            in(KEYSPACE, putIfAbsent("k", "the condition fails")),
            in(KEYSPACE, increment("k", 1)), // NOT_A_NUMBER
            batchIn(KEYSPACE, put("k", "v"), increment("n", 1)),
            deleteRangeIn(KEYSPACE, DeleteRange.newBuilder().setPrefix(text("k"))));
    for (Command write : writes) {
      Command keyed = keyed(write.toString(), write);
      replica.apply(in(KEYSPACE, put("k", "before")));
      WriteOutcome first = replica.one(keyed);
      replica.apply(in(KEYSPACE, put("k", "7")));
      replica = new Replica(store);

      assertEquals(first, replica.one(keyed), write::toString);
      assertEquals("7", replica.get("k"), write::toString);
    }
  }

  @Test
  void aCopiedRecordSurvivesADropOfTheFirstStepsKeyspace() {
    WriteOutcome first = replica.one(payment(70, KEYSPACE));
    replica.apply(Commands.drop(70));
    replica = new Replica(store);

    assertEquals(first, replica.one(payment(71, KEYSPACE)));
    assertEquals("1", replica.get("n"));
  }

  @Test
  void aRetryWithCopiesFindsTheRecordOfRelease3() {
    assertEquals(replica.one(payment(70)), replica.one(payment(70, KEYSPACE)));
    assertEquals("1", replica.get("n"));
  }

  /** Returns a keyed transaction that increments a row outside its first keyspace. */
  private static Command payment(int firstKeyspace, Integer... copies) {
    Command.Builder command =
        keyed("payment", INCREMENT).toBuilder().setKeyspaceIncarnation(firstKeyspace);
    command.getIdempotencyBuilder().addAllCopyKeyspaces(List.of(copies)).setCopyId(text("copy"));
    var transaction = command.getTransactionBuilder();
    transaction.getDecideBuilder().getPreparedBuilder().setApplied(true);
    transaction.addStepsBuilder().setKeyspaceIncarnation(KEYSPACE).setWrite(increment("n", 1));
    return command.build();
  }

  @Test
  void duplicatesAndReuseAreDetectedWithinOneEntry() {
    Command other = keyed("a", in(KEYSPACE, increment("n", 2)));
    List<WriteOutcome> outcomes =
        replica.apply(keyed("a", INCREMENT), other, keyed("a", INCREMENT));

    assertEquals(Failure.IDEMPOTENCY_KEY_REUSED.proto(), outcomes.get(1).getError());
    assertEquals(outcomes.get(0), outcomes.get(2));
    assertEquals("1", replica.get("n"));
    assertEquals(1, replica.digest().rows());
  }

  @Test
  void aRetriedTransactionAddsNoRevision() {
    HistoryReplica history = new HistoryReplica(Retention.getDefaultInstance());
    HistoryWrite.Builder write = HistoryWrite.newBuilder();
    write.getTransactionBuilder().addThenBuilder().getPutBuilder().setKey(text("k"));
    Command keyed = keyed("a", history.command(write));
    List<WriteOutcome> first = history.apply(keyed);

    assertEquals(first, history.apply(keyed));
    assertEquals(first.get(0).getHistory().getRevision(), history.head().getRevision());
  }

  @Test
  void keysLastForTheirRetentionAndAreThenDeletedInBoundedSteps() {
    Command[] writes =
        IntStream.range(0, 300).mapToObj(i -> keyed("k" + i, INCREMENT)).toArray(Command[]::new);
    List<WriteOutcome> first = replica.apply(entry(NOW, writes));
    assertEquals(first, replica.apply(entry(NOW + RETENTION - 1, writes)));
    replica = new Replica(store);
    assertFalse(replica.applier.expiryDue(NOW + RETENTION - 1));
    assertTrue(replica.applier.expiryDue(NOW + RETENTION));

    replica.apply(entry(NOW + RETENTION));
    assertEquals(2 * (300 - 256), records().size());
    replica.apply(entry(NOW + RETENTION));
    assertEquals(List.of(), records());
    assertFalse(replica.applier.expiryDue(2 * NOW));
    assertEquals(301, replica.one(writes[0]).getNumber());
  }

  @Test
  void aDropDeletesOnlyTheKeysOfItsKeyspace() {
    Command elsewhere = keyed("a", in(KEYSPACE + 1, increment("n", 5)));
    replica.apply(keyed("a", INCREMENT), elsewhere);
    List<WriteOutcome> outcomes =
        replica.apply(keyed("b", INCREMENT), drop(KEYSPACE), keyed("c", INCREMENT), elsewhere);

    assertEquals(Failure.KEYSPACE_GONE.proto(), outcomes.get(2).getError());
    assertEquals(5, outcomes.get(3).getNumber());
    assertEquals(List.of(), records());
  }

  @Test
  void snapshotsAndDigestsCoverTheKeys() {
    WriteOutcome first = replica.one(keyed("a", INCREMENT));
    assertEquals(first, new Replica(snapshot(store)).one(keyed("a", INCREMENT)));

    Replica unkeyed = new Replica(new MemoryRowStore());
    unkeyed.apply(INCREMENT);
    assertNotEquals(unkeyed.digest(), replica.digest());
  }

  @Test
  void aReplicaRestoredBeforeEveryEntryMatchesOneThatKeepsRunning() {
    Random random = new Random(1);
    RowStore restored = new MemoryRowStore();
    long now = NOW;
    for (int i = 0; i < 60; i++) {
      now += random.nextInt(-200, 700);
      ShardEntry.Builder entry = ShardEntry.newBuilder().setTimeMillis(now);
      for (int writes = random.nextBoolean() ? 3 : 400; writes > 0; writes--) {
        Command write = in(1 + random.nextInt(3), increment("n", 1));
        entry.addCommands(keyed("k" + random.nextInt(400), write));
      }
      restored = snapshot(restored);
      assertEquals(replica.apply(entry.build()), new Replica(restored).apply(entry.build()));
    }
    assertEquals(replica.digest(), new Replica(restored).digest());
  }

  private static Command keyed(String key, Command write) {
    Command.Builder keyed = write.toBuilder();
    keyed
        .getIdempotencyBuilder()
        .setId(text(key))
        .setFingerprint(write.toByteString())
        .setRetentionMillis(RETENTION);
    return keyed.build();
  }

  static RowStore snapshot(RowStore source) {
    RowStore.Batch contents = new RowStore.Batch();
    try (RowStore.View view = source.snapshot()) {
      for (RowKey prefix : ShardContents.prefixes(view, KEYS)) {
        view.entries(prefix, ALL).forEach(entry -> contents.put(entry.key(), entry.value()));
      }
    }
    RowStore copy = new MemoryRowStore();
    copy.write(contents);
    return copy;
  }

  private List<RowStore.Entry> records() {
    RowKey prefix = KEYS.idempotency(KEYSPACE);
    try (RowStore.View view = store.snapshot()) {
      return view.scan(prefix.toBytes(), prefix.toPrefixEndBytes(), ALL);
    }
  }
}
