package io.capstan.server.core.transaction;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.log.v1.Command;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import java.util.ArrayDeque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Every interleaving of a bounded number of transactions, retries, timeouts, duplicates and
 * recoveries.
 */
class CommitExplorerTest {
  private static final Plan TRANSFER = Plans.of(1, "0+ 1+");
  private static final Plan SKEW = Plans.of(1, "0+ 1!");
  private static final Plan OPPOSITE_SKEW = Plans.of(1, "1+ 0!");

  @Test
  void oneTransactionSurvivesFaultsAndRecovery() {
    assertSafe(CommitModel.initial(1, 1, TRANSFER).withLookup(TRANSFER));
  }

  @Test
  void aRetryAppliesOnce() {
    assertSafe(CommitModel.initial(0, 1, TRANSFER, TRANSFER));
  }

  @Test
  void writeSkewIsImpossible() {
    assertSafe(CommitModel.initial(0, 1, SKEW, OPPOSITE_SKEW));
  }

  @Test
  void phantomsAreImpossible() {
    assertSafe(phantoms(0, 0));
  }

  @Test
  void onlyOneOfTwoIncrementsGetsTheLastUnit() {
    assertSafe(onExistingRows(0, 0, "0<9 1<3", "1<3 0<9"));
  }

  @Tag("slow")
  @Test
  void rangeLocksSurviveAFaultAndARecovery() {
    assertSafe(phantoms(1, 1));
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "0<9 1<3, 1<3 0<9",
    "0<4 1<4, 1<4 0<4",
    "0<9 1<3, 0<9 1<3",
    "0<4 1<4, 0<4 1<4",
    "0<3 1<3, 1+ 0?"
  })
  void sharedIncrementsSurviveAFaultOrARecovery(String first, String second) {
    assertSafe(onExistingRows(1, 0, first, second));
    assertSafe(onExistingRows(0, 1, first, second));
  }

  @Test
  void findsARangeThatTakesNoLock() {
    assertUnsafe(
        phantoms(0, 0),
        (shard, command) ->
            command.getTransaction().getStepsList().stream().anyMatch(TransactionStep::hasRange)
                ? forgotten(shard, command)
                : shard.apply(command));
  }

  @Test
  void findsABoundThatFailsBecauseOfAPendingIncrement() {
    assertUnsafe(
        onExistingRows(0, 0, "0<9 1<3", "2+ 1<3"),
        (shard, command) ->
            shard.apply(command).outcome().getEscalate()
                ? new ShardImage.Result(shard, WriteOutcome.getDefaultInstance())
                : shard.apply(command));
  }

  /** Equal plans with the same primary are one request and its retry. */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({"0+ 1+, 0+ 1+", "0+ 1+, 1+ 0+", "0+ 1!, 1+ 0!", "0! 1?, 1+ 0+", "0! 1+, 1+ 0+"})
  void twoRequestsSurviveAFaultAndARecovery(String first, String second) {
    assertSafe(CommitModel.initial(1, 1, Plans.of(1, first), Plans.of(1, second)));
  }

  @Tag("slow")
  @Test
  void threeShardsSurviveTwoFaults() {
    assertSafe(CommitModel.initial(2, 1, Plans.of(1, "1+ 0+ 2+")));
  }

  @Tag("slow")
  @Test
  void recoveriesMayOverlap() {
    assertSafe(CommitModel.initial(2, 2, TRANSFER));
  }

  @Test
  void findsAnInquiryThatDoesNotAbort() {
    assertUnsafe(
        CommitModel.initial(0, 1, TRANSFER),
        (shard, command) ->
            command.getTransaction().hasInquire()
                ? forgotten(shard, command)
                : shard.apply(command));
  }

  @Test
  void findsAConditionThatTakesNoLock() {
    assertUnsafe(
        CommitModel.initial(0, 0, SKEW, OPPOSITE_SKEW),
        (shard, command) ->
            command.getTransaction().hasPrepare()
                    && !Steps.anyWrites(command.getTransaction().getStepsList())
                ? forgotten(shard, command)
                : shard.apply(command));
  }

  @Test
  void findsAResolutionThatIgnoresTheIndex() {
    assertUnsafe(
        CommitModel.initial(1, 0, TRANSFER),
        (shard, command) -> {
          Command.Builder changed = command.toBuilder();
          if (command.getTransaction().getResolve() != 0) {
            shard
                .pending()
                .locks()
                .intents()
                .forEach(intent -> changed.getTransactionBuilder().setResolve(intent.getIndex()));
          }
          return shard.apply(changed.build());
        });
  }

  @Test
  void findsADecisionWithoutDeduplication() {
    assertUnsafe(
        CommitModel.initial(0, 0, TRANSFER, TRANSFER),
        (shard, command) -> shard.apply(command.toBuilder().clearSession().build()));
  }

  private static CommitModel phantoms(int faults, int recoveries) {
    return CommitModel.initial(faults, recoveries, Plans.of(1, "0+ 1#"), Plans.of(1, "1+ 0#"));
  }

  /** Starts with the value 1 in shards 0 and 1, so that increments can share their locks. */
  private static CommitModel onExistingRows(
      int faults, int recoveries, String first, String second) {
    return CommitModel.initial(
            faults, recoveries, TRANSFER, Plans.of(2, first), Plans.of(2, second))
        .afterFirstRequest();
  }

  private static ShardImage.Result forgotten(ShardImage shard, Command command) {
    return new ShardImage.Result(shard, shard.apply(command).outcome());
  }

  private static void assertUnsafe(CommitModel initial, CommitModel.Rules rules) {
    assertThrows(AssertionError.class, () -> explore(initial, rules));
  }

  private static void assertSafe(CommitModel initial) {
    Set<CommitModel> states = explore(initial, ShardImage::apply);
    System.out.println(states.size() + " states");
    initial.unsent().stream()
        .filter(Plan::writes)
        .forEach(plan ->
            assertTrue(
                states.stream().anyMatch(state -> state.committed().contains(plan)),
                "a transaction never commits"));
  }

  private static Set<CommitModel> explore(CommitModel initial, CommitModel.Rules rules) {
    Set<CommitModel> seen = new HashSet<>();
    Set<CommitModel> recoverable = new HashSet<>();
    ArrayDeque<CommitModel> open = new ArrayDeque<>(List.of(initial));
    while (!open.isEmpty()) {
      CommitModel model = open.remove();
      if (recoverable.add(model.afterAllCrash())) {
        model.checkSafe();
        model.checkRecoverable(rules);
      }
      model.successors(rules).stream().filter(seen::add).forEach(open::add);
    }
    return seen;
  }
}
