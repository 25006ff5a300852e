package io.capstan.server.strong.apply;

import static io.capstan.server.core.Commands.text;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.RaiseVersions;
import io.capstan.log.v1.ResetTime;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.runtime.Timers;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.server.core.VersionFloor;
import io.capstan.server.core.history.LeaseReads;
import io.capstan.server.log.LogPosition;
import io.capstan.server.testing.Await;
import io.capstan.v1.HistoryRead;
import io.capstan.v1.HistoryWrite;
import io.capstan.v1.KeyRange;
import io.capstan.v1.Lease;
import io.capstan.v1.Retention;
import io.capstan.v1.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Shard time after a wrong clock or an outage, and versions after a restore or a recovery. */
class ShardTimeTest {
  private static final long YEAR = Duration.ofDays(365).toMillis();
  private static final long LEASE = 7;
  private static final int PLAIN = KEYSPACE + 1;
  private static final Command RESET =
      Command.newBuilder().setResetTime(ResetTime.getDefaultInstance()).build();

  private final HistoryReplica shard = new HistoryReplica(Retention.getDefaultInstance());

  @Test
  void afterAResetLeasesAndRowsExpireOnTimeAgain() {
    long now = shard.nowMillis;
    tick(now + YEAR);
    grant(10_000);
    shard.apply(put("row", 10_000));
    assertEquals(YEAR, shard.replica.applier.timeAheadMillis(now));

    shard.apply(RESET);
    shard.restart();

    assertEquals(0, shard.replica.applier.timeAheadMillis(now));
    Row row = Objects.requireNonNull(shard.replica.rows.get(PLAIN, text("row")));
    assertEquals(now + 10_000, row.expiryMillis());
    tick(now + 9_999);
    assertTrue(hasLease());
    assertFalse(shard.replica.applier.expiryDue(now + 9_999));
    assertTrue(shard.replica.applier.expiryDue(now + 10_000));
    tick(now + 10_000);
    assertFalse(hasLease());
    assertNull(shard.replica.get(PLAIN, "row"));
  }

  @Test
  void aResetRevivesNothingThatHasExpiredEvenIfItIsStillOnDisk() {
    grant(10_000);
    int rows = 1000; // too many for two entries to delete
    shard.apply(
        IntStream.range(0, rows).mapToObj(i -> put("row" + i, 10_000)).toArray(Command[]::new));
    tick(shard.nowMillis + YEAR);

    shard.apply(RESET);

    assertFalse(hasLease());
    IntStream.range(0, rows).forEach(i -> assertNull(shard.replica.get(PLAIN, "row" + i)));
  }

  @Test
  void timeWithoutALeaderCountsAgainstTtlsButNotAgainstLeases() {
    long start = shard.nowMillis;
    grant(20_000);
    shard.apply(put("row", 20_000));
    tickAsLeaderSince(start + 5_000, start);

    long elected = start + 60_000;
    tickAsLeaderSince(elected + 1_000, elected);
    shard.restart();

    assertNull(shard.replica.get(PLAIN, "row"));
    tickAsLeaderSince(elected + 14_999, elected);
    assertTrue(hasLease());
    tickAsLeaderSince(elected + 15_000, elected);
    assertFalse(hasLease());
  }

  @Test
  void aRelease2EntryCountsAllElapsedTimeAgainstLeases() {
    grant(20_000);

    tick(shard.nowMillis + 60_000);

    assertFalse(hasLease());
  }

  @Test
  void raisingVersionsEndsEveryWatchWithACompactionError() {
    long old = putWithHistory().getHistory().getRevision();
    var waiting =
        shard
            .replica
            .applier
            .waiters()
            .await(
                KEYSPACE,
                KeyRanges.prefix(text("other")),
                old + 1,
                Await.LONGEST.toNanos(),
                Timers.system());

    shard.apply(
        Command.newBuilder()
            .setRaiseVersions(RaiseVersions.newBuilder().setFloor(5000).addHistories(KEYSPACE))
            .build());
    shard.restart();

    assertEquals(old + 1, Await.result(waiting));
    CapstanException refusal =
        assertThrows(
            CapstanException.class, () -> shard.changes(KeyRange.getDefaultInstance(), old + 1));
    assertEquals(Failure.REVISION_COMPACTED, refusal.failure());
    assertEquals(5001, putWithHistory().getHistory().getRevision());
    assertEquals(Commands.version(5002, 0), shard.apply(put("row", 0)).get(0).getVersion());
  }

  @Test
  void versionsAfterARecoveryFollowTheClockNotTheLogIndex() {
    putWithHistory();

    shard.replica.applier.moveTo(new LogPosition(1, 1L << 40), List.of(KEYSPACE), 2_000);

    assertEquals(2_000_001, putWithHistory().getHistory().getRevision());
    assertEquals(Commands.version(2_000_002, 0), shard.apply(put("row", 0)).get(0).getVersion());
  }

  @Test
  void theVersionFloorExceedsKnownVersionsForAnyClock() {
    long known = 1_800_000_000_000_000L;
    for (long clock : new long[] {0, known / 1000, known / 1000 + 1, Long.MAX_VALUE}) {
      long floor = VersionFloor.above(known, clock);
      assertTrue(known < floor && floor < 1L << 53, () -> floor + " at " + clock);
    }
  }

  private static Command put(String key, long ttlMillis) {
    return Commands.in(PLAIN, Commands.withTtl(Commands.put(key, "value"), ttlMillis));
  }

  private WriteOutcome putWithHistory() {
    Transaction.Builder put = Transaction.newBuilder();
    put.addThenBuilder().getPutBuilder().setKey(text("key"));
    return shard.write(HistoryWrite.newBuilder().setTransaction(put));
  }

  private void grant(long ttlMillis) {
    shard.write(
        HistoryWrite.newBuilder()
            .setGrant(Lease.newBuilder().setId(LEASE).setTtlMillis(ttlMillis)));
  }

  private boolean hasLease() {
    return shard
            .read(view -> LeaseReads.all(view, HistoryRead.Leases.getDefaultInstance(), 0))
            .getLeasesCount()
        > 0;
  }

  private void tick(long millis) {
    shard.replica.apply(Commands.entry(millis));
  }

  private void tickAsLeaderSince(long millis, long sinceMillis) {
    shard.replica.apply(
        Commands.entry(millis).toBuilder().setLeaderAgeMillis(millis - sinceMillis).build());
  }
}
