package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.Commands.withTtl;
import static io.capstan.server.core.transaction.Plans.step;
import static io.capstan.server.core.transaction.TestShard.kind;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.strong.apply.LockQueue;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The locks of transactions that read rows with a TTL. */
class ExpiringChecksTest {
  private final TestShard shard = new TestShard();

  @Test
  void checksAndRangesShareALiveRowWithEachOtherAndWithReadsButNotWithWrites() {
    shard.write(withTtl(put("lease", ""), 10));

    for (int i = 0; i < 3; i++) {
      assertEquals("applied", kind(shard.prepare(exists("lease", true))));
      assertEquals("applied", kind(shard.prepare(shard.unchanged("l"))));
    }

    assertFalse(blocksReads("lease"));
    assertEquals("conflict", kind(shard.write(put("lease", ""))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void nobodySeesTheRowExpireUntilAllItsReadersAreResolved(boolean restarts) {
    shard.write(withTtl(put("lease", ""), 10));
    WriteOutcome check = shard.prepare(exists("lease", true));
    WriteOutcome range = shard.prepare(shard.unchanged("l"));
    if (restarts) {
      shard.restart();
    }
    shard.clockMillis = 1010;

    assertEquals("conflict", kind(shard.prepare(exists("lease", false))));
    assertEquals("conflict", kind(shard.prepare(shard.unchanged("l"))));
    shard.resolve(check, true);
    assertTrue(blocksReads("lease"));
    shard.resolve(range, true);
    assertEquals("applied", kind(shard.prepare(exists("lease", false))));
  }

  @Test
  void anExpiryOvertakesARunningReadAndDoesNotWakeThoseThatWaitForTheIntent() {
    shard.write(withTtl(put("lease", ""), 10));
    WriteOutcome vote = shard.prepare(exists("lease", true), step(put("own", "")));
    CompletableFuture<?> waiting = locks().resolved(reading("own"), Long.MAX_VALUE);
    LockQueue.Ticket read = locks().enter(reading("lease"), false);
    assertNull(read.obstacle());

    shard.clockMillis = 1010;
    shard.entry(List.of());

    assertTrue(read.wasOvertaken());
    assertFalse(waiting.isDone());
    shard.resolve(vote, true);
    assertTrue(waiting.isDone());
    assertFalse(blocksReads("lease"));
  }

  @Test
  void aMigrationThatAdvancesShardTimeLocksTheRowsThatItExpires() {
    shard.write(withTtl(put("lease", ""), 10));
    shard.prepare(exists("lease", true));
    var step =
        MigrationStep.newBuilder()
            .setMigration(1)
            .setAttempt(1)
            .setInitial(SliceRanges.between(0, 128))
            .setSlices(SliceRanges.between(128, 256));
    shard.apply(Command.newBuilder().setMigration(step.setBegin(true)).build());

    step.getActivateBuilder().setTimeMillis(5000);
    shard.apply(Command.newBuilder().setMigration(step).build());

    assertNull(shard.replica.get("lease"));
    assertTrue(blocksReads("lease"));
  }

  @Test
  void entriesThatRelease4CanApplyKeepItsExclusiveLocks() {
    shard.sharesExpiringChecks = false;
    shard.write(withTtl(put("a", ""), 10));
    shard.write(withTtl(put("b", ""), 10));

    shard.prepare(exists("a", true), shard.unchanged("b"));

    assertTrue(blocksReads("a") && blocksReads("b"));
    var entry = ShardEntry.newBuilder().setRepeatsExpiry(true);
    assertEquals(3, EntryCodec.encode(entry.build())[0]);
    assertEquals(4, EntryCodec.encode(entry.setSharesExpiringChecks(true).build())[0]);
  }

  @Test
  void aValidatedRowBlocksReadsExactlyWhenItHasExpired() {
    Random random = new Random(1);
    Map<WriteOutcome, Set<String>> validated = new LinkedHashMap<>();
    int expired = 0;
    for (int round = 0; round < 1500; round++) {
      act(random, validated);
      for (Set<String> keys : validated.values()) {
        for (String key : keys) {
          boolean isGone = shard.replica.get(key) == null;
          assertEquals(isGone, blocksReads(key), "round " + round + ", key " + key);
          expired += isGone ? 1 : 0;
        }
      }
    }
    assertTrue(expired > 100, "too few rows expired under a lock: " + expired);
  }

  private void act(Random random, Map<WriteOutcome, Set<String>> validated) {
    String key = "" + random.nextInt(3) + random.nextInt(3);
    shard.clockMillis += random.nextInt(3);
    switch (random.nextInt(12)) {
      case 0 -> shard.restart();
      case 1, 2 -> validate(exists(key, true), Set.of(key), validated);
      case 3 -> {
        String prefix = key.substring(0, 1);
        validate(shard.unchanged(prefix), shard.rows(prefix).keySet(), validated);
      }
      case 4, 5 ->
          validated.keySet().stream()
              .findFirst()
              .ifPresent(vote -> {
                shard.resolve(vote, random.nextBoolean());
                validated.remove(vote);
              });
      default -> shard.write(withTtl(put(key, ""), 1 + random.nextInt(30)));
    }
  }

  private void validate(
      TransactionStep step, Set<String> keys, Map<WriteOutcome, Set<String>> validated) {
    WriteOutcome vote = shard.prepare(step);
    if (vote.getApplied()) {
      validated.put(vote, keys);
    }
  }

  private static TransactionStep exists(String key, boolean present) {
    Write.Builder write = Write.newBuilder().setKey(text(key));
    if (present) {
      write.getCheckBuilder().setPresent(true);
    } else {
      write.getCheckBuilder().setAbsent(true);
    }
    return step(write.build());
  }

  private boolean blocksReads(String key) {
    return locks().blocks(reading(key));
  }

  private static Claim reading(String key) {
    return Claim.reading(KEYSPACE, List.of(text(key)));
  }

  private LockQueue locks() {
    return shard.replica.applier.transactions().locks();
  }
}
