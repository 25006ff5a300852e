package io.capstan.server.strong.apply;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryCommand;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Commands;
import io.capstan.server.storage.RowStore;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.Lease;
import io.capstan.v1.Retention;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Size limits and compaction in a keyspace with history. */
class HistoryLimitsTest {
  private static final long LEASE = 7;

  /** A key prefix so long that one row counts as 32 toward an entry's limit. */
  private static final String LONG = "k".repeat(4_000);

  private final HistoryReplica history =
      new HistoryReplica(Retention.newBuilder().setMillis(60_000).build());

  @Test
  void anEntryRefusesTouchesBeyondItsBudgetAndTheirRetriesApply() {
    ShardEntry entry = twentyTouchesOfALargeRow().setSharesExpiringChecks(true).build();
    long revision = history.head().getRevision();

    assertEquals(4, overloaded(history.replica.apply(entry)));
    assertEquals(revision + 16, history.head().getRevision());
    assertTrue(history.replica.apply(entry).stream().allMatch(WriteOutcome::getApplied));
    assertEquals(revision + 20, history.head().getRevision());
  }

  @Test
  void anEntryThatRelease4CanApplyHasNoBudgetForTouches() {
    ShardEntry entry = twentyTouchesOfALargeRow().setRepeatsExpiry(true).build();
    assertEquals(0, overloaded(history.replica.apply(entry)));
  }

  private ShardEntry.Builder twentyTouchesOfALargeRow() {
    var put = Commands.put("a", "x".repeat(Limits.VALUE_BYTES_MAX));
    history.apply(history.command(HistoryCommand.newBuilder().setWrite(put)));
    Command touch = history.command(HistoryCommand.newBuilder().setWrite(Commands.touch("a", 0)));
    long session = history.replica.openSession();
    Command[] touches =
        IntStream.rangeClosed(1, 20)
            .mapToObj(sequence -> Commands.by(session, sequence, 1, touch))
            .toArray(Command[]::new);
    return Commands.entry(history.nowMillis, touches).toBuilder();
  }

  private static long overloaded(List<WriteOutcome> outcomes) {
    return outcomes.stream().filter(each -> each.getError() == Failure.OVERLOADED.proto()).count();
  }

  @Test
  void oldRevisionsAreRefusedAndLeaveNothingInTheStore() {
    put("k", 1, 0);
    put("k", 1, 0);
    int ofTwo = records();
    for (int i = 0; i < 1_500; i++) {
      put("k", 1, 0);
    }
    history.nowMillis += 59_999;
    history.apply();
    assertEquals(0, history.head().getCompacted());

    history.nowMillis += 1_000;
    while (history.replica.applier.expiryDue(history.nowMillis)) {
      history.apply();
    }

    assertEquals(1_503, history.head().getCompacted());
    assertEquals(ofTwo - 2, records()); // the last change, without the one before it
    CapstanException refusal =
        assertThrows(CapstanException.class, () -> history.changes(KeyRanges.ALL, 1_502));
    assertEquals(Failure.REVISION_COMPACTED, refusal.failure());
    assertEquals(1, history.changes(KeyRanges.ALL, 1_503).size());
  }

  @Test
  @Tag("slow")
  void aLeaseOverTheEntryLimitIsRevokedInSteps() {
    history.write(
        HistoryWrite.newBuilder().setGrant(Lease.newBuilder().setId(LEASE).setTtlMillis(5_000)));
    put("k", 12_000, LEASE);

    history.write(HistoryWrite.newBuilder().setRevoke(LEASE));

    assertEquals(2_000, history.rows(KeyRanges.ALL, 3, 0).size());
    assertTrue(history.replica.applier.expiryDue(history.nowMillis));
    assertEquals(
        Failure.LEASE_UNKNOWN.proto(),
        history.write(HistoryWrite.newBuilder().setKeepAlive(LEASE)).getError());
    assertEquals(List.of(), history.rows(KeyRanges.ALL, 4, 0));
  }

  @Test
  void aTransactionOfTooManyRowsIsRefusedWhole() {
    put("k", 10_001, 0);

    assertEquals(Failure.LIMIT_EXCEEDED.proto(), history.write(delete("k")).getError());
    assertEquals(2, history.head().getRevision());
  }

  @Test
  @Tag("slow")
  void aWriteThatOverflowsItsEntrySucceedsOnRetry() {
    List.of("a", "b", "c").forEach(prefix -> put(prefix, 9_000, 0));
    long session = history.replica.openSession();
    Command third = Commands.by(session, 1, 1, history.command(delete("c")));

    List<WriteOutcome> outcomes =
        history.apply(history.command(delete("a")), history.command(delete("b")), third);

    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(2).getError());
    assertEquals(List.of(9_000), history.apply(third).get(0).getHistory().getChangesList());
    assertEquals(List.of(9_000), history.apply(third).get(0).getHistory().getChangesList());
  }

  @Test
  void aLargeDeletionIsAppliedWhileOtherRowsAwaitExpiry() {
    put(LONG, 700, 0);
    for (int i = 0; i < 300; i++) {
      history.apply(Commands.in(KEYSPACE + 1, Commands.withTtl(Commands.put("k" + i, "v"), 1)));
    }
    history.nowMillis++;

    WriteOutcome outcome = history.write(delete("k").setLarge(true));

    assertEquals(List.of(700), outcome.getHistory().getChangesList());
    assertTrue(history.replica.applier.hasExpiryBacklog());
  }

  @Test
  void aLargeTransactionDeletesAnyNumberOfRowsInOrderAndPostponesLaterWrites() {
    put(LONG, 700, 0);
    var waiter =
        history
            .replica
            .applier
            .waiters()
            .await(
                KEYSPACE, KeyRanges.one(copyFromUtf8(LONG + 5)), 3, Long.MAX_VALUE, Timers.system())
            .toCompletableFuture();
    HistoryWrite.Builder large = delete(LONG + 69).setLarge(true);
    large.mergeFrom(delete("k").build()).mergeFrom(delete(LONG + 1).build());
    large.getTransactionBuilder().addThenBuilder().getPutBuilder().setKey(copyFromUtf8("z"));
    var plain = HistoryCommand.newBuilder().setWrite(Commands.put(LONG + 5, "late"));

    List<WriteOutcome> outcomes = history.apply(history.command(large), history.command(plain));

    assertEquals(List.of(11, 689, 0, 1), outcomes.get(0).getHistory().getChangesList());
    assertEquals(Failure.OVERLOADED.proto(), outcomes.get(1).getError());
    assertEquals(3, waiter.getNow(0L));
    assertEquals(700, history.rows(KeyRanges.ALL, 2, 0).size());
    assertEquals(1, history.rows(KeyRanges.ALL, 3, 0).size());
    assertEquals("z", history.changes(KeyRanges.ALL, 3).get(700).getKey().toStringUtf8());
    assertNull(history.replica.get(LONG + 5));
  }

  @Test
  void aLargeLeaseExpiresInOneRevision() {
    history.write(
        HistoryWrite.newBuilder()
            .setLarge(true)
            .setGrant(Lease.newBuilder().setId(LEASE).setTtlMillis(5_000)));
    put(LONG, 700, LEASE);
    history.write(HistoryWrite.newBuilder().setKeepAlive(LEASE));

    history.nowMillis += 5_000;
    history.apply();

    assertEquals(3, history.head().getRevision());
    assertEquals(List.of(), history.rows(KeyRanges.ALL, 3, 0));
    assertEquals(700, history.changes(KeyRanges.ALL, 3).size());
  }

  @Test
  void theTimeOfABulkDeletionDoesNotCountAgainstLeases() {
    history.write(
        HistoryWrite.newBuilder().setGrant(Lease.newBuilder().setId(LEASE).setTtlMillis(2_000)));
    put(LONG, 700, 0);
    history.write(delete("k").setLarge(true));
    history.restart();
    HistoryWrite.Builder renewal = HistoryWrite.newBuilder().setKeepAlive(LEASE);

    history.nowMillis += 10_000;
    assertEquals("", history.write(renewal).getMessage());
    history.nowMillis += 2_000;
    assertEquals(Failure.LEASE_UNKNOWN.proto(), history.write(renewal).getError());
  }

  @Test
  @Tag("slow")
  void trimmingResumesWithinABulkRevisionAndRemovesAllOfIt() {
    put("k", 23_000, 0);
    history.write(delete("k").setLarge(true));
    put("z", 1, 0);
    history.write(HistoryWrite.newBuilder().setCompact(4));

    while (history.replica.applier.expiryDue(history.nowMillis)) {
      history.apply();
    }

    assertEquals(22_999, history.head().getTrimmedChange());
    assertEquals(5, records()); // the head and one put
  }

  @Test
  void aPageSplitsOnlyAnOversizedRevision() {
    put("a", 600, 0);
    put("b", 600, 0);
    put("c", 1_200, 0);

    assertEquals(
        List.of(600, 600, 1_000, 200),
        history.pages(KeyRanges.ALL, 2).stream().map(page -> page.getChangesCount()).toList());
  }

  @Test
  void anIncrementKeepsTheLeaseAndAPutDetachesIt() {
    history.write(
        HistoryWrite.newBuilder().setGrant(Lease.newBuilder().setId(LEASE).setTtlMillis(5_000)));
    put("k", 2, LEASE);

    history.apply(
        history.command(
            HistoryCommand.newBuilder()
                .setBatch(Commands.batch(Commands.increment("k0", 5), Commands.put("k1", "x")))));

    assertEquals(
        List.of("6 7 3", "x 0 3"),
        history.rows(KeyRanges.ALL, 3, 0).stream()
            .map(row ->
                row.getValue().toStringUtf8() + " " + row.getLease() + " " + row.getModified())
            .toList());
  }

  @Test
  void aWaiterIsWokenOnlyByChangesToItsKeys() {
    put("a", 1, 0);
    ChangeWaiters waiters = history.replica.applier.waiters();
    long hour = Duration.ofHours(1).toNanos();
    CompletableFuture<Long> ofKey =
        waiters
            .await(KEYSPACE, KeyRanges.one(copyFromUtf8("c0")), 3, hour, Timers.system())
            .toCompletableFuture();
    CompletableFuture<Long> ofPrefix =
        waiters
            .await(KEYSPACE, KeyRanges.prefix(copyFromUtf8("c")), 3, hour, Timers.system())
            .toCompletableFuture();

    put("b", 1, 0);
    put("d", 1, 0);
    assertFalse(ofKey.isDone() || ofPrefix.isDone());
    put("c", 1, 0);

    assertEquals(List.of(5L, 5L), List.of(ofKey.getNow(0L), ofPrefix.getNow(0L)));
    assertEquals(
        4,
        waiters
            .await(KEYSPACE, KeyRanges.ALL, 4, hour, Timers.system())
            .toCompletableFuture()
            .getNow(0L));
  }

  @Test
  void aDroppedKeyspaceLeavesNoHistory() {
    put("k", 3, 0);

    history.apply(history.command(delete("k1")), Commands.drop(KEYSPACE));

    assertEquals(0, records());
    assertFalse(history.replica.applier.expiryDue(Long.MAX_VALUE - 1));
  }

  private void put(String prefix, int rows, long lease) {
    HistoryWrite.Builder write = HistoryWrite.newBuilder();
    for (int i = 0; i < rows; i++) {
      write
          .getTransactionBuilder()
          .addThenBuilder()
          .getPutBuilder()
          .setKey(copyFromUtf8(prefix + i))
          .setValue(copyFromUtf8("1"))
          .setLease(lease);
    }
    assertEquals("", history.write(write).getMessage());
  }

  private static HistoryWrite.Builder delete(String prefix) {
    HistoryWrite.Builder write = HistoryWrite.newBuilder();
    write
        .getTransactionBuilder()
        .addThenBuilder()
        .getDeleteBuilder()
        .setKeys(KeyRanges.prefix(copyFromUtf8(prefix)));
    return write;
  }

  private int records() {
    try (RowStore.View view = history.store.snapshot()) {
      var all = Replica.KEYS.history(KEYSPACE, ByteString.EMPTY);
      return view.scan(
              all.toBytes(), all.toPrefixEndBytes(), new RowStore.PageLimit(100_000, 1 << 30))
          .size();
    }
  }
}
