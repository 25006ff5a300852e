package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.AppliedRecord;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.DeleteRange;
import io.capstan.log.v1.HistoryHead;
import io.capstan.log.v1.RaiseVersions;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.ShardEntry;
import io.capstan.log.v1.Write;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.server.core.history.History;
import io.capstan.version.LogVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * What a STRONG shard holds beside its rows: its time, its client sessions and the keyspaces whose
 * drop it has applied; and the one place where entries of the log change all of it.
 *
 * <p>Commands take effect one after the other, as if each were an entry of its own. Request memory
 * covers writes, batches and deletions of ranges; it is asked before the keyspace is, so a retry of
 * a write that took effect before a drop is told so (protocols.md R6, R8). Whoever asks for the
 * outcome of a write that has none uses up its id. The other commands may be repeated at will.
 *
 * <p>After an exception the state is undefined. Thread safety: confined to the apply thread.
 */
public final class ShardState {
  /** How many expired rows an entry takes away; more when it makes more, so that none pile up. */
  private static final int EXPIRED_ROWS_MIN = 256;

  /** How many rows all deletions of ranges in an entry may take away, shared out evenly. */
  private static final int RANGE_ROWS_MAX = 1000;

  /**
   * While there are leases, the most time without an entry. A failover extends them by that much.
   */
  private static final long LEASE_TICK_MILLIS = 5000;

  private ShardTime time = ShardTime.ZERO;
  private long versionOffset;
  // Of the entry that is being applied: what each deletion of a range may take away.
  private int rangeRowsMax;
  private final SessionTable sessions = new SessionTable();
  private final Histories histories = new Histories();
  private Map<Integer, History.Added> added = Map.of();
  private final TreeSet<Integer> droppedKeyspaces = new TreeSet<>(Integer::compareUnsigned);

  /** A shard that has applied nothing. */
  public ShardState() {}

  /** A shard as its own record had it; sessions come next, one {@link #restoreSession} each. */
  public static ShardState fromRecord(AppliedRecord row) {
    ShardState state = new ShardState();
    state.time = ShardTime.of(row);
    state.versionOffset = row.getVersionOffset();
    state.droppedKeyspaces.addAll(row.getDroppedKeyspacesList());
    return state;
  }

  public void restoreSession(long session, SessionRecord row) {
    sessions.restore(session, row);
  }

  public void restoreHistory(int keyspaceIncarnation, HistoryHead head) {
    histories.restore(keyspaceIncarnation, head);
  }

  /** What the last entry has added to histories, by keyspace. */
  public Map<Integer, History.Added> added() {
    return added;
  }

  /**
   * Returns the wall-clock time from which leases or histories need an entry; the highest: never.
   */
  public long historyDueMillis() {
    long due = time.leaseToWall(histories.dueMillis());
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
    long known = Math.max(lastIndex + versionOffset, histories.highestRevision());
    versionOffset -= nextIndex - lastIndex - 1;
    // The recovering machine's clock is unchecked, so it must not advance shard time.
    ShardEntry.Builder entry = ShardEntry.newBuilder();
    entry
        .addCommandsBuilder()
        .getRaiseVersionsBuilder()
        .setFloor(VersionFloor.above(known, wallMillis))
        .addAllHistories(historyKeyspaces);
    return entry.build();
  }

  public int sessionCount() {
    return sessions.size();
  }

  /** The incarnations of the keyspaces whose drop this shard has applied. */
  public Set<Integer> droppedKeyspaces() {
    return Set.copyOf(droppedKeyspaces);
  }

  /** The state but for the sessions, as it is after the entry at this place. */
  public AppliedRecord toRecord(long term, long index) {
    return AppliedRecord.newBuilder()
        .setTerm(term)
        .setIndex(index)
        .setShardTimeMillis(time.millis())
        .setTimeOffsetMillis(time.offsetMillis())
        .setLeasePauseMillis(time.leasePauseMillis())
        .setVersionOffset(versionOffset)
        .addAllDroppedKeyspaces(droppedKeyspaces)
        .build();
  }

  /** See {@link SessionTable#takeChanges}. */
  public SortedMap<Long, Optional<SessionRecord>> takeSessionChanges() {
    return sessions.takeChanges();
  }

  /**
   * Applies one entry.
   *
   * @param index of the entry, higher than that of every entry before
   * @return one outcome a command, in their order; that of an opened session has its id as number
   */
  public List<WriteOutcome> apply(ShardEntry entry, long index, Rows rows) {
    if (entry.getCommandsCount() > SessionTable.ENTRY_COMMANDS_MAX) {
      throw new UnknownCommandException(
          "%d commands in entry %d, limit ENTRY_COMMANDS_MAX = %d"
              .formatted(entry.getCommandsCount(), index, SessionTable.ENTRY_COMMANDS_MAX));
    }
    time = time.advance(entry, histories.hasLeases());
    sessions.expire(time.millis());
    rows.expire(time.millis(), expiredRowsMax(entry));
    histories.begin(time.leaseMillis(), index + versionOffset, rows);
    rangeRowsMax = rangeRowsMax(entry);
    List<WriteOutcome> outcomes = new ArrayList<>(entry.getCommandsCount());
    for (int position = 0; position < entry.getCommandsCount(); position++) {
      LogVersion at = new LogVersion(index + versionOffset, position);
      outcomes.add(apply(entry.getCommands(position), at, entry.getTimeMillis(), rows));
    }
    added = histories.finish();
    return outcomes;
  }

  private static int expiredRowsMax(ShardEntry entry) {
    int written = 0;
    for (Command command : entry.getCommandsList()) {
      written += command.hasBatch() ? command.getBatch().getWritesCount() : 1;
    }
    return Math.max(EXPIRED_ROWS_MIN, 2 * written);
  }

  private static int rangeRowsMax(ShardEntry entry) {
    long ranges =
        entry.getCommandsList().stream()
            .filter(command -> command.hasDeleteRange() || command.getHistory().hasDeleteRange())
            .count();
    return (int) Math.max(1, RANGE_ROWS_MAX / Math.max(1, ranges));
  }

  private WriteOutcome apply(Command command, LogVersion at, long wallMillis, Rows rows) {
    return switch (command.getKindCase()) {
      case WRITE, BATCH, DELETE_RANGE, HISTORY ->
          command.getSession() == 0
              ? write(command, at, rows)
              : once(command, () -> write(command, at, rows));
      case OPEN_SESSION -> openSession(command.getUser(), at);
      case DROP_KEYSPACE -> dropKeyspace(command.getKeyspaceIncarnation(), rows);
      case RESET_TIME -> {
        time = time.reset(wallMillis);
        yield Outcomes.DONE;
      }
      case RAISE_VERSIONS -> raiseVersions(command.getRaiseVersions(), at, rows);
      case MARK -> Outcomes.DONE;
      case FIND_OUTCOME -> once(command, () -> Outcomes.FENCED);
      case KIND_NOT_SET -> throw new UnknownCommandException("a command without a known kind");
    };
  }

  private WriteOutcome openSession(String user, LogVersion at) {
    long session = SessionTable.idOf(at.index(), at.position());
    sessions.open(session, user, time.millis());
    return WriteOutcome.newBuilder().setApplied(true).setNumber(session).build();
  }

  private WriteOutcome raiseVersions(RaiseVersions raise, LogVersion at, Rows rows) {
    versionOffset += Math.max(0, raise.getFloor() - at.index());
    for (int keyspace : raise.getHistoriesList()) {
      if (!droppedKeyspaces.contains(keyspace)) {
        histories.raiseRevision(keyspace, raise.getFloor(), rows);
      }
    }
    return Outcomes.DONE;
  }

  private WriteOutcome dropKeyspace(int incarnation, Rows rows) {
    boolean existed = droppedKeyspaces.add(incarnation);
    if (existed) {
      rows.drop(incarnation);
      histories.drop(incarnation);
    }
    return WriteOutcome.newBuilder().setApplied(true).setExisted(existed).build();
  }

  /** The outcome that the command's id has; the first command with it takes effect. */
  private WriteOutcome once(Command command, Supplier<WriteOutcome> effect) {
    Admission admission =
        sessions.admit(
            command.getSession(),
            command.getUser(),
            command.getSequence(),
            command.getFirstIncomplete(),
            time.millis());
    if (admission instanceof Admission.Duplicate duplicate) {
      return duplicate.outcome();
    }
    if (admission instanceof Admission.Refused refused) {
      return Outcomes.refused(refused.failure(), refused.message());
    }
    WriteOutcome outcome = effect.get();
    // What did not fit into this entry is tried again under the same id.
    if (outcome.getError() != Failure.OVERLOADED.proto()) {
      sessions.remember(command.getSession(), command.getSequence(), outcome);
    }
    return outcome;
  }

  private WriteOutcome write(Command command, LogVersion at, Rows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    if (droppedKeyspaces.contains(keyspace)) {
      return Outcomes.refused(
          Failure.KEYSPACE_GONE,
          "keyspace incarnation " + Integer.toUnsignedString(keyspace) + " was dropped");
    }
    if (command.hasHistory()) {
      return histories.apply(command.getHistory(), keyspace, at, rangeRowsMax, rows);
    }
    if (command.hasDeleteRange()) {
      return deleteRange(command.getDeleteRange(), keyspace, rows);
    }
    return command.hasBatch()
        ? writeBatch(command, at, rows)
        : writeOne(command.getWrite(), keyspace, at, rows);
  }

  private WriteOutcome writeOne(Write write, int keyspace, LogVersion at, Rows rows) {
    Row current = Transition.readsCurrent(write) ? rows.get(keyspace, write.getKey()) : null;
    Applied applied = Transition.apply(write, current, at, time.millis());
    rows.change(keyspace, write.getKey(), applied.effect());
    return applied.outcome();
  }

  private WriteOutcome deleteRange(DeleteRange range, int keyspace, Rows rows) {
    Rows.Removed removed = rows.removeRange(keyspace, range, time.millis(), rangeRowsMax);
    return WriteOutcome.newBuilder()
        .setApplied(true)
        .setNumber(removed.rows())
        .setNext(removed.next())
        .build();
  }

  private WriteOutcome writeBatch(Command command, LogVersion at, Rows rows) {
    int keyspace = command.getKeyspaceIncarnation();
    BatchApplied applied =
        Transition.applyBatch(
            command.getBatch(), key -> rows.get(keyspace, key), at, time.millis());
    applied.effects().forEach((key, effect) -> rows.change(keyspace, key, effect));
    return applied.outcome();
  }
}
