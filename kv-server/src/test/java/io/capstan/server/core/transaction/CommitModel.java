package io.capstan.server.core.transaction;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.FindOutcome;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.strong.apply.PendingTransactions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One state of real shards, real {@link CommitRun}s and an unreliable network. A coordinator's
 * crash needs no transition, because any run may never take another step.
 *
 * @param unsent the requests that have not started; a retry is the same plan again
 * @param strays lost or duplicated commands, which may arrive at any later time
 * @param committed the transactions that have passed their commit point
 * @param faults the remaining number of timeouts and duplicates
 * @param recoveries the remaining number of recoveries, which may start at any time
 */
record CommitModel(
    List<ShardImage> shards,
    List<Plan> unsent,
    Set<Run> runs,
    Set<Message> strays,
    Set<Plan> committed,
    int faults,
    int recoveries) {
  private static final WriteOutcome TIMEOUT =
      WriteOutcome.newBuilder().setError(Failure.OUTCOME_UNKNOWN.proto()).build();

  /** A shard's transition function, which tests of the explorer itself replace. */
  interface Rules {
    ShardImage.Result apply(ShardImage shard, Command command);
  }

  record Run(CommitRun state, Map<Integer, WriteOutcome> replies) {}

  record Message(int shard, Command command, Plan plan) {}

  static CommitModel initial(int faults, int recoveries, Plan... requests) {
    return new CommitModel(
        Collections.nCopies(3, ShardImage.initial()),
        List.of(requests),
        Set.of(),
        Set.of(),
        Set.of(),
        faults,
        recoveries);
  }

  /** Adds a lookup of a request's outcome. */
  CommitModel withLookup(Plan plan) {
    return withStray(
        new Message(
            plan.primary(),
            plan.identity().toBuilder().setFindOutcome(FindOutcome.getDefaultInstance()).build(),
            plan),
        0);
  }

  List<CommitModel> successors(Rules rules) {
    List<CommitModel> next = new ArrayList<>();
    if (!unsent.isEmpty()) {
      next.add(start(false));
      next.add(start(true));
    }
    if (recoveries > 0) {
      unfinished()
          .forEach(run ->
              next.add(
                  new CommitModel(
                      shards,
                      unsent,
                      plus(runs, new Run(run, Map.of())),
                      strays,
                      committed,
                      faults,
                      recoveries - 1)));
    }
    for (Message stray : strays) {
      next.add(
          new CommitModel(shards, unsent, runs, minus(strays, stray), committed, faults, recoveries)
              .deliver(stray, null, rules));
    }
    for (Run run : runs) {
      for (Message message : unanswered(run)) {
        CommitModel delivered = deliver(message, run, rules);
        next.add(delivered);
        if (faults > 0) {
          next.add(reply(run, message.shard, TIMEOUT).withStray(message, 1));
        }
        if (faults > 0 && !message.command.getTransaction().hasDecide()) {
          next.add(delivered.withStray(message, 1));
        }
      }
    }
    return next;
  }

  /** Checks that each row that a STRONG read could see now is as in a serial execution. */
  void checkSafe() {
    for (int shard = 0; shard < shards.size(); shard++) {
      ShardImage image = shards.get(shard);
      long value = Long.parseLong(Objects.requireNonNullElse(image.replica.get("k"), "0"));
      boolean locked = image.pending().locks().blocks(Claim.ALL_SHARED);
      long unresolved = locked ? committedIntents(shard) : 0;
      assertEquals(expected(shard), value + unresolved, "a row differs from the serial execution");
    }
  }

  private long committedIntents(int shard) {
    return shards.get(shard).pending().locks().intents().stream()
        .filter(intent ->
            commitOf(intent, shard, shards.get(intent.getAttempt().getPrimary()).pending())
                .isPresent())
        .count();
  }

  /** Returns the commit record that names an intent. */
  static Optional<CommitRecord> commitOf(Intent intent, int shard, PendingTransactions primary) {
    var named =
        CommitRecord.Prepared.newBuilder().setShard(shard).setIndex(intent.getIndex()).build();
    return primary.commits().stream()
        .filter(commit ->
            commit.getAttempt().equals(intent.getAttempt())
                && commit.getIntentsList().contains(named))
        .findAny();
  }

  /** Runs the first request to its end, without faults. */
  CommitModel afterFirstRequest() {
    CommitModel model = start(false);
    while (!model.runs.isEmpty()) {
      Run run = model.runs.iterator().next();
      model = model.deliver(unanswered(run).get(0), run, ShardImage::apply);
    }
    return model;
  }

  CommitModel afterAllCrash() {
    return new CommitModel(shards, List.of(), Set.of(), Set.of(), committed, 0, 0);
  }

  /**
   * Checks that recovery alone removes every intent and commit record, and leaves the right rows.
   */
  void checkRecoverable(Rules rules) {
    Set<Run> all =
        unfinished().stream().map(run -> new Run(run, Map.of())).collect(Collectors.toSet());
    CommitModel model = new CommitModel(shards, List.of(), all, Set.of(), committed, 0, 0);
    while (!model.runs.isEmpty()) {
      model = model.successors(rules).get(0);
    }
    assertEquals(List.of(), model.unfinished());
    model.checkSafe();
  }

  private List<CommitRun> unfinished() {
    List<CommitRun> found = new ArrayList<>();
    for (int shard = 0; shard < shards.size(); shard++) {
      for (Intent intent : shards.get(shard).pending().locks().intents()) {
        found.add(CommitRun.recover(intent.getAttempt(), shard));
      }
      shards.get(shard).pending().commits().forEach(commit -> found.add(CommitRun.recover(commit)));
    }
    return found;
  }

  private long expected(int shard) {
    return committed.stream().filter(plan -> Steps.anyWrites(plan.steps(shard))).count();
  }

  private CommitModel start(boolean contended) {
    Plan plan = unsent.get(0);
    AttemptId id =
        AttemptId.newBuilder()
            .setPrimary(plan.primary())
            .setBegun(shards.get(plan.primary()).replica.index())
            .setNonce(unsent.size())
            .build();
    return new CommitModel(
        shards,
        unsent.subList(1, unsent.size()),
        plus(runs, new Run(CommitRun.start(id, plan, contended), Map.of())),
        strays,
        committed,
        faults,
        recoveries);
  }

  private static List<Message> unanswered(Run run) {
    return run.state.commands().entrySet().stream()
        .filter(sent -> !run.replies.containsKey(sent.getKey()))
        .map(sent -> new Message(sent.getKey(), sent.getValue(), run.state.plan()))
        .toList();
  }

  private CommitModel deliver(Message message, @Nullable Run sender, Rules rules) {
    ShardImage.Result result = rules.apply(shards.get(message.shard), message.command);
    boolean commits =
        message.command.getTransaction().hasDecide()
            && result.outcome().getApplied()
            && !committed.contains(message.plan);
    if (commits) {
      checkConditions(message.plan);
    }
    if (message.command.getTransaction().hasPrepare() && Steps.failedOnRows(result.outcome())) {
      assertFalse(holds(message.plan, message.shard), "a true condition has failed");
    }
    if (message.command.hasFindOutcome()) {
      assertEquals(committed.contains(message.plan), result.outcome().getApplied());
    }
    List<ShardImage> after = new ArrayList<>(shards);
    after.set(message.shard, result.image());
    CommitModel model =
        new CommitModel(
            after,
            unsent,
            runs,
            strays,
            commits ? plus(committed, message.plan) : committed,
            faults,
            recoveries);
    return sender == null ? model : model.reply(sender, message.shard, result.outcome());
  }

  private void checkConditions(Plan plan) {
    plan.stepsByShard()
        .keySet()
        .forEach(
            shard -> assertTrue(holds(plan, shard), "a condition is false at the commit point"));
  }

  private boolean holds(Plan plan, int shard) {
    TransactionStep step = plan.steps(shard).get(0);
    if (step.hasBounds()) {
      return expected(shard) < step.getBounds().getMax();
    }
    Write write = step.getWrite();
    return step.hasRange()
        ? expected(shard) == 0
        : !write.hasCheck() || write.getCheck().hasAbsent() == (expected(shard) == 0);
  }

  private CommitModel reply(Run run, int shard, WriteOutcome outcome) {
    Map<Integer, WriteOutcome> replies = new HashMap<>(run.replies);
    replies.put(shard, outcome);
    Run next = new Run(run.state, replies);
    while (next.state.stage() != CommitRun.Stage.DONE && unanswered(next).isEmpty()) {
      next = new Run(next.state.next(next.replies), Map.of());
    }
    WriteOutcome answer = next.state.outcome();
    if (!run.state.hasOutcome()
        && next.state.hasOutcome()
        && (answer.getApplied() || Steps.failedOnRows(answer))) {
      assertEquals(
          committed.contains(run.state.plan()),
          answer.getApplied(),
          "the client got a wrong outcome");
    }
    Set<Run> others = minus(runs, run);
    return new CommitModel(
        shards,
        unsent,
        next.state.stage() == CommitRun.Stage.DONE ? others : plus(others, next),
        strays,
        committed,
        faults,
        recoveries);
  }

  private CommitModel withStray(Message message, int cost) {
    return new CommitModel(
        shards, unsent, runs, plus(strays, message), committed, faults - cost, recoveries);
  }

  private static <T> Set<T> plus(Set<T> set, T element) {
    return Stream.concat(set.stream(), Stream.of(element)).collect(Collectors.toUnmodifiableSet());
  }

  private static <T> Set<T> minus(Set<T> set, T element) {
    return set.stream()
        .filter(other -> !other.equals(element))
        .collect(Collectors.toUnmodifiableSet());
  }
}
