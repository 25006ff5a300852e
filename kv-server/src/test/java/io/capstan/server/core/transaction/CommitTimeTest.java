package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.core.transaction.Plans.step;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ResetTime;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.storage.RowStore;
import io.capstan.util.Sha256;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The expiry of a transaction's rows, and the stored format before an upgrade is finished. */
class CommitTimeTest {
  private final TestShard primary = new TestShard();
  private final TestShard other = new TestShard();

  @ParameterizedTest
  @CsvSource({"5000, 1000", "1000, 5000"})
  void allRowsGetOneExpiryWithoutMovingShardTime(long primaryClock, long otherClock) {
    primary.clockMillis = primaryClock;
    other.clockMillis = otherClock;
    primary.write(withTtl(put("soon", ""), 1));
    other.write(withTtl(put("soon", ""), 1));

    finish(start(withTtl(put("k", ""), 60)));

    for (TestShard shard : List.of(primary, other)) {
      assertEquals(5060, shard.row("k").expiryMillis());
      assertEquals("", shard.replica.get("soon"));
    }
  }

  @Test
  void aTimeOffsetDoesNotChangeTheWallClockExpiry() {
    other.replica.apply(Commands.entry(900_000));
    other.apply(Command.newBuilder().setResetTime(ResetTime.getDefaultInstance()).build());
    primary.clockMillis = 1020;

    finish(start(Commands.incrementOrBegin("k", 1, 60)));

    assertEquals(1080, primary.row("k").expiryMillis());
    assertEquals(1080, other.row("k").expiryMillis());
  }

  @Test
  void aShardWhoseTimeIsFarAheadAddsAtMostAMinuteToOtherShardsTtls() {
    other.replica.apply(Commands.entry(Duration.ofDays(365).toMillis()));

    finish(start(withTtl(put("k", ""), 60)));

    assertEquals(61_060, primary.row("k").expiryMillis());
  }

  @Test
  void aKeptExpiryStays() {
    other.write(withTtl(put("k", "1"), 500));
    primary.clockMillis = 1020;

    finish(start(Commands.incrementOrBegin("k", 1, 60)));
    finish(start(withTtl(put("k", "7"), 60).toBuilder().setKeepExpiry(true).build()));

    assertEquals("7", other.replica.get("k"));
    assertEquals(1500, other.row("k").expiryMillis());
  }

  @ParameterizedTest
  @CsvSource({"false, false, 1060", "false, true, 1060", "true, false, 1080"})
  void anAttemptMayStraddleTheEndOfAnUpgrade(boolean atPrepare, boolean atDecide, long expiry) {
    other.upgraded = atPrepare;
    primary.upgraded = atDecide;
    primary.clockMillis = 1020;

    CommitRun prepared = next(start(withTtl(put("k", ""), 60)));
    CommitRun decided = next(prepared);
    other.restart();
    finish(decided);

    assertEquals(atPrepare, needsFormat3(prepared));
    assertEquals(atPrepare || atDecide, needsFormat3(decided));
    assertEquals(expiry, other.row("k").expiryMillis());
  }

  /** The digest is that of release 3's store after each of the same entries. */
  @Test
  void entriesOfFormat2StoreTheSameBytesAsInRelease3() {
    MessageDigest digest = Sha256.begin();
    for (ShardEntry entry : release3Log()) {
      assertTrue(primary.replica.apply(entry).get(0).getApplied());
      primary.restart();
      try (RowStore.View view = primary.store.snapshot()) {
        for (var row : view.entries(new byte[0], new byte[] {-1}, RowStore.PageLimit.FIRST)) {
          digest.update(row.key());
          digest.update(row.value());
        }
      }
    }

    assertEquals(
        "7f42c24dc9a9cd26aa6e9fc206a0cd35f71cbedbeeaecf0c899b06f27589bbc5",
        HexFormat.of().formatHex(digest.digest()));
  }

  /** Prepares, decides and resolves a transaction that reads and writes rows with a TTL. */
  private static List<ShardEntry> release3Log() {
    var prepare = TransactionCommand.newBuilder().setAttempt(AttemptId.newBuilder().setNonce(1));
    var decide = prepare.clone().addSteps(step(withTtl(put("c", "3"), 70)));
    var resolve = prepare.clone().setResolve(3).setVersion(Commands.version(4, 0));
    prepare
        .setPrepare(true)
        .addSteps(step(Commands.increment("a", 1)))
        .addSteps(step(withTtl(put("b", "2"), 70)));
    decide.getDecideBuilder().setPrepared(Steps.NONE_YET).addIntentsBuilder().setIndex(3);
    return Stream.of(
            Commands.entry(10, Commands.openSession()),
            Commands.entry(20, Commands.in(KEYSPACE, withTtl(put("a", "1"), 500))),
            Commands.entry(30, Command.newBuilder().setTransaction(prepare).build()),
            Commands.entry(
                40,
                Commands.by(
                    Plans.SESSION, 1, 1, Command.newBuilder().setTransaction(decide).build())),
            Commands.entry(50, Command.newBuilder().setTransaction(resolve).build()))
        .map(entry -> entry.toBuilder().setLeaderAgeMillis(1).build())
        .toList();
  }

  private static boolean needsFormat3(CommitRun run) {
    return EntryCodec.encode(
            ShardEntry.newBuilder().addAllCommands(run.commands().values()).build())[0]
        == 3;
  }

  /** Starts a transaction that makes the write in both shards. */
  private static CommitRun start(Write write) {
    var parts =
        new TreeMap<>(
            Map.of(
                0,
                List.of(step(write)),
                1,
                List.of(step(write).toBuilder().setPosition(1).build())));
    return CommitRun.start(
        AttemptId.getDefaultInstance(), new Plan(0, Command.getDefaultInstance(), parts), false);
  }

  private CommitRun next(CommitRun run) {
    Map<Integer, WriteOutcome> replies = new HashMap<>();
    run.commands()
        .forEach(
            (shard, command) -> replies.put(shard, (shard == 0 ? primary : other).apply(command)));
    return run.next(replies);
  }

  private void finish(CommitRun run) {
    if (run.stage() != CommitRun.Stage.DONE) {
      finish(next(run));
    }
  }
}
