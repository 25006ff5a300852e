package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.MigrationStep;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.ring.SliceRanges;
import io.capstan.server.core.SessionTable.Eviction;
import io.capstan.v1.SliceRange;
import io.capstan.version.LogVersion;
import java.util.BitSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * All sessions of a shard: those that it opened, and those that arrived with migrated slices, in
 * one {@link SessionTable} per opening shard (writes.md R6, sharding.md R12). Confined to the apply
 * thread.
 */
final class ShardSessions {
  private static final WriteOutcome INCOMPLETE =
      Outcomes.refused(
          Failure.SESSION_EXPIRED,
          "the session does not cover rows that came from another shard; open a new one");

  private final SessionTable own = new SessionTable();
  private final Map<Integer, SessionTable> guests = new TreeMap<>();

  void open(long id, String user, long nowMillis, Eviction eviction) {
    own.open(id, user, nowMillis, eviction);
  }

  void restore(SessionKey key, SessionRecord row) {
    table(key).restore(key.id(), row);
  }

  void expire(long nowMillis) {
    own.expire(nowMillis);
    guests.forEach((shard, table) -> table.expire(nowMillis));
  }

  int size() {
    int size = own.size();
    for (SessionTable table : guests.values()) {
      size += table.size();
    }
    return size;
  }

  /** See {@link SessionTable#takeChanges}. */
  void takeChanges(BiConsumer<SessionKey, Optional<SessionRecord>> action) {
    own.takeChanges((id, row) -> action.accept(new SessionKey(SessionKey.OWN, id), row));
    if (!guests.isEmpty()) {
      guests.forEach((shard, table) ->
          table.takeChanges((id, row) -> action.accept(new SessionKey(shard, id), row)));
      guests.values().removeIf(table -> table.size() == 0);
    }
  }

  /** Applies a command at most once per request id, and returns the recorded outcome. */
  WriteOutcome once(Command command, long nowMillis, Supplier<WriteOutcome> effect) {
    SessionTable table = tableOf(command);
    long id = command.getSession();
    DeduplicationResult admission =
        table.admit(
            id, command.getUser(), command.getSequence(), command.getFirstIncomplete(), nowMillis);
    if (admission instanceof DeduplicationResult.Refused refused) {
      return Outcomes.refused(refused.failure(), refused.message());
    }
    SessionState session = Objects.requireNonNull(table.find(id));
    if (admission instanceof DeduplicationResult.Duplicate duplicate) {
      // A fence says nothing about slices in which the write may have been applied and forgotten.
      return Outcomes.isFence(duplicate.outcome()) && !session.covers(command)
          ? INCOMPLETE
          : duplicate.outcome();
    }
    if (!session.covers(command)) {
      return INCOMPLETE;
    }
    WriteOutcome outcome = effect.get();
    if (Outcomes.isFinal(outcome)) {
      table.remember(id, command.getSequence(), outcome);
    }
    return outcome;
  }

  /**
   * Records a pack's puts as written from the given version onward, if {@link #once} would apply
   * every one of them. Otherwise returns false, and has only the effect of looking up the first.
   */
  boolean rememberIfAllNew(Command pack, LogVersion first, long nowMillis) {
    SessionTable table = tableOf(pack);
    long id = pack.getSession();
    DeduplicationResult admission =
        table.admit(
            id,
            pack.getUser(),
            pack.getPuts().getSequences(0),
            pack.getFirstIncomplete(),
            nowMillis);
    SessionState session = admission instanceof DeduplicationResult.Fresh ? table.find(id) : null;
    if (session == null || !session.covers(pack) || !session.areNew(pack.getPuts())) {
      return false;
    }
    session.rememberWritten(pack.getPuts(), first);
    return true;
  }

  /** Registers a session that another shard has just opened, and that has no outcomes yet. */
  void adopt(Command command, long nowMillis) {
    SessionKey key = SessionKey.of(command);
    if (create(key, command.getUser(), nowMillis)) {
      table(key).update(key.id(), nowMillis, session -> session.cover(Footprint.of(command)));
    }
  }

  /** Records that no session has the outcomes for slices that another shard has been serving. */
  void uncover(SliceRange slices) {
    BitSet arriving = Footprint.of(slices);
    own.updateAll(session -> session.uncover(arriving));
    guests.values().forEach(table -> table.updateAll(session -> session.uncover(arriving)));
  }

  /** Merges one part of a source's session. After the last part, the session covers the slices. */
  void merge(MigrationStep.Session part, SessionRecord row, SliceRange slices, long nowMillis) {
    SessionKey key =
        new SessionKey(part.hasShard() ? part.getShard() : SessionKey.OWN, part.getId());
    if (part.getFirst()) { // a session that is evicted between two parts must stay evicted
      var unused = create(key, row.getUser(), nowMillis);
    }
    BitSet complete = part.getLast() ? Footprint.of(slices) : new BitSet();
    complete.andNot(BitSet.valueOf(row.getUnknownSlices().toByteArray()));
    table(key)
        .update(
            key.id(),
            nowMillis,
            session -> {
              session.merge(row);
              session.cover(complete);
            });
  }

  /** Creates a session that covers no slices, and returns false if it already exists. */
  private boolean create(SessionKey key, String user, long nowMillis) {
    SessionTable table = table(key);
    if (table.find(key.id()) != null) {
      return false;
    }
    BitSet everything = Footprint.of(SliceRanges.ALL);
    everything.set(Footprint.PINNED);
    table.open(key.id(), user, nowMillis, Eviction.SAME_USER);
    table.update(key.id(), nowMillis, session -> session.uncover(everything));
    return true;
  }

  private SessionTable tableOf(Command command) {
    return command.hasSessionShard() ? table(SessionKey.of(command)) : own;
  }

  private SessionTable table(SessionKey key) {
    return key.shard() == SessionKey.OWN
        ? own
        : guests.computeIfAbsent(key.shard(), shard -> new SessionTable());
  }
}
