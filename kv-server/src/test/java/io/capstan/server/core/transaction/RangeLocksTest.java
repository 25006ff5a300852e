package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.core.transaction.Plans.bounded;
import static io.capstan.server.core.transaction.Plans.step;
import static io.capstan.server.core.transaction.TestShard.kind;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.KeyRanges;
import io.capstan.ring.ShardLayout;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.Commands;
import io.capstan.server.core.Row;
import io.capstan.util.Sha256;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RangeLocksTest {
  private final TestShard shard = new TestShard();

  @Test
  void aRangeLockSurvivesARestartAndExcludesOnlyWritesOfItsKeys() {
    shard.write(put("b1", "1"));
    WriteOutcome vote = shard.prepare(shard.unchanged("b"));
    shard.restart();

    assertEquals("conflict", kind(shard.write(put("b2", ""))));
    assertEquals("conflict", kind(shard.prepare(bounded("b1", 1, Bounds.newBuilder()))));
    assertEquals("conflict", kind(shard.apply(deletion("b5", "b6"))));
    assertEquals("conflict", kind(shard.apply(deletion("a", ""))));
    assertEquals("applied", kind(shard.apply(deletion("a", "b"))));
    assertEquals("applied", kind(shard.apply(deletion("c", ""))));
    assertEquals("applied", kind(shard.apply(Commands.in(KEYSPACE + 1, put("b2", "")))));
    assertEquals("applied", kind(shard.prepare(shard.unchanged("b1"))));
    shard.resolve(vote, false);
    assertEquals("applied", kind(shard.write(put("b2", ""))));
  }

  @Test
  void aRangeWaitsForAnIntentThatInsertsIntoIt() {
    shard.prepare(step(put("b1", "")));

    assertEquals("conflict", kind(shard.prepare(shard.unchanged("b"))));
  }

  @Test
  void aRangeSeesEarlierCommandsOfItsEntry() {
    shard.write(put("b5", ""));
    for (Command change :
        List.of(
            Commands.in(KEYSPACE, put("b1", "")),
            Commands.in(KEYSPACE, put("b9", "")),
            Commands.in(KEYSPACE, put("b5", "")),
            Commands.in(KEYSPACE, Commands.delete("b5")),
            deletion("b", "b2"))) {
      assertEquals(
          "failed",
          kind(
              shard.apply(
                  shard.preparing(shard.unchanged("z")),
                  change,
                  shard.preparing(shard.unchanged("b")))));
    }
  }

  @Test
  void rowsWithATtlGetTheirOwnLocksAndFailTheRangeOnceExpired() {
    shard.write(withTtl(put("b1", ""), 10));
    shard.write(withTtl(put("b2", ""), 20));
    shard.write(put("b3", ""));
    TransactionStep range = shard.unchanged("b");

    WriteOutcome vote = shard.prepare(range, step(put("b1", "own")));

    List<Intent.Lock> locks = shard.intent(vote).getLocksList();
    assertEquals(
        List.of(1010L, 1020L), locks.stream().map(Intent.Lock::getReadExpiryMillis).toList());
    assertEquals(List.of(true, false), locks.stream().map(Intent.Lock::getExclusive).toList());
    assertEquals(text("own"), locks.get(0).getPut());
    shard.resolve(vote, false);
    shard.clockMillis = 1010;
    assertEquals("failed", kind(shard.prepare(range)));
  }

  @Test
  void aFreezeWaitsForARangeLockAndThenRefusesTheOldSlices() {
    IntStream.range(0, 20).forEach(i -> shard.write(put("b" + i, "")));
    var step =
        MigrationStep.newBuilder()
            .setMigration(1)
            .setAttempt(1)
            .setInitial(SliceRanges.ALL)
            .setSlices(SliceRanges.between(128, 256));
    shard.apply(Command.newBuilder().setMigration(step.setThaw(true)).build());
    Command freeze = Command.newBuilder().setMigration(step.setFreeze(true)).build();
    WriteOutcome vote = shard.prepare(shard.unchanged("empty"));

    assertEquals("conflict", kind(shard.apply(freeze)));
    shard.resolve(vote, false);
    assertEquals("applied", kind(shard.apply(freeze)));
    assertEquals("UNAVAILABLE", kind(shard.prepare(shard.unchanged("b"))));

    SortedMap<String, Row> served = shard.rows("b");
    assertTrue(
        served
            .keySet()
            .removeIf(key -> ShardLayout.sliceOf(false, text(key).toByteArray()) >= 128));
    var range = Plans.range(KeyRanges.ALL, served).toBuilder();
    range.getRangeBuilder().setSlices(SliceRanges.between(0, 128));
    assertEquals("applied", kind(shard.prepare(range.build())));
  }

  @Test
  void theBytesOfACommandAndOfAnEntryAreLimited() {
    shard.write(put("b", "v".repeat(Limits.VALUE_BYTES_MAX)));
    TransactionStep range = shard.unchanged("b");

    WriteOutcome tooLarge =
        shard.prepare(Collections.nCopies(16, range).toArray(TransactionStep[]::new));
    List<WriteOutcome> tooMany =
        shard.entry(Stream.generate(() -> shard.preparing(range)).limit(64).toList());

    assertEquals("LIMIT_EXCEEDED", kind(tooLarge));
    assertTrue(Steps.failedOnRows(tooLarge), "an earlier attempt may have filled the range");
    assertEquals("applied", kind(tooMany.get(62)));
    assertEquals("OVERLOADED", kind(tooMany.get(63)));
    assertFalse(Steps.failedOnRows(tooMany.get(63)));
    assertEquals("applied", kind(shard.prepare(range)));
  }

  @Test
  void theDigestHasAFixedEncoding() {
    RangeDigest digest = new RangeDigest();
    digest.add(text("ab"), text("c"));

    assertEquals(
        ByteString.copyFrom(
            Sha256.begin().digest(HexFormat.of().parseHex("0000000261620000000163"))),
        digest.finish());
  }

  private static Command deletion(String start, String end) {
    return Commands.deleteRangeIn(
        KEYSPACE, DeleteRange.newBuilder().setStart(text(start)).setEnd(text(end)));
  }
}
