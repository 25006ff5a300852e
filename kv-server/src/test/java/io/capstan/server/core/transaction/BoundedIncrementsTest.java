package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.core.transaction.Plans.bounded;
import static io.capstan.server.core.transaction.TestShard.kind;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Bounds;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.ShardTime;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BoundedIncrementsTest {
  private static final TransactionStep BUY = bounded("k", -1, Bounds.newBuilder().setMin(0));

  private final TestShard shard = new TestShard();

  @Test
  void twoHundredBuyersPrepareInOneEntryAndTheNextWaitsForTheirOutcome() {
    shard.write(put("k", "200"));

    List<WriteOutcome> votes =
        shard.entry(Stream.generate(() -> shard.preparing(BUY)).limit(200).toList());

    assertTrue(votes.stream().allMatch(WriteOutcome::getApplied));
    shard.restart();
    shard.resolve(votes.get(0), true);
    assertEquals("escalate", kind(shard.prepare(BUY)));
    shard.resolve(votes.get(1), false);
    assertEquals("applied", kind(shard.prepare(BUY)));
  }

  /** The pending increment has the lower bound 0. */
  @ParameterizedTest
  @CsvSource({
    "1, -1, -2, 0, , failed",
    "0, 5, -1, 0, , escalate",
    "0, 5, -6, 0, , failed",
    "1, -1, -1, , , escalate",
    "1, -1, 9, , 10, applied",
    "1, -1, 10, , 10, escalate",
    "1, -1, 11, , 10, failed",
    "9223372036854775806, 1, 1, , , escalate",
    "9223372036854775807, -1, 1, , , escalate",
    "9223372036854775806, 1, 2, , , NUMBER_OVERFLOW",
    "9223372036854775806, 1, 2, , 9223372036854775807, failed"
  })
  void anIncrementSucceedsOrFailsOnlyIfThePendingOneCannotChangeThat(
      String value,
      long pending,
      long delta,
      @Nullable Long min,
      @Nullable Long max,
      String expected) {
    shard.write(put("k", value));
    assertEquals(
        "applied", kind(shard.prepare(bounded("k", pending, Bounds.newBuilder().setMin(0)))));
    Bounds.Builder bounds = min == null ? Bounds.newBuilder() : Bounds.newBuilder().setMin(min);

    assertEquals(
        expected,
        kind(shard.prepare(bounded("k", delta, max == null ? bounds : bounds.setMax(max)))));
  }

  @Test
  void anAbsentRowCountsAsZeroAndIsCreatedExclusively() {
    TransactionStep restock = bounded("k", 2, Bounds.newBuilder());
    assertEquals("failed", kind(shard.prepare(BUY)));

    WriteOutcome vote = shard.prepare(restock);

    assertEquals("conflict", kind(shard.prepare(restock)));
    shard.resolve(vote, true);
    assertEquals("2", shard.replica.get("k"));
  }

  @Test
  void incrementsOfARowWithATtlQueueAndKeepItsExpiry() {
    shard.write(withTtl(put("k", "5"), 10));

    WriteOutcome vote = shard.prepare(BUY);

    assertEquals("escalate", kind(shard.prepare(BUY)));
    shard.resolve(vote, true);
    assertEquals("4", shard.replica.get("k"));
    assertEquals(1010, shard.row("k").expiryMillis());
  }

  @Test
  void noSumGetsTheVersionOfOneWhoseCommitWasLost() {
    shard.write(put("k", "5"));
    WriteOutcome lost = shard.prepare(BUY);
    WriteOutcome other = shard.prepare(bounded("k", 3, Bounds.newBuilder()));
    var read =
        (Effect.Store)
            IntentEffects.of(
                shard.intent(lost).getLocks(0),
                shard.row("k"),
                CommitRecord.getDefaultInstance(),
                ShardTime.ZERO);
    var renew = Command.newBuilder();
    renew
        .getTransactionBuilder()
        .setAttempt(shard.intent(lost).getAttempt())
        .setCleanUp(true)
        .setRenewSums(true);

    shard.apply(renew.build());
    shard.resolve(lost, false);
    shard.resolve(other, true);

    assertEquals("8", shard.replica.get("k"));
    assertNotEquals(read.row().version(), shard.row("k").version());
  }

  @Test
  void textCannotBeIncremented() {
    shard.write(put("k", "many"));

    assertEquals("NOT_A_NUMBER", kind(shard.prepare(BUY)));
  }

  @Test
  void aReaderOfTheOnlyPendingSumGetsTheVersionThatWillBeStored() {
    shard.write(put("k", "5"));
    WriteOutcome vote = shard.prepare(BUY);

    Effect read =
        IntentEffects.of(
            shard.intent(vote).getLocks(0),
            shard.row("k"),
            CommitRecord.getDefaultInstance(),
            ShardTime.ZERO);

    shard.resolve(vote, true);
    assertEquals(new Effect.Store(shard.row("k")), read);
  }
}
