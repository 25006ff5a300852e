package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.AttemptId;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.log.v1.TransactionStep;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.ClaimIndex;
import io.capstan.server.core.transaction.Steps;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A shard's side of the commit protocol (protocols/transactions.md R22): its intents, and the
 * decisions of the attempts whose primary it is. All records are mirrored in memory. Confined to
 * the apply thread.
 */
public final class TransactionTable {
  /** The records that changed. An empty value is a deletion. */
  public record Changes(
      Map<AttemptId, Optional<Intent>> intents, Map<AttemptId, Optional<CommitRecord>> commits) {
    private static final Changes NONE = new Changes(Map.of(), Map.of());

    public boolean isEmpty() {
      return intents.isEmpty() && commits.isEmpty();
    }
  }

  /**
   * The context in which a command is applied.
   *
   * @param index the entry's log index, which can differ from the index in its versions
   * @param dropped the incarnations of the dropped keyspaces
   * @param raiseVersions makes the shard's later versions higher than the given one
   */
  record At(
      long index,
      LogVersion version,
      long nowMillis,
      MutableRows rows,
      Set<Integer> dropped,
      Consumer<LogVersion> raiseVersions) {
    WriteOutcome.Builder withVersion(WriteOutcome outcome) {
      return outcome.toBuilder().setVersion(ByteString.copyFrom(version.toBytes()));
    }
  }

  private final Map<AttemptId, Intent> intents = new HashMap<>();
  private final Map<AttemptId, CommitRecord> commits = new HashMap<>();
  private final ClaimIndex<AttemptId> locks = new ClaimIndex<>();
  private Changes changes = new Changes(new HashMap<>(), new HashMap<>());
  private long abortedBelow;
  private long lastIntent;

  void restore(AppliedRecord row) {
    abortedBelow = row.getAbortedBelow();
    lastIntent = row.getLastIntent();
  }

  void save(AppliedRecord.Builder row) {
    row.setAbortedBelow(abortedBelow).setLastIntent(lastIntent);
  }

  /** Adds a new or stored intent. */
  public void add(Intent intent) {
    intents.put(intent.getAttempt(), intent);
    locks.add(intent.getAttempt(), Claim.of(intent));
    changes.intents.put(intent.getAttempt(), Optional.of(intent));
  }

  /** Adds a new or stored commit record. */
  public void add(CommitRecord commit) {
    commits.put(commit.getAttempt(), commit);
    changes.commits.put(commit.getAttempt(), Optional.of(commit));
  }

  /** Returns the changes since the last call. */
  public Changes takeChanges() {
    Changes taken = changes;
    if (taken.isEmpty()) {
      return Changes.NONE;
    }
    changes = new Changes(new HashMap<>(), new HashMap<>());
    return taken;
  }

  /**
   * Returns the index of the latest intent with writes, or else of the first commit record. 0 means
   * that the shard has taken part in no write across shards.
   */
  public long lastIntent() {
    return lastIntent;
  }

  /** Returns true if an intent conflicts with the command. */
  boolean blocks(Command command) {
    return !intents.isEmpty() && !locks.conflicts(Claim.of(command)).isEmpty();
  }

  boolean hasCommitRecords() {
    return !commits.isEmpty();
  }

  /**
   * Applies a command of the protocol.
   *
   * @param decideOnce returns the request's recorded outcome, or else calls {@link #decide}
   */
  WriteOutcome apply(Command command, At at, Supplier<WriteOutcome> decideOnce) {
    TransactionCommand message = command.getTransaction();
    AttemptId attempt = message.getAttempt();
    message.getForgetList().forEach(this::forget);
    return switch (message.getKindCase()) {
      case PREPARE ->
          blocks(command) || intents.containsKey(attempt) ? Steps.CONFLICT : prepare(message, at);
      case DECIDE -> withCommit(decideOnce.get(), attempt);
      case INQUIRE -> inquire(attempt, at);
      case RESOLVE -> resolve(attempt, message.getResolve(), message.getVersion(), at);
      case CLEAN_UP -> Outcomes.DONE;
      case READ, PAUSE, KIND_NOT_SET ->
          throw new UnknownCommandException("unknown kind of transaction command");
    };
  }

  private WriteOutcome prepare(TransactionCommand message, At at) {
    Evaluation steps = evaluate(message, at);
    if (!steps.outcome().getApplied()) {
      return steps.outcome();
    }
    add(
        Intent.newBuilder()
            .setAttempt(message.getAttempt())
            .setIndex(at.index)
            .addAllLocks(steps.locks())
            .build());
    if (Steps.anyWrites(message.getStepsList())) {
      lastIntent = at.index;
    }
    return at.withVersion(steps.outcome()).setNumber(at.index).build();
  }

  /** Decides an attempt of a request that has no outcome yet, and whose keys are not locked. */
  WriteOutcome decide(TransactionCommand message, At at) {
    TransactionCommand.Decide decide = message.getDecide();
    if (!decide.getPrepared().getApplied()) {
      return decide.getPrepared();
    }
    if (message.hasAttempt() && message.getAttempt().getBegun() < abortedBelow) {
      return Steps.CONFLICT;
    }
    Evaluation steps = evaluate(message, at);
    if (!steps.outcome().getApplied()) {
      return steps.outcome();
    }
    WriteOutcome outcome =
        Steps.merge(
            decide.getPrepared(), message.getStepsList(), at.withVersion(steps.outcome()).build());
    write(steps.locks(), outcome.getVersion(), at);
    if (decide.getIntentsCount() > 0) {
      lastIntent = lastIntent == 0 ? at.index : lastIntent;
      add(
          CommitRecord.newBuilder()
              .setAttempt(message.getAttempt())
              .setVersion(outcome.getVersion())
              .addAllIntents(decide.getIntentsList())
              .build());
    }
    return Steps.decided(outcome);
  }

  private WriteOutcome inquire(AttemptId attempt, At at) {
    if (!commits.containsKey(attempt)) {
      // The upper limit ensures that no id can abort the attempts that begin after this entry.
      abortedBelow = Math.max(abortedBelow, Math.min(attempt.getBegun() + 1, at.index));
    }
    return withCommit(Outcomes.DONE, attempt);
  }

  private WriteOutcome withCommit(WriteOutcome outcome, AttemptId attempt) {
    CommitRecord commit = commits.get(attempt);
    return commit == null ? outcome : outcome.toBuilder().setCommit(commit).build();
  }

  private WriteOutcome resolve(AttemptId attempt, long committedIndex, ByteString version, At at) {
    Intent intent = intents.remove(attempt);
    if (intent != null) {
      locks.remove(attempt, Claim.of(intent));
      changes.intents.put(attempt, Optional.empty());
      if (intent.getIndex() == committedIndex) {
        write(intent.getLocksList(), version, at);
      }
    }
    return Outcomes.DONE;
  }

  private void forget(AttemptId attempt) {
    if (commits.remove(attempt) != null) {
      changes.commits.put(attempt, Optional.empty());
    }
  }

  private static Evaluation evaluate(TransactionCommand message, At at) {
    for (TransactionStep step : message.getStepsList()) {
      if (at.dropped.contains(step.getKeyspaceIncarnation())) {
        return Evaluation.failed(step, Outcomes.dropped(step.getKeyspaceIncarnation()));
      }
    }
    return Evaluation.of(
        message.getStepsList(),
        step -> at.rows.get(step.getKeyspaceIncarnation(), step.getWrite().getKey()),
        at.nowMillis);
  }

  private static void write(List<Intent.Lock> locks, ByteString decided, At at) {
    LogVersion version = (LogVersion) Version.parse(decided.toByteArray());
    if (version.compareTo(at.version) > 0) {
      at.raiseVersions.accept(version);
    }
    for (Intent.Lock lock : locks) {
      Effect effect =
          switch (lock.getEffectCase()) {
            case PUT ->
                new Effect.Store(new Row(0, lock.getExpiryMillis(), version, lock.getPut()));
            case DELETE -> Effect.REMOVE;
            case EFFECT_NOT_SET -> Effect.NONE;
          };
      if (!at.dropped.contains(lock.getKeyspaceIncarnation())) {
        at.rows.change(lock.getKeyspaceIncarnation(), lock.getKey(), effect);
      }
    }
  }
}
