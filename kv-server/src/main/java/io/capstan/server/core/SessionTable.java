package io.capstan.server.core;

import io.capstan.error.Failure;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.version.LogVersion;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The deduplication table of one shard: the client sessions registered in its log (writes.md R6).
 * Confined to the apply thread.
 *
 * <p>A session expires when it has been idle too long, measured in shard time rather than by a
 * local clock. When the table is full, the least recently used session that the {@link Eviction}
 * rule permits is evicted, with ties going to the lower id. Both limits are constants because
 * replicas with different limits would diverge.
 *
 * <p>Invariant: {@code byLastUse} and {@code byUser} each have exactly one element per session, and
 * {@code byUser} has no empty set. Both derive from the persisted sessions alone, so a restored
 * table evicts as the original does.
 */
public final class SessionTable {
  public static final long IDLE_MILLIS_MAX = 3_600_000;

  /** The size at which the table is full; see {@link Eviction#SAME_USER} for the exception. */
  public static final int SESSIONS_MAX = 20_000;

  private static final int POSITION_BITS = LogVersion.POSITION_BITS;

  /** The maximum number of commands per entry, so that each can get a unique session id. */
  public static final int ENTRY_COMMANDS_MAX = 1 << POSITION_BITS;

  private final Map<Long, SessionState> sessions = new HashMap<>();
  private final NavigableSet<LastUse> byLastUse = new TreeSet<>();
  private final Map<String, NavigableSet<LastUse>> byUser = new HashMap<>();
  // Pending changes: a present value is to be written, an empty one deleted.
  private final TreeMap<Long, Optional<SessionState>> changes = new TreeMap<>();

  /** The rule that decides whose session a new session evicts from a full table. */
  public enum Eviction {
    /** The rule of releases 1 and 2, which entries of format 1 must keep. */
    ANY_USER,
    /**
     * Only the opening user's sessions are evicted, and only if that user holds at least an equal
     * share of the table. Otherwise the table grows. The k-th user can add at most SESSIONS_MAX / k
     * sessions that way, so the size is logarithmic in the number of users.
     */
    SAME_USER
  }

  private record LastUse(long millis, long session) implements Comparable<LastUse> {
    @Override
    public int compareTo(LastUse other) {
      int byTime = Long.compare(millis, other.millis);
      return byTime != 0 ? byTime : Long.compare(session, other.session);
    }
  }

  /** Returns the id of a session opened at a log position; never 0, which means no session. */
  public static long idOf(long index, int position) {
    if (index < 1 || index > Long.MAX_VALUE >> POSITION_BITS) {
      throw new IllegalArgumentException("no session can be opened at index " + index);
    }
    if (position < 0 || position >= ENTRY_COMMANDS_MAX) {
      throw new IllegalArgumentException(
          "position " + position + " in an entry of at most " + ENTRY_COMMANDS_MAX + " commands");
    }
    return index << POSITION_BITS | position;
  }

  /** Registers a session under an id that was never used. An empty user allows any user. */
  public void open(long session, String user, long shardTimeMillis, Eviction eviction) {
    if (sessions.size() >= SESSIONS_MAX) {
      evict(user, eviction);
    }
    SessionState state = SessionState.opened(user, shardTimeMillis);
    register(session, state);
    changes.put(session, Optional.of(state));
  }

  private void evict(String user, Eviction eviction) {
    NavigableSet<LastUse> own = byUser.get(user);
    if (eviction == Eviction.ANY_USER) {
      forget(byLastUse.first().session());
    } else if (own != null && own.size() >= SESSIONS_MAX / byUser.size()) {
      forget(own.first().session());
    }
  }

  /** Restores a persisted session when the replica starts. */
  public void restore(long session, SessionRecord row) {
    register(session, SessionState.fromRecord(row));
  }

  /** Looks up a user's request and updates its session's time of last use. */
  public DeduplicationResult admit(
      long session, String user, long sequence, long firstIncomplete, long shardTimeMillis) {
    SessionState state = sessions.get(session);
    if (state != null && !state.isFor(user)) {
      return new DeduplicationResult.Refused(
          Failure.PERMISSION_DENIED,
          "session " + Long.toUnsignedString(session) + " belongs to another user");
    }
    if (state == null) {
      return new DeduplicationResult.Refused(
          Failure.SESSION_EXPIRED,
          "the shard has no session " + Long.toUnsignedString(session) + "; open a new one");
    }
    touch(session, state, shardTimeMillis);
    return state.admit(sequence, firstIncomplete);
  }

  /**
   * Records the outcome of a request that was just admitted as {@link DeduplicationResult.Fresh}.
   */
  public void remember(long session, long sequence, WriteOutcome outcome) {
    SessionState state = find(session);
    if (state == null) {
      throw new IllegalStateException(
          "session " + session + " disappeared between two of its steps");
    }
    state.remember(sequence, outcome);
  }

  /** Changes a session and updates its time of last use, if it exists. */
  void update(long session, long shardTimeMillis, Consumer<SessionState> change) {
    SessionState state = find(session);
    if (state != null) {
      touch(session, state, shardTimeMillis);
      change.accept(state);
    }
  }

  /** Changes all sessions without extending their lifetimes. */
  void updateAll(Consumer<SessionState> change) {
    sessions.keySet().forEach(session -> update(session, 0, change));
  }

  /** Removes the sessions that have been idle too long. */
  public void expire(long shardTimeMillis) {
    while (!byLastUse.isEmpty() && shardTimeMillis - byLastUse.first().millis() > IDLE_MILLIS_MAX) {
      forget(byLastUse.first().session());
    }
  }

  /** Returns the session, or null if it was never opened or has been removed. */
  public @Nullable SessionState find(long session) {
    return sessions.get(session);
  }

  public int size() {
    return sessions.size();
  }

  /** Passes on the sessions changed since the last call, in id order. A removed one is empty. */
  public void takeChanges(BiConsumer<Long, Optional<SessionRecord>> action) {
    changes.forEach((session, state) -> action.accept(session, state.map(SessionState::toRecord)));
    changes.clear();
  }

  private void register(long session, SessionState state) {
    if (sessions.putIfAbsent(session, state) != null) {
      throw new IllegalStateException("session " + session + " is already registered");
    }
    index(session, state);
  }

  private void touch(long session, SessionState state, long shardTimeMillis) {
    changes.put(session, Optional.of(state));
    if (state.lastUsedMillis() < shardTimeMillis) {
      unindex(session, state);
      state.touch(shardTimeMillis);
      index(session, state);
    }
  }

  private void forget(long session) {
    unindex(session, Objects.requireNonNull(sessions.remove(session)));
    changes.put(session, Optional.empty());
  }

  private void index(long session, SessionState state) {
    LastUse use = new LastUse(state.lastUsedMillis(), session);
    byLastUse.add(use);
    byUser.computeIfAbsent(state.user(), user -> new TreeSet<>()).add(use);
  }

  private void unindex(long session, SessionState state) {
    LastUse use = new LastUse(state.lastUsedMillis(), session);
    NavigableSet<LastUse> own = byUser.get(state.user());
    if (own == null || !own.remove(use) || !byLastUse.remove(use)) {
      throw new IllegalStateException("session " + session + " and its last use do not agree");
    }
    if (own.isEmpty()) {
      byUser.remove(state.user());
    }
  }
}
