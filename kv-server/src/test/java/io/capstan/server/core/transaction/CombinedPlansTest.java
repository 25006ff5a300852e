package io.capstan.server.core.transaction;

import static io.capstan.server.core.Commands.increment;
import static io.capstan.server.core.Commands.put;
import static io.capstan.server.core.Commands.text;
import static io.capstan.server.core.transaction.Plans.step;
import static io.capstan.server.strong.apply.Replica.KEYSPACE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.Commands;
import io.capstan.server.core.EntryCodec;
import io.capstan.server.core.Row;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Batches of increments that commit as one transaction, in two real shards. */
class CombinedPlansTest {
  private final TestShard primary = new TestShard();
  private final TestShard other = new TestShard();
  private final long session = primary.replica.openSession();
  private long attempts;

  @Test
  void eachMemberGetsItsOwnSumsAndVersion() {
    other.write(put("k", "100"));

    List<WriteOutcome> outcomes = commitAll(add(1, 1), add(2, 10), add(3, -4));

    assertEquals(
        List.of(List.of(1L, 101L), List.of(11L, 111L), List.of(7L, 107L)),
        outcomes.stream().map(CombinedPlansTest::sums).toList());
    List<LogVersion> versions = outcomes.stream().map(CombinedPlansTest::version).toList();
    assertEquals(versions.stream().distinct().sorted().toList(), versions);
    assertEquals(Row.of(versions.get(2), text("7")), primary.row("k"));
    assertEquals(Row.of(versions.get(2), text("107")), other.row("k"));
    assertTrue(version(other.write(put("k", "0"))).compareTo(versions.get(2)) > 0);
  }

  @Test
  void versionsContinueInTheNextIndex() {
    assertEquals(new LogVersion(8, 1), CombinedPlans.version(new LogVersion(7, 1022), 3));
  }

  @Test
  void aRetryGetsTheMembersOutcomeAfterARestart() {
    List<WriteOutcome> outcomes = commitAll(add(1, 1), keyed("key", 2));
    primary.restart();

    assertEquals(outcomes, List.of(commit(add(1, 1)), commit(keyed("key", 2))));
    assertRows("3");
  }

  @Test
  void aMemberThatHasAnOutcomeStopsTheOthersWithoutRecordingThem() {
    commit(add(1, 1));
    commit(keyed("key", 1));
    primary.apply(Commands.findOutcome(session, 2, 1));

    for (Plan old : List.of(add(1, 1), keyed("key", 1), add(2, 1))) {
      assertEquals("UNAVAILABLE", TestShard.kind(commit(combine(add(3, 10), old))));
      assertRows("2");
    }
    assertEquals(List.of(12L, 12L), sums(commit(add(3, 10))));
  }

  @Test
  void twoCopiesOfARequestAreNotCombined() {
    for (Plan copy : List.of(add(1, 1), keyed("key", 1))) {
      assertEquals("UNAVAILABLE", TestShard.kind(commit(combine(copy, copy))));
    }
    assertNull(other.replica.get("k"));
  }

  @Test
  void aMemberMayReportAnEarlierOneAsComplete() {
    Plan later = plan(Commands.by(session, 2, 2, Command.getDefaultInstance()), increment("k", 1));

    commitAll(add(1, 1), later);

    assertEquals("DUPLICATE_EXPIRED", TestShard.kind(commit(add(1, 1))));
    assertRows("2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anIntermediateOverflowRecordsNothing(boolean inPrimary) {
    (inPrimary ? primary : other).write(put("k", Long.toString(Long.MAX_VALUE - 1)));

    assertEquals(
        "NUMBER_OVERFLOW", TestShard.kind(commit(combine(add(1, 1), add(2, 1), add(3, -5)))));

    assertEquals("applied", TestShard.kind(commit(add(3, -5))));
    assertEquals("applied", TestShard.kind(commit(add(2, 1))));
  }

  @Test
  void theMemberThatCreatesARowSetsItsExpiryFromTheCommitTime() {
    primary.clockMillis = 1020;

    commitAll(
        plan(id(1), Commands.incrementOrBegin("k", 1, 60)),
        plan(id(2), Commands.incrementOrBegin("k", 1, 900)),
        add(3, 1));

    assertEquals(1080, primary.row("k").expiryMillis());
    assertEquals(1080, other.row("k").expiryMillis());
  }

  @Test
  void readersOfACommittedIntentSeeTheLastMember() {
    CommitRun resolving = next(next(start(combine(add(1, 1), add(2, 10)))));
    var locks = other.replica.applier.transactions().locks();
    locks.decide(resolving.commands().get(1).getTransaction());

    assertEquals(
        primary.row("k"), locks.latest(other.replica.rows, new Claim.Key(KEYSPACE, text("k"))));
  }

  @Test
  void release4CannotApplyThePrepareOrTheDecision() {
    CommitRun preparing = start(combine(add(1, 1), add(2, 1)));

    for (CommitRun run : List.of(preparing, next(preparing))) {
      ShardEntry entry = ShardEntry.newBuilder().addAllCommands(run.commands().values()).build();
      assertEquals(4, EntryCodec.encode(entry)[0]);
    }
  }

  @Test
  void onlyPlainIncrementsAcrossShardsAreCombined() {
    assertTrue(CombinedPlans.canCombine(Plans.of(1, "0+ 1+")));
    for (String steps : List.of("0+", "0+ 1!", "0+ 1<3", "0+ 1#")) {
      assertFalse(CombinedPlans.canCombine(Plans.of(1, steps)), steps);
    }
  }

  private Plan add(int sequence, long delta) {
    return plan(id(sequence), increment("k", delta));
  }

  private Command id(int sequence) {
    return Commands.by(session, sequence, 1, Command.getDefaultInstance());
  }

  private static Plan keyed(String key, long delta) {
    Command.Builder identity = Command.newBuilder();
    identity.getIdempotencyBuilder().setId(text(key)).setRetentionMillis(60_000);
    return plan(identity.build(), increment("k", delta));
  }

  /** Returns a batch that makes the write in both shards. */
  private static Plan plan(Command identity, Write write) {
    var second = step(write).toBuilder().setPosition(1).build();
    return new Plan(
        0,
        identity.toBuilder().setKeyspaceIncarnation(KEYSPACE).build(),
        new TreeMap<>(Map.of(0, List.of(step(write)), 1, List.of(second))));
  }

  private static Plan combine(Plan... members) {
    return CombinedPlans.combine(List.of(members));
  }

  private List<WriteOutcome> commitAll(Plan... members) {
    Plan plan = combine(members);
    WriteOutcome whole = commit(plan);
    assertEquals("applied", TestShard.kind(whole));
    return CombinedPlans.divide(plan.identity(), whole);
  }

  private WriteOutcome commit(Plan plan) {
    CommitRun run = start(plan);
    while (run.stage() != CommitRun.Stage.DONE) {
      run = next(run);
    }
    assertEquals(List.of(), other.intents());
    return run.outcome().toBuilder().clearCommit().build();
  }

  private CommitRun start(Plan plan) {
    return CommitRun.start(AttemptId.newBuilder().setNonce(++attempts).build(), plan, false);
  }

  private CommitRun next(CommitRun run) {
    Map<Integer, WriteOutcome> replies = new HashMap<>();
    run.commands()
        .forEach(
            (shard, command) -> replies.put(shard, (shard == 0 ? primary : other).apply(command)));
    return run.next(replies);
  }

  private void assertRows(String value) {
    assertEquals(value, primary.replica.get("k"));
    assertEquals(value, other.replica.get("k"));
  }

  private static List<Long> sums(WriteOutcome outcome) {
    outcome.getPartsList().forEach(part -> assertEquals(outcome.getVersion(), part.getVersion()));
    return outcome.getPartsList().stream().map(WriteOutcome::getNumber).toList();
  }

  private static LogVersion version(WriteOutcome outcome) {
    return (LogVersion) Version.parse(outcome.getVersion().toByteArray());
  }
}
