package io.capstan.server.core;

import com.google.protobuf.ByteString;
import io.capstan.error.Failure;
import io.capstan.limits.Limits;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Puts;
import io.capstan.log.v1.SessionRecord;
import io.capstan.log.v1.SessionRecord.Remembered;
import io.capstan.log.v1.WriteOutcome;
import io.capstan.version.LogVersion;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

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

  // Disjoint runs by their first sequence number. Only the first may begin below the window.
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
    WriteOutcome first = outcomeOf(sequence);
    return first == null ? DeduplicationResult.FRESH : new DeduplicationResult.Duplicate(first);
  }

  /**
   * Records the outcome of a request that was just admitted as {@link DeduplicationResult.Fresh}.
   */
  public void remember(long sequence, WriteOutcome outcome) {
    if (!isInWindow(sequence)) {
      throw new IllegalStateException(
          "sequence " + sequence + " is outside the window from " + firstIncomplete);
    }
    if (outcomeOf(sequence) != null) {
      throw new IllegalStateException("sequence " + sequence + " already has an outcome");
    }
    remembered.put(sequence, run(sequence, 0, outcome));
  }

  /** Returns true if the sequence numbers are distinct, within the window, and without outcomes. */
  boolean areNew(Puts puts) {
    long highest = remembered.isEmpty() ? 0 : last(remembered.lastEntry().getValue());
    BitSet seen = new BitSet(Limits.SESSION_WINDOW);
    for (int i = 0; i < puts.getSequencesCount(); i++) {
      long sequence = puts.getSequences(i);
      if (!isInWindow(sequence) || (sequence <= highest && outcomeOf(sequence) != null)) {
        return false;
      }
      seen.set((int) (sequence - firstIncomplete));
    }
    return seen.cardinality() == puts.getSequencesCount();
  }

  /** Records puts that {@link #areNew}, as one run per series of consecutive sequence numbers. */
  void rememberWritten(Puts puts, LogVersion first) {
    int start = 0;
    for (int end = 1; end <= puts.getSequencesCount(); end++) {
      if (end == puts.getSequencesCount()
          || puts.getSequences(end) != puts.getSequences(end - 1) + 1) {
        long sequence = puts.getSequences(start);
        WriteOutcome outcome = Outcomes.written(PutPacks.following(first, start));
        remembered.put(sequence, run(sequence, end - start - 1, outcome));
        start = end;
      }
    }
  }

  /** Returns a stored session with a separate outcome for each request in its window. */
  public static SessionRecord withoutRuns(SessionRecord row) {
    SessionRecord.Builder expanded = row.toBuilder().clearRemembered();
    for (Remembered run : row.getRememberedList()) {
      for (int i = 0; i <= run.getFollowing(); i++) {
        if (run.getSequence() + i >= row.getFirstIncomplete()) {
          expanded.addRemembered(
              run(run.getSequence() + i, 0, PutPacks.following(run.getOutcome(), i)));
        }
      }
    }
    return expanded.build();
  }

  private boolean isInWindow(long sequence) {
    return sequence >= firstIncomplete && sequence - firstIncomplete < Limits.SESSION_WINDOW;
  }

  private @Nullable WriteOutcome outcomeOf(long sequence) {
    Map.Entry<Long, Remembered> run = remembered.floorEntry(sequence);
    return run == null || last(run.getValue()) < sequence
        ? null
        : PutPacks.following(run.getValue().getOutcome(), (int) (sequence - run.getKey()));
  }

  private static Remembered run(long sequence, int following, WriteOutcome first) {
    return Remembered.newBuilder()
        .setSequence(sequence)
        .setFollowing(following)
        .setOutcome(first)
        .build();
  }

  private static long last(Remembered run) {
    return run.getSequence() + run.getFollowing();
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

  /**
   * Adds another shard's outcomes, which come {@link #withoutRuns}. A lookup also fences shards
   * that the write was not for.
   */
  void merge(SessionRecord other) {
    forgetBelow(other.getFirstIncomplete());
    for (Remembered outcome : other.getRememberedList()) {
      WriteOutcome own = outcomeOf(outcome.getSequence());
      if (outcome.getSequence() >= firstIncomplete && (own == null || Outcomes.isFence(own))) {
        remembered.put(outcome.getSequence(), outcome);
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
      while (!remembered.isEmpty() && last(remembered.firstEntry().getValue()) < firstIncomplete) {
        remembered.pollFirstEntry();
      }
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
