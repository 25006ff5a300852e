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
import io.capstan.server.core.ChangeCapture.Commit;
import io.capstan.server.core.transaction.Claim;
import io.capstan.server.core.transaction.ClaimIndex;
import io.capstan.server.core.transaction.Steps;
import io.capstan.v1.FeedTransaction;
import io.capstan.version.LogVersion;
import io.capstan.version.Version;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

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
   * @param format3 true if records may have the fields that release 3 would not store
   * @param format4 true if steps that only read a row with a TTL share its lock
   * @param dropped the incarnations of the dropped keyspaces
   * @param raiseVersions makes the shard's later versions higher than the given one
   */
  record At(
      long index,
      LogVersion version,
      ShardTime time,
      boolean format3,
      boolean format4,
      MutableRows rows,
      ShardFeeds feeds,
      ShardFences fences,
      Set<Integer> dropped,
      Consumer<LogVersion> raiseVersions) {
    /** Adds the lowest version and commit time that this shard allows. */
    WriteOutcome.Builder withProposal(WriteOutcome outcome) {
      return outcome.toBuilder()
          .setVersion(ByteString.copyFrom(version.toBytes()))
          .setTimeMillis(clockMillis());
    }

    long clockMillis() {
      return format3 ? feeds.clockMillis(time) : 0;
    }
  }

  // Ordered, because the hash of a message differs between JVMs, and simulations must repeat.
  private final Map<AttemptId, Intent> intents = new LinkedHashMap<>();
  private final Map<AttemptId, CommitRecord> commits = new HashMap<>();
  private final ClaimIndex<AttemptId> locks = new ClaimIndex<>();
  private final Escrow escrow = new Escrow();
  private final ExpiringChecks expiring = new ExpiringChecks();
  private final RangeScans ranges = new RangeScans();
  private Changes changes = new Changes(new LinkedHashMap<>(), new LinkedHashMap<>());
  private long abortedBelow;
  private long lastIntent;

  void restore(AppliedRecord row) {
    abortedBelow = row.getAbortedBelow();
    lastIntent = row.getLastIntent();
  }

  void save(AppliedRecord.Builder row) {
    row.setAbortedBelow(abortedBelow).setLastIntent(lastIntent);
  }

  void beginEntry() {
    ranges.beginEntry();
  }

  /** Makes the locks of expired rows exclusive. Called whenever shard time has advanced. */
  void advanceTo(long nowMillis) {
    for (Intent promoted : expiring.promote(intents.values(), nowMillis)) {
      var unused = remove(promoted.getAttempt());
      add(promoted);
    }
  }

  /** Adds a new or stored intent. */
  public void add(Intent intent) {
    intents.put(intent.getAttempt(), intent);
    locks.add(intent.getAttempt(), Claim.of(intent));
    escrow.add(intent);
    expiring.add(intent);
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
    changes = new Changes(new LinkedHashMap<>(), new LinkedHashMap<>());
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
    return !intents.isEmpty() && blocks(Claim.of(command));
  }

  boolean blocks(Claim claim) {
    return !locks.conflicts(claim).isEmpty();
  }

  /** Returns the lowest commit time that an intent can get, or {@link Long#MAX_VALUE}. */
  long oldestIntentMillis() {
    long oldest = Long.MAX_VALUE;
    for (Intent intent : intents.values()) {
      oldest = Math.min(oldest, intent.getTimeMillis());
    }
    return oldest;
  }

  Collection<Intent> intents() {
    return intents.values();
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
    if (message.getRenewSums()) {
      renewSums(attempt, at);
    }
    return switch (message.getKindCase()) {
      case PREPARE ->
          blocks(command) || intents.containsKey(attempt)
              ? conflict(message)
              : prepare(command, at);
      case DECIDE -> withCommit(decideOnce.get(), attempt);
      case INQUIRE -> inquire(attempt, at);
      case RESOLVE -> resolve(message, at);
      case CLEAN_UP -> Outcomes.DONE;
      case READ, PAUSE, RESERVE, UNRESERVE, KIND_NOT_SET ->
          throw new UnknownCommandException("unknown kind of transaction command");
    };
  }

  /** Increments of a row with a TTL never share its lock, so they must queue instead of racing. */
  private WriteOutcome conflict(TransactionCommand prepare) {
    Claim increments =
        Claim.of(prepare.getStepsList().stream().filter(TransactionStep::hasBounds).toList());
    boolean expires =
        locks.conflicts(increments).stream()
            .flatMap(holder -> Objects.requireNonNull(intents.get(holder)).getLocksList().stream())
            .anyMatch(lock ->
                lock.getExpiryMillis() != 0 && increments.keys().containsKey(Claim.Key.of(lock)));
    return expires ? Steps.ESCALATE : Steps.CONFLICT;
  }

  private WriteOutcome prepare(Command command, At at) {
    TransactionCommand message = command.getTransaction();
    var previous = at.feeds.previous().admit(message.getStepsList(), intents.values(), at.rows);
    Evaluation steps = evaluate(message, previous, at);
    if (!steps.outcome().getApplied()) {
      return steps.outcome();
    }
    Quota.Admission indexes = IndexAdmission.admitIntent(steps.locks(), intents.values(), at.rows);
    if (indexes.refusal() != null) {
      return indexes.refusal();
    }
    Intent.Builder intent =
        Intent.newBuilder()
            .setAttempt(message.getAttempt())
            .setIndex(at.index)
            .setPreviousBytes(previous.cost())
            .setIndexWork(indexes.cost())
            .setTimeMillis(at.clockMillis());
    if (command.hasSummary()) {
      intent.setSummary(command.getSummary());
    }
    for (TransactionStep step : message.getStepsList()) {
      if (step.hasRange()) {
        intent
            .addRangesBuilder()
            .setKeyspaceIncarnation(step.getKeyspaceIncarnation())
            .setKeys(step.getRange().getKeys());
      }
    }
    add(intent.addAllLocks(steps.locks()).build());
    if (Steps.anyWrites(message.getStepsList())) {
      lastIntent = at.index;
    }
    return at.withProposal(steps.outcome()).setNumber(at.index).build();
  }

  /** Decides an attempt of a request that has no outcome yet, and whose keys are not locked. */
  WriteOutcome decide(Command command, At at) {
    TransactionCommand message = command.getTransaction();
    TransactionCommand.Decide decide = message.getDecide();
    if (!decide.getPrepared().getApplied()) {
      return decide.getPrepared();
    }
    if (message.hasAttempt() && message.getAttempt().getBegun() < abortedBelow) {
      return Steps.CONFLICT;
    }
    var previous = at.feeds.previous().admit(message.getStepsList(), List.of(), at.rows);
    Evaluation steps = evaluate(message, previous, at);
    if (!steps.outcome().getApplied()) {
      return steps.outcome();
    }
    WriteOutcome refusal = IndexAdmission.admitCommit(steps.locks(), at.rows.indexes()).refusal();
    if (refusal != null) {
      return refusal;
    }
    WriteOutcome outcome =
        Steps.merge(
            decide.getPrepared(), message.getStepsList(), at.withProposal(steps.outcome()).build());
    write(
        steps.locks(),
        new Commit(
            message.getAttempt(),
            command.getSummary(),
            version(outcome.getVersion()),
            outcome.getTimeMillis()),
        at);
    if (decide.getIntentsCount() > 0) {
      lastIntent = lastIntent == 0 ? at.index : lastIntent;
      add(
          CommitRecord.newBuilder()
              .setAttempt(message.getAttempt())
              .setVersion(outcome.getVersion())
              .setTimeMillis(outcome.getTimeMillis())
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

  private WriteOutcome resolve(TransactionCommand message, At at) {
    Intent intent = remove(message.getAttempt());
    if (intent != null && intent.getIndex() == message.getResolve()) {
      write(
          intent.getLocksList(),
          new Commit(
              message.getAttempt(),
              intent.getSummary(),
              version(message.getVersion()),
              message.getTimeMillis()),
          at);
    }
    return Outcomes.DONE;
  }

  private @Nullable Intent remove(AttemptId attempt) {
    Intent intent = intents.remove(attempt);
    if (intent != null) {
      locks.remove(attempt, Claim.of(intent));
      escrow.remove(intent);
      changes.intents.put(attempt, Optional.empty());
    }
    return intent;
  }

  /** Adds 0 to each row, which skips the versions that snapshots have given to pending sums. */
  private void renewSums(AttemptId attempt, At at) {
    List<Intent.Lock> zeros =
        intents.getOrDefault(attempt, Intent.getDefaultInstance()).getLocksList().stream()
            .filter(Intent.Lock::hasAddition)
            .map(lock ->
                lock.toBuilder().setAddition(lock.getAddition().toBuilder().clearDelta()).build())
            .toList();
    write(zeros, new Commit(attempt, FeedTransaction.getDefaultInstance(), at.version, 0), at);
  }

  private void forget(AttemptId attempt) {
    if (commits.remove(attempt) != null) {
      changes.commits.put(attempt, Optional.empty());
    }
  }

  private Evaluation evaluate(TransactionCommand message, Quota.Admission previous, At at) {
    List<TransactionStep> steps = message.getStepsList();
    boolean hasRanges = false;
    for (TransactionStep step : steps) {
      if (at.dropped.contains(step.getKeyspaceIncarnation())) {
        return Evaluation.failed(step, Outcomes.dropped(step.getKeyspaceIncarnation()));
      }
      WriteOutcome fenced = at.fences.refusal(step);
      if (fenced != null) {
        return Evaluation.failed(step, fenced);
      }
      if (Steps.writes(step) && at.rows.indexes().refusesWrites(step.getKeyspaceIncarnation())) {
        return Evaluation.failed(step, Outcomes.INDEXES_BUSY);
      }
      hasRanges |= step.hasRange();
    }
    if (previous.refusal() != null) {
      return new Evaluation(previous.refusal(), List.of());
    }
    var context = new Evaluation.Context(at.time, at.version, escrow, at.format3, at.format4);
    Evaluation keys =
        Evaluation.of(
            steps,
            step -> at.rows.get(step.getKeyspaceIncarnation(), step.getWrite().getKey()),
            context);
    return hasRanges && keys.outcome().getApplied()
        ? ranges.validate(steps, keys, at.rows, context)
        : keys;
  }

  private static LogVersion version(ByteString decided) {
    return (LogVersion) Version.parse(decided.toByteArray());
  }

  /** Applies committed locks. The commit time never moves shard time, which would expire rows. */
  private void write(List<Intent.Lock> committed, Commit commit, At at) {
    ChangeCapture capture = new ChangeCapture(at.feeds, at.time, at.rows);
    at.feeds.raiseClock(commit.timeMillis(), at.time);
    LogVersion highest = commit.version();
    for (Intent.Lock lock : committed) {
      int keyspace = lock.getKeyspaceIncarnation();
      if (at.dropped.contains(keyspace)) {
        continue;
      }
      Effect effect =
          lock.hasAddition()
              ? escrow.commit(lock, at.rows.get(keyspace, lock.getKey()), at.version)
              : IntentEffects.replacement(lock, commit.version(), commit.timeMillis());
      capture.commit(commit, committed.get(0), lock, effect);
      at.rows.change(keyspace, lock.getKey(), effect);
      if (effect instanceof Effect.Store store
          && store.row().version() instanceof LogVersion own
          && own.compareTo(highest) > 0) {
        highest = own;
      }
    }
    if (highest.compareTo(at.version) > 0) {
      at.raiseVersions.accept(highest);
    }
  }
}
