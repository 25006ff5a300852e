package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.SessionRecord.Remembered;
import io.capstan.log.v1.WriteOutcome;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;

/**
 * The deduplication state of one client session: the outcomes of its recent requests, so that a
 * retry gets the original outcome. Confined to the apply thread.
 *
 * <p>The window starts at the first incomplete sequence number reported by the client and spans
 * {@link Limits#SESSION_WINDOW} numbers. Outcomes below the window are discarded and requests
 * beyond it are rejected, which bounds the number of stored outcomes (writes.md R6; compare Lee et
 * al., "Implementing Linearizability at Large Scale and Low Latency", SOSP 2015, section 4).
 */
public final class SessionState {
  private static final String ADMINISTRATOR = "admin";

  private final String user;
  private long firstIncomplete;
  private long lastUsedMillis;
  private final TreeMap<Long, Remembered> remembered = new TreeMap<>();
  // The slices whose outcomes may be missing, because another shard served them.
  private final BitSet unknownSlices = new BitSet(0);

  private SessionState(String user, long firstIncomplete, long lastUsedMillis) {
    this.user = user;
    this.firstIncomplete = firstIncomplete;
    this.lastUsedMillis = lastUsedMillis;
  }

  /** Returns a new session, which starts at sequence number 1. An empty user allows any user. */
  public static SessionState opened(String user, long shardTimeMillis) {
    return new SessionState(user, 1, shardTimeMillis);
  }

  /** Returns true for the owner, and for the administrator, who may look up a write's outcome. */
  boolean isFor(String caller) {
    return user.isEmpty() || user.equals(caller) || caller.equals(ADMINISTRATOR);
  }

  public static SessionState fromRecord(SessionRecord row) {
    SessionState state =
        new SessionState(row.getUser(), row.getFirstIncomplete(), row.getLastUsedMillis());
    for (Remembered outcome : row.getRememberedList()) {
      state.remembered.put(outcome.getSequence(), outcome);
    }
    state.uncover(BitSet.valueOf(row.getUnknownSlices().toByteArray()));
    return state;
  }

  /** Returns the persistent form, sorted by sequence so that equal states serialize identically. */
  public SessionRecord toRecord() {
    return SessionRecord.newBuilder()
        .setFirstIncomplete(firstIncomplete)
        .setLastUsedMillis(lastUsedMillis)
        .addAllRemembered(remembered.values())
        .setUser(user)
        .setUnknownSlices(ByteString.copyFrom(unknownSlices.toByteArray()))
        .build();
  }

  /**
   * Advances the window to the start reported by the client, never backward, and looks up the
   * request.
   *
   * @param firstIncompleteSeen the window start in the request, which is outdated in a delayed
   *     duplicate
   */
  public DeduplicationResult admit(long sequence, long firstIncompleteSeen) {
    forgetBelow(firstIncompleteSeen);
    if (sequence < firstIncomplete) {
      return new DeduplicationResult.Refused(
          Failure.DUPLICATE_EXPIRED,
          "sequence " + sequence + " is below the session's first incomplete " + firstIncomplete);
    }
    if (sequence - firstIncomplete >= Limits.SESSION_WINDOW) {
      return new DeduplicationResult.Refused(Failure.SEQUENCE_TOO_FAR, tooFar(sequence));
    }
    Remembered first = remembered.get(sequence);
    return first == null
        ? DeduplicationResult.FRESH
        : new DeduplicationResult.Duplicate(first.getOutcome());
  }

  /**
   * Records the outcome of a request that was just admitted as {@link DeduplicationResult.Fresh}.
   */
  public void remember(long sequence, WriteOutcome outcome) {
    if (sequence < firstIncomplete || sequence - firstIncomplete >= Limits.SESSION_WINDOW) {
      throw new IllegalStateException(
          "sequence " + sequence + " is outside the window from " + firstIncomplete);
    }
    Remembered entry = Remembered.newBuilder().setSequence(sequence).setOutcome(outcome).build();
    if (remembered.putIfAbsent(sequence, entry) != null) {
      throw new IllegalStateException("sequence " + sequence + " already has an outcome");
    }
  }

  /** Returns true if the session would have the outcome of any earlier attempt of the command. */
  boolean covers(Command command) {
    return unknownSlices.isEmpty() || !unknownSlices.intersects(Footprint.ofRequestId(command));
  }

  void cover(BitSet slices) {
    unknownSlices.andNot(slices);
  }

  void uncover(BitSet slices) {
    unknownSlices.or(slices);
  }

  /** Adds another shard's outcomes. A lookup also fences shards that the write was not for. */
  void merge(SessionRecord other) {
    forgetBelow(other.getFirstIncomplete());
    for (Remembered outcome : other.getRememberedList()) {
      if (outcome.getSequence() >= firstIncomplete) {
        remembered.merge(
            outcome.getSequence(),
            outcome,
            (own, theirs) -> Outcomes.isFence(own.getOutcome()) ? theirs : own);
      }
    }
  }

  void touch(long shardTimeMillis) {
    lastUsedMillis = Math.max(lastUsedMillis, shardTimeMillis);
  }

  String user() {
    return user;
  }

  long lastUsedMillis() {
    return lastUsedMillis;
  }

  private void forgetBelow(long firstIncompleteSeen) {
    if (firstIncompleteSeen > firstIncomplete) {
      firstIncomplete = firstIncompleteSeen;
      Map<Long, Remembered> complete = remembered.headMap(firstIncomplete, false);
      complete.clear();
    }
  }

  private String tooFar(long sequence) {
    return "sequence "
        + sequence
        + ": limit SESSION_WINDOW = "
        + Limits.SESSION_WINDOW
        + " from the first incomplete "
        + firstIncomplete
        + "; wait for responses";
  }
}
