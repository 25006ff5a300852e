package io.capstan.server.core.transaction;

import io.capstan.error.Failure;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;

/**
 * The coordinator's side of the commit protocol: the position of one attempt in its sequence of
 * steps. Immutable. A run may be abandoned at any point, and recoveries may overlap with it.
 *
 * <p>The driver sends all {@link #commands} of a stage, and passes their outcomes to {@link #next}.
 * A command that got no response has an outcome with an indefinite error.
 *
 * @param intents the shards that may hold an intent, each with the index to commit, or 0 to discard
 *     it
 * @param outcome the client's outcome, once the run {@link #hasOutcome}, with the commit record
 *     once that is known
 */
public record CommitRun(
    AttemptId attempt,
    Plan plan,
    Order order,
    Stage stage,
    SortedMap<Integer, Long> intents,
    WriteOutcome outcome) {
  /** The next action of a run. */
  public enum Stage {
    PREPARE,
    DECIDE,
    INQUIRE,
    RESOLVE,
    FORGET,
    DONE
  }

  /** The order in which an attempt takes its locks. Only a wait in id order cannot deadlock. */
  public enum Order {
    /** The other shards at once, and then the primary, all without waiting. */
    PARALLEL,
    /**
     * The other shards in id order, and then the primary, which needs no intent but cannot wait.
     */
    PRIMARY_LAST,
    /** All shards in id order. */
    BY_ID
  }

  /** Starts an attempt. A contended one waits for all its locks. */
  public static CommitRun start(AttemptId attempt, Plan plan, boolean contended) {
    return start(attempt, plan, contended ? Order.BY_ID : Order.PARALLEL);
  }

  /** Starts an attempt in the given order, or in one that waits more at no extra cost. */
  public static CommitRun start(AttemptId attempt, Plan plan, Order wanted) {
    Order order =
        wanted == Order.PARALLEL && plan.stepsByShard().size() == 2 ? Order.PRIMARY_LAST : wanted;
    if (order == Order.PRIMARY_LAST
        && (plan.stepsByShard().lastKey() == plan.primary() || !plan.writes())) {
      order = Order.BY_ID;
    }
    return new CommitRun(attempt, plan, order, Stage.PREPARE, new TreeMap<>(), Steps.NONE_YET);
  }

  /** Returns true if this stage's commands wait for their locks. */
  public boolean waits() {
    return order == Order.BY_ID || (order == Order.PRIMARY_LAST && stage == Stage.PREPARE);
  }

  /** Starts the recovery of an attempt that has left an intent in a shard. */
  public static CommitRun recover(AttemptId attempt, int shard) {
    return recovery(attempt, Map.of(shard, 0L));
  }

  /** Starts the recovery of an attempt that has left a commit record. */
  public static CommitRun recover(CommitRecord commit) {
    return recovery(commit.getAttempt(), Map.of()).resolve(commit, Steps.NONE_YET);
  }

  private static CommitRun recovery(AttemptId attempt, Map<Integer, Long> intents) {
    Plan unknown = new Plan(attempt.getPrimary(), Command.getDefaultInstance(), new TreeMap<>());
    return new CommitRun(
        attempt, unknown, Order.PARALLEL, Stage.INQUIRE, new TreeMap<>(intents), Steps.NONE_YET);
  }

  /** Returns true if the client can be answered. The remaining stages only clean up. */
  public boolean hasOutcome() {
    return stage != Stage.PREPARE && stage != Stage.DECIDE;
  }

  /** Returns this stage's commands, by shard. */
  public Map<Integer, Command> commands() {
    return switch (stage) {
      case PREPARE ->
          to(
              nextToPrepare(),
              shard ->
                  message().setPrepare(true).addAllSteps(plan.steps(shard)).setNoWait(!waits()));
      case DECIDE -> Map.of(plan.primary(), decision());
      case INQUIRE -> to(List.of(plan.primary()), shard -> message().setInquire(true));
      case RESOLVE ->
          to(
              intents.keySet(),
              shard ->
                  message()
                      .setResolve(intents.getOrDefault(shard, 0L))
                      .setVersion(outcome.getCommit().getVersion())
                      .setTimeMillis(outcome.getCommit().getTimeMillis()));
      case FORGET ->
          to(List.of(plan.primary()), shard -> message().setCleanUp(true).addForget(attempt));
      case DONE -> Map.of();
    };
  }

  /** Returns the run after this stage's commands have had the given outcomes, by shard. */
  public CommitRun next(Map<Integer, WriteOutcome> replies) {
    WriteOutcome primary = replies.getOrDefault(plan.primary(), WriteOutcome.getDefaultInstance());
    boolean allApplied = replies.values().stream().allMatch(WriteOutcome::getApplied);
    return switch (stage) {
      case PREPARE -> prepared(replies);
      case DECIDE -> decided(primary);
      case INQUIRE -> allApplied ? resolve(primary.getCommit(), outcome) : at(Stage.DONE);
      case RESOLVE -> at(allApplied && !toCommit().isEmpty() ? Stage.FORGET : Stage.DONE);
      case FORGET, DONE -> at(Stage.DONE);
    };
  }

  /** The primary needs an intent only if its keys are read, or locked before another shard's. */
  private List<Integer> nextToPrepare() {
    boolean decideLocks =
        plan.writes() && (order != Order.BY_ID || plan.stepsByShard().lastKey() == plan.primary());
    return plan.stepsByShard().keySet().stream()
        .filter(shard -> !intents.containsKey(shard) && !(decideLocks && shard == plan.primary()))
        .limit(waits() ? 1 : Long.MAX_VALUE)
        .toList();
  }

  private CommitRun prepared(Map<Integer, WriteOutcome> replies) {
    CommitRun run = this;
    for (var reply : new TreeMap<>(replies).entrySet()) {
      run = run.withVote(reply.getKey(), reply.getValue());
    }
    if (run.outcome.getApplied()) {
      return run.nextToPrepare().isEmpty() ? run.at(Stage.DECIDE) : run;
    }
    // A condition may have failed because an earlier attempt committed, which only the primary
    // knows.
    return plan.writes() && Steps.failedOnRows(run.outcome) ? run.at(Stage.DECIDE) : run.abort();
  }

  private CommitRun withVote(int shard, WriteOutcome vote) {
    List<TransactionStep> steps = plan.steps(shard);
    SortedMap<Integer, Long> held = new TreeMap<>(intents);
    if (!vote.getConflict() && !Steps.failedOnRows(vote)) {
      held.put(shard, Steps.anyWrites(steps) ? vote.getNumber() : 0);
    }
    WriteOutcome combined = outcome;
    if (outcome.getApplied() || Steps.failedOnRows(vote)) {
      combined = vote.getApplied() ? Steps.merge(outcome, steps, vote) : vote;
    }
    return new CommitRun(attempt, plan, order, stage, held, combined);
  }

  private Command decision() {
    TransactionCommand.Builder command = message().setNoWait(!waits());
    if (outcome.getApplied()) {
      command.addAllSteps(
          intents.containsKey(plan.primary()) ? List.of() : plan.steps(plan.primary()));
      command.getDecideBuilder().addAllIntents(toCommit());
    }
    return plan.decide(command, plan.writes() ? outcome : Steps.NONE_YET);
  }

  private List<CommitRecord.Prepared> toCommit() {
    return intents.entrySet().stream()
        .filter(intent -> intent.getValue() != 0)
        .map(intent ->
            CommitRecord.Prepared.newBuilder()
                .setShard(intent.getKey())
                .setIndex(intent.getValue())
                .build())
        .toList();
  }

  private CommitRun decided(WriteOutcome reply) {
    if (!plan.writes()) {
      return resolve(reply.getCommit(), reply.getApplied() ? outcome : definite(reply));
    }
    return isUnknown(reply)
        ? new CommitRun(attempt, plan, order, Stage.INQUIRE, intents, reply)
        : resolve(reply.getCommit(), reply);
  }

  /** Aborts an attempt whose decision was never sent. */
  private CommitRun abort() {
    return resolve(CommitRecord.getDefaultInstance(), definite(outcome));
  }

  /** Commits the intents that the record names, and discards all others. */
  private CommitRun resolve(CommitRecord commit, WriteOutcome result) {
    SortedMap<Integer, Long> decided = new TreeMap<>(intents);
    decided.replaceAll((shard, index) -> 0L);
    commit.getIntentsList().forEach(intent -> decided.put(intent.getShard(), intent.getIndex()));
    return new CommitRun(
        attempt, plan, order, Stage.RESOLVE, decided, result.toBuilder().setCommit(commit).build());
  }

  private static boolean isUnknown(WriteOutcome reply) {
    return reply.getErrorValue() != 0 && !Failure.of(reply.getError()).definite();
  }

  private static WriteOutcome definite(WriteOutcome reply) {
    return isUnknown(reply)
        ? reply.toBuilder().setError(Failure.UNAVAILABLE.proto()).build()
        : reply;
  }

  private CommitRun at(Stage next) {
    return new CommitRun(attempt, plan, order, next, intents, outcome);
  }

  private TransactionCommand.Builder message() {
    return TransactionCommand.newBuilder().setAttempt(attempt);
  }

  private Map<Integer, Command> to(
      Collection<Integer> shards, IntFunction<TransactionCommand.Builder> message) {
    // An aborted attempt keeps its reservation, because another one may follow.
    long reservation = outcome.getApplied() ? plan.identity().getReservation() : 0;
    Map<Integer, Command> commands = new TreeMap<>();
    Command.Builder command = Command.newBuilder().setReservation(reservation);
    if (stage == Stage.PREPARE && plan.identity().hasSummary()) {
      command.setSummary(plan.identity().getSummary());
    }
    shards.forEach(
        shard -> commands.put(shard, command.setTransaction(message.apply(shard)).build()));
    return commands;
  }
}
