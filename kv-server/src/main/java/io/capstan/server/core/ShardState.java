package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.IndexConfig;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.OwnershipRecord;
import io.capstan.log.v1.Puts;
import io.capstan.log.v1.RaiseVersions;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.SessionTable.Eviction;
import io.capstan.server.core.history.History;
import io.capstan.server.core.history.Records;
import io.capstan.server.core.migration.Ownership;
import io.capstan.server.core.transaction.Steps;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine of a STRONG shard. It holds the shard time, the client sessions, the
 * served slices, the unfinished transactions, the change feeds and the set of dropped keyspaces,
 * and is the only place where log entries change this state and the rows. Confined to the apply
 * thread.
 *
 * <p>Commands are applied sequentially, as if each were a separate entry. Writes, batches and range
 * deletes are deduplicated. The session lookup precedes the keyspace check, so a retry of a write
 * applied before a drop gets its original outcome (writes.md R6, state-machine.md R8). Looking up
 * the outcome of an unapplied write fences its request id. All other commands are safe to repeat.
 *
 * <p>The state is undefined after an exception.
 */
public final class ShardState {

  /** The maximum time between entries while leases exist. Bounds a lease's gain in a failover. */
  private static final long LEASE_TICK_MILLIS = 5000;

  /**
   * The maximum size of the values that one entry's touches copy. The entry's size limit does not
   * cover them, because they come from the store.
   */
  private static final int TOUCHED_BYTES_MAX = 16 << 20;

  private ShardTime time = ShardTime.ZERO;
  private long versionOffset;
  private @Nullable OwnershipRecord ownership;
  // The row limit of each range delete in the entry being applied.
  private int rangeRowsMax;
  private long touchedBytes;
  // Whether outcomes of the entry being applied may have fields that release 2 would not record.
  private boolean format2;
  // The same for the records of transactions, and release 3.
  private boolean format3;
  // The same for locks and touches, and release 4.
  private boolean format4;
  private long entryIndex;
  // The commands of the entry being applied whose files have met a lock.
  private final List<Command> blockedFiles = new ArrayList<>();
  private final ShardSessions sessions = new ShardSessions();
  private final Histories histories = new Histories();
  private final IdempotencyTable idempotency = new IdempotencyTable();
  private final TransactionTable transactions = new TransactionTable();
  private final ShardLoads loads = new ShardLoads();
  private final ShardFences fences = new ShardFences();
  private final ShardFeeds feeds = new ShardFeeds();
  private Map<Integer, History.Added> added = Map.of();
  private Map<Integer, History.Added> addedToFeeds = Map.of();
  private final TreeSet<Integer> droppedKeyspaces = new TreeSet<>(Integer::compareUnsigned);

  public ShardState() {}

  /** Restores the state. The caller must then call {@link #restoreSession} for each session. */
  public static ShardState fromRecord(AppliedRecord row) {
    ShardState state = new ShardState();
    state.time = ShardTime.of(row);
    state.transactions.restore(row);
    state.loads.restore(row);
    state.fences.restore(row);
    state.feeds.setClock(row.getCommitClockMillis());
    state.versionOffset = row.getVersionOffset();
    state.ownership = row.hasOwnership() ? row.getOwnership() : null;
    state.droppedKeyspaces.addAll(row.getDroppedKeyspacesList());
    return state;
  }

  public void restoreSession(SessionKey session, SessionRecord row) {
    sessions.restore(session, row);
  }

  public void restoreHistory(int keyspaceIncarnation, HistoryHead head) {
    histories.restore(keyspaceIncarnation, head);
  }

  public void restoreIdempotency(int keyspaceIncarnation, Records records) {
    idempotency.restore(keyspaceIncarnation, records);
  }

  /** Returns the revisions that the last entry added, by keyspace. */
  public Map<Integer, History.Added> added() {
    return added;
  }

  /** Returns the positions that the last entry added to each feed whose head it changed. */
  public Map<Integer, History.Added> addedToFeeds() {
    return addedToFeeds;
  }

  public ShardFeeds feeds() {
    return feeds;
  }

  /**
   * Returns the wall time at which histories, idempotency keys or feeds next need an entry, or
   * {@link Long#MAX_VALUE}.
   */
  public long dueMillis() {
    long due =
        Math.min(
            time.leaseToWall(histories.dueMillis()),
            time.toWall(Math.min(idempotency.dueMillis(), feeds.dueMillis())));
    return histories.hasLeases()
        ? Math.min(due, time.toWall(time.millis()) + LEASE_TICK_MILLIS)
        : due;
  }

  public ShardTime time() {
    return time;
  }

  /**
   * Prepares the state for a log that continues at a later index, after a recovery.
   *
   * @return an entry for that index, which raises the versions and the revisions of these keyspaces
   */
  public ShardEntry skipTo(
      long lastIndex, long nextIndex, Collection<Integer> historyKeyspaces, long wallMillis) {
    long highest = Math.max(lastIndex + versionOffset, histories.highestRevision());
    versionOffset -= nextIndex - lastIndex - 1;
    feeds.bypass(feeds.heads().keySet());
    // The recovering machine's clock is unchecked, so it must not advance shard time.
    ShardEntry.Builder entry = ShardEntry.newBuilder();
    entry
        .addCommandsBuilder()
        .getRaiseVersionsBuilder()
        .setFloor(VersionFloor.above(highest, wallMillis))
        .addAllHistories(historyKeyspaces);
    return entry.build();
  }

  /** Returns the served slices, or null if the shard has taken part in no migration. */
  public @Nullable OwnershipRecord ownership() {
    return ownership;
  }

  public TransactionTable transactions() {
    return transactions;
  }

  public ShardLoads loads() {
    return loads;
  }

  public ShardFences fences() {
    return fences;
  }

  public int sessionCount() {
    return sessions.size();
  }

  public int droppedCount() {
    return droppedKeyspaces.size();
  }

  /** Returns the incarnations of the keyspaces whose drop this shard has applied. */
  public Set<Integer> droppedKeyspaces() {
    return Set.copyOf(droppedKeyspaces);
  }

  /** Returns the persistent form of the state, excluding sessions, as of the given entry. */
  public AppliedRecord toRecord(long term, long index) {
    AppliedRecord.Builder row =
        AppliedRecord.newBuilder()
            .setTerm(term)
            .setIndex(index)
            .setShardTimeMillis(time.millis())
            .setTimeOffsetMillis(time.offsetMillis())
            .setLeasePauseMillis(time.leasePauseMillis())
            .setVersionOffset(versionOffset);
    if (!droppedKeyspaces.isEmpty()) {
      row.addAllDroppedKeyspaces(droppedKeyspaces);
    }
    transactions.save(row);
    loads.save(row);
    fences.save(row);
    if (feeds.anyRuns()) {
      long clock = feeds.clockMillis(time);
      row.setCommitClockMillis(clock)
          .setCompleteMillis(Math.min(clock, transactions.oldestIntentMillis()));
    }
    return (ownership == null ? row : row.setOwnership(ownership)).build();
  }

  /** See {@link SessionTable#takeChanges}. */
  public void takeSessionChanges(BiConsumer<SessionKey, Optional<SessionRecord>> action) {
    sessions.takeChanges(action);
  }

  /**
   * Applies one entry.
   *
   * @param index the entry's index, which must be higher than that of every earlier entry
   * @return one outcome per command, in order; the outcome of opening a session has the id in its
   *     number field
   */
  public List<WriteOutcome> apply(ShardEntry entry, long index, MutableRows rows) {
    EntryBudget budget = EntryBudget.of(entry, index);
    boolean hasLeases = histories.hasLeases();
    time =
        hasLeases && histories.stalled()
            ? time.advanceWithLeasesPaused(entry)
            : time.advance(entry, hasLeases);
    transactions.advanceTo(time.millis());
    sessions.expire(time.millis());
    int expiredMax = budget.expiredRows();
    feeds.begin(time, rows);
    rows.expire(
        time.millis(), expiredMax, new FeedExpiries(capture(rows), ownership, transactions));
    idempotency.expire(time.millis(), expiredMax, rows);
    histories.begin(time.leaseMillis(), index + versionOffset, EntryCodec.isFormat3(entry), rows);
    rangeRowsMax = budget.rowsPerRange();
    touchedBytes = 0;
    format2 = EntryCodec.isFormat2(entry);
    format3 = EntryCodec.isFormat3(entry);
    format4 = EntryCodec.isFormat4(entry);
    transactions.beginEntry();
    entryIndex = index;
    List<WriteOutcome> outcomes = new ArrayList<>(entry.getCommandsCount());
    int position = 0;
    for (Command command : entry.getCommandsList()) {
      LogVersion at = new LogVersion(index + versionOffset, position);
      outcomes.add(apply(command, at, entry, rows));
      position += PutPacks.positions(command);
    }
    added = histories.finish();
    addedToFeeds = feeds.finish(time, rows);
    return outcomes;
  }

  private WriteOutcome apply(Command command, LogVersion at, ShardEntry entry, MutableRows rows) {
    if (ownership != null && !Footprint.isWithin(Footprint.of(command), ownership.getServed())) {
      return command.hasPuts() ? applySingly(command, at, entry, rows) : Outcomes.MIGRATING;
    }
    return switch (command.getKindCase()) {
      case WRITE, BATCH, DELETE_RANGE, HISTORY -> deduplicatedWrite(command, at, rows);
      case PUTS ->
          admitsAll(command, at, rows)
              ? putAll(command, at, rows)
              : applySingly(command, at, entry, rows);
      case OPEN_SESSION -> openSession(command.getUser(), at);
      case DROP_KEYSPACE -> dropKeyspace(command.getKeyspaceIncarnation(), rows);
      case RESET_TIME -> {
        long clockBefore = feeds.clockMillis(time);
        time = time.reset(entry.getTimeMillis());
        feeds.resetClock(clockBefore, time, rows);
        yield Outcomes.DONE;
      }
      case RAISE_VERSIONS -> raiseVersions(command.getRaiseVersions(), at, rows);
      case LOAD -> load(command, at);
      case CONFIGURE_FEED -> configureFeed(command, rows);
      case CONFIGURE_INDEXES, BUILD_INDEX -> index(command, rows);
      case MARK -> Outcomes.DONE;
      case FIND_OUTCOME -> sessions.once(command, time.millis(), () -> Outcomes.FENCED);
      case TRANSACTION ->
          transactions.apply(
              command, context(at, rows), () -> deduplicatedWrite(command, at, rows));
      case MIGRATION ->
          awaitsTransactions(command) ? Steps.CONFLICT : migrate(command.getMigration(), at, rows);
      case ADOPT_SESSION -> {
        sessions.adopt(command, time.millis());
        yield Outcomes.DONE;
      }
      case FENCE_WRITES, IMPORT_ROWS -> convert(command, at, rows);
      case KIND_NOT_SET -> throw new UnknownCommandException("unknown kind of command");
    };
  }

  /** Returns true, and records the outcomes, if every put of a pack must be written. */
  private boolean admitsAll(Command pack, LogVersion first, MutableRows rows) {
    return !droppedKeyspaces.contains(pack.getKeyspaceIncarnation())
        && fences.refusal(pack.getKeyspaceIncarnation()) == null
        && !feeds.previous().areRecorded(pack.getKeyspaceIncarnation())
        && !transactions.blocks(pack)
        && IndexAdmission.admitsAll(pack.getKeyspaceIncarnation(), pack.getPuts(), rows.indexes())
        && (pack.getSession() == 0 || sessions.rememberIfAllNew(pack, first, time.millis()));
  }

  private WriteOutcome putAll(Command pack, LogVersion first, MutableRows rows) {
    Puts puts = pack.getPuts();
    long expiryMillis = Transition.expiry(time.millis(), puts.getTtlMillis());
    for (int i = 0; i < puts.getKeysCount(); i++) {
      LogVersion at = PutPacks.following(first, i);
      Effect effect = new Effect.Store(new Row(0, expiryMillis, at, puts.getValues(i)));
      if (feeds.anyRuns()) {
        capture(rows).put(pack.getKeyspaceIncarnation(), puts.getKeys(i), effect, at);
      }
      rows.change(pack.getKeyspaceIncarnation(), puts.getKeys(i), effect);
    }
    return Outcomes.written(first);
  }

  private WriteOutcome applySingly(
      Command pack, LogVersion first, ShardEntry entry, MutableRows rows) {
    WriteOutcome.Builder outcome = WriteOutcome.newBuilder();
    for (Command put : PutPacks.singles(pack)) {
      outcome.addParts(apply(put, PutPacks.following(first, outcome.getPartsCount()), entry, rows));
    }
    return outcome.build();
  }

  private WriteOutcome configureFeed(Command command, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (!droppedKeyspaces.contains(keyspace)) {
      feeds.reconfigure(keyspace, time, rows, feed -> feed.configure(command.getConfigureFeed()));
    }
    return Outcomes.DONE;
  }

  private WriteOutcome index(Command command, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (droppedKeyspaces.contains(keyspace)) {
      return Outcomes.DONE;
    }
    IndexConfig config = command.getConfigureIndexes();
    int number;
    if (command.hasBuildIndex()) {
      number = rows.indexes().build(keyspace, command.getBuildIndex().getRowsMax());
    } else if (IndexAdmission.admitsConfig(keyspace, config, transactions.intents(), rows)) {
      number = rows.indexes().configure(keyspace, config);
    } else {
      number = config.getSettings().getIndexesCount(); // None is ready; the leader tries again.
    }
    return Outcomes.DONE.toBuilder().setNumber(number).build();
  }

  private WriteOutcome convert(Command command, LogVersion at, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (droppedKeyspaces.contains(keyspace)) {
      return Outcomes.dropped(keyspace);
    }
    if (command.hasFenceWrites()) {
      return fences.apply(keyspace, command.getFenceWrites(), transactions.intents());
    }
    long raise = Math.max(0, command.getImportRows().getVersionFloor() - at.index());
    versionOffset += raise;
    return new ImportedRows(fences, rows, time)
        .store(
            keyspace, command.getImportRows(), new LogVersion(at.index() + raise, at.position()));
  }

  private ChangeCapture capture(MutableRows rows) {
    return new ChangeCapture(feeds, time, rows);
  }

  private TransactionTable.At context(LogVersion at, MutableRows rows) {
    return new TransactionTable.At(
        entryIndex,
        at,
        time,
        format3,
        format4,
        rows,
        feeds,
        fences,
        droppedKeyspaces,
        decided -> versionOffset = decided.index() + 1 - entryIndex);
  }

  /**
   * Returns true if the caller must ingest a command's file. Called before the command's entry is
   * applied. A file conflicts with every lock that its keyspace has at that point.
   */
  public boolean acceptFile(Command command) {
    if (transactions.blocks(command) || fences.refusal(command.getKeyspaceIncarnation()) != null) {
      blockedFiles.add(command);
      return false;
    }
    boolean accepted = loads.accept(command.getLoad());
    if (accepted) {
      feeds.bypass(List.of(command.getKeyspaceIncarnation()));
    }
    return accepted;
  }

  private WriteOutcome load(Command command, LogVersion at) {
    boolean blocked = blockedFiles.remove(command);
    if (droppedKeyspaces.contains(command.getKeyspaceIncarnation())) {
      return Outcomes.dropped(command.getKeyspaceIncarnation());
    }
    return blocked
        ? Objects.requireNonNullElse(
            fences.refusal(command.getKeyspaceIncarnation()), Steps.CONFLICT)
        : loads.apply(command.getLoad(), at, time);
  }

  /** Intents do not migrate, and a shard that will be removed must first finish its commits. */
  private boolean awaitsTransactions(Command command) {
    MigrationStep step = command.getMigration();
    boolean retires =
        step.hasRelease()
            && step.getInitial().getCount() == 0
            && ownership != null
            && ownership.getServed().getCount() == 0;
    return retires ? transactions.hasCommitRecords() : transactions.blocks(command);
  }

  private WriteOutcome migrate(MigrationStep step, LogVersion at, MutableRows rows) {
    OwnershipRecord before = ownership == null ? Ownership.initial(step.getInitial()) : ownership;
    OwnershipRecord after = Ownership.apply(before, step);
    if (after == null) {
      return WriteOutcome.getDefaultInstance();
    }
    MigratedRows data =
        new MigratedRows(rows, sessions, idempotency, feeds, fences, droppedKeyspaces, time);
    if (after.getChunks() > before.getChunks()) {
      data.store(step.getChunk(), after.getMigrating());
    } else if (after.getAcquired() > before.getAcquired()) {
      versionOffset += Math.max(0, step.getActivate().getVersionFloor() - at.index());
      time = time.raiseTo(step.getActivate().getTimeMillis());
      transactions.advanceTo(time.millis());
    } else if (step.hasSweep() && Ownership.isSweeping(after)) {
      after =
          Ownership.swept(
              after, data.sweep(step.getSweep(), after.getMigrating(), after.getCursor()));
    }
    if (!after.getServed().equals(before.getServed())) {
      feeds.interruptReaders(time, rows);
    }
    ownership = after;
    return Outcomes.DONE.toBuilder().setOwnership(after).build();
  }

  private WriteOutcome openSession(String user, LogVersion at) {
    long session = SessionTable.idOf(at.index(), at.position());
    Eviction eviction = format2 ? Eviction.SAME_USER : Eviction.ANY_USER;
    sessions.open(session, user, time.millis(), eviction);
    return WriteOutcome.newBuilder().setApplied(true).setNumber(session).build();
  }

  private WriteOutcome raiseVersions(RaiseVersions raise, LogVersion at, MutableRows rows) {
    versionOffset += Math.max(0, raise.getFloor() - at.index());
    for (int keyspace : raise.getHistoriesList()) {
      if (!droppedKeyspaces.contains(keyspace)) {
        histories.raiseRevision(keyspace, raise.getFloor(), rows);
      }
    }
    return Outcomes.DONE;
  }

  private WriteOutcome dropKeyspace(int incarnation, MutableRows rows) {
    boolean existed = droppedKeyspaces.add(incarnation);
    if (existed) {
      // Retries across a swap need the keys of a conversion's source (protocols/conversion.md R39).
      if (!fences.drop(incarnation)) {
        rows.dropIdempotency(incarnation);
        idempotency.drop(incarnation);
      }
      rows.drop(incarnation);
      histories.drop(incarnation);
      loads.drop(incarnation);
      feeds.drop(incarnation);
    }
    return WriteOutcome.newBuilder().setApplied(true).setExisted(existed).build();
  }

  private WriteOutcome deduplicatedWrite(Command command, LogVersion at, MutableRows rows) {
    Supplier<WriteOutcome> write = () -> write(command, at, rows);
    return command.getMembersCount() == 0
        ? once(command, rows, write)
        : CombinedDecision.apply(command, (member, effect) -> once(member, rows, effect), write);
  }

  private WriteOutcome once(Command command, MutableRows rows, Supplier<WriteOutcome> write) {
    if (command.getSession() != 0) {
      return sessions.once(command, time.millis(), write);
    }
    if (!command.hasIdempotency()) {
      return write.get();
    }
    return droppedKeyspaces.contains(command.getKeyspaceIncarnation())
        ? idempotency.afterDrop(command, rows)
        : idempotency.once(command, time.millis(), rows, droppedKeyspaces, write);
  }

  private WriteOutcome write(Command command, LogVersion at, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (droppedKeyspaces.contains(keyspace)) {
      return Outcomes.dropped(keyspace);
    }
    if (transactions.blocks(command)) {
      return Steps.CONFLICT;
    }
    if (command.hasTransaction()) {
      return transactions.decide(command, context(at, rows));
    }
    WriteOutcome fenced = fences.refusal(keyspace);
    if (fenced != null) {
      return fenced;
    }
    if (rows.indexes().refusesWrites(keyspace)) {
      return Outcomes.INDEXES_BUSY;
    }
    WriteOutcome refusal = feeds.previous().refusal(command, rows);
    if (refusal != null) {
      return refusal;
    }
    if (touchedBytes >= TOUCHED_BYTES_MAX && isLimitedTouch(command)) {
      return Outcomes.refused(
          Failure.OVERLOADED, "too many large rows are being touched at once; try again");
    }
    if (command.hasHistory()) {
      return writeHistory(command, at, rows);
    }
    if (command.hasDeleteRange()) {
      return deleteRange(command, at, rows);
    }
    return command.hasBatch()
        ? writeBatch(command, at, rows)
        : writeOne(command.getWrite(), keyspace, at, rows);
  }

  /** Release 3 limits no touches, and release 4 only those in keyspaces without history. */
  private boolean isLimitedTouch(Command command) {
    return command.hasHistory()
        ? format4 && command.getHistory().getWrite().hasTouch()
        : format3 && command.getWrite().hasTouch();
  }

  private WriteOutcome writeHistory(Command command, LogVersion at, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (isLimitedTouch(command)) { // each revision has its own copy of the value
      Row current = rows.get(keyspace, command.getHistory().getWrite().getKey());
      touchedBytes += current == null ? 0 : current.payload().size();
    }
    return histories.apply(command.getHistory(), keyspace, at, rangeRowsMax, rows);
  }

  private WriteOutcome writeOne(Write write, int keyspace, LogVersion at, MutableRows rows) {
    Row current = Transition.readsCurrent(write) ? rows.get(keyspace, write.getKey()) : null;
    if (write.hasTouch() && current != null && isCopiedByTouch(keyspace, current, at)) {
      touchedBytes += current.payload().size();
    }
    AppliedWrite applied = Transition.apply(write, current, at, time.millis());
    if (feeds.anyRuns()) {
      capture(rows).write(keyspace, write, applied.effect(), at);
    }
    rows.change(keyspace, write.getKey(), applied.effect());
    return applied.outcome();
  }

  /** An entry stores a row once, but a feed has the value of every change. */
  private boolean isCopiedByTouch(int keyspace, Row row, LogVersion at) {
    return feeds.running(keyspace) != null
        || !(row.version() instanceof LogVersion written && written.index() == at.index());
  }

  private WriteOutcome deleteRange(Command command, LogVersion at, MutableRows rows) {
    SliceRange slices = command.hasSlices() ? command.getSlices() : SliceRanges.ALL;
    MutableRows.Removed removed =
        rows.removeRange(
            command.getKeyspaceIncarnation(),
            command.getDeleteRange(),
            SliceRanges.keyFilter(slices, command.getHashTags()),
            time.millis(),
            rangeRowsMax,
            (key, row) -> capture(rows).removed(command.getKeyspaceIncarnation(), key, row, at));
    WriteOutcome.Builder outcome =
        Outcomes.DONE.toBuilder().setNumber(removed.rows()).setNext(removed.next());
    return (format2 && command.hasSlices() ? outcome.setSlices(slices) : outcome).build();
  }

  private WriteOutcome writeBatch(Command command, LogVersion at, MutableRows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    BatchApplied applied =
        Transition.applyBatch(
            command.getBatch(), key -> rows.get(keyspace, key), at, time.millis());
    WriteOutcome refusal = IndexAdmission.refusal(keyspace, applied.effects(), rows.indexes());
    if (refusal != null) {
      return refusal;
    }
    capture(rows).batch(keyspace, command.getBatch(), applied.effects(), at);
    applied.effects().forEach((key, effect) -> rows.change(keyspace, key, effect));
    return applied.outcome();
  }
}
