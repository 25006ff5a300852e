package io.capstan.jepsen.checker.version;

import io.capstan.jepsen.checker.Tally;
import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.version.Versions.Seen;
import io.capstan.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The verdicts on the four session guarantees (Terry et al. 1994), where each process is a session.
 * Read-your-writes and monotonic reads apply per key. The other two apply within a scope, such as
 * one key or one shard: observing a write implies nothing about its session's earlier operations in
 * other scopes.
 *
 * @param readYourWrites no read is older than an earlier acknowledged write of its session
 * @param monotonicReads no read is older than an earlier read of its session
 * @param monotonicWrites a session that observes a write also observes the writer's earlier writes
 * @param writesFollowReads a session that observes a write also observes the values that the writer
 *     had read before
 */
public record SessionGuarantees(
    Verdict readYourWrites,
    Verdict monotonicReads,
    Verdict monotonicWrites,
    Verdict writesFollowReads) {

  /**
   * Checks a history of reads and writes.
   *
   * @param operations the operations in invocation order
   * @param scopeOf returns the name of a key's scope
   * @throws IllegalArgumentException if an operation is neither a read nor a write
   */
  public static SessionGuarantees of(List<Operation> operations, UnaryOperator<String> scopeOf) {
    Judge judge = new Judge(new Versions(Access.of(operations)), scopeOf);
    judge.gather();
    judge.judge();
    return judge.verdicts();
  }

  /** For each key, the start index of the newest write that reads must reflect. */
  private static final class Floors {
    private final Map<String, Integer> starts = new HashMap<>();

    /** The count of merged elements per list. Keyed by identity because the lists grow. */
    private final IdentityHashMap<List<Floor>, Integer> raisedTo = new IdentityHashMap<>();

    void raise(String key, int start) {
      starts.merge(key, start, Math::max);
    }

    /** Raises the floors to the first {@code count} elements of an append-only list. */
    void raise(List<Floor> floors, int count) {
      int done = raisedTo.getOrDefault(floors, 0);
      for (int i = done; i < count; i++) {
        raise(floors.get(i).key(), floors.get(i).start());
      }
      raisedTo.put(floors, Math.max(done, count));
    }

    void look(Tally tally, Access read, Seen seen) {
      Integer start = starts.get(read.key());
      if (start != null && start > Versions.BEFORE_ALL) {
        String example = read.operation() + " is older than the write of event " + (start + 1);
        tally.record(seen.olderThan(start), example);
      }
    }
  }

  /** The floors that a session's reads must satisfy, one set per guarantee. */
  private static final class Session {
    private final Floors written = new Floors();
    private final Floors read = new Floors();
    private final Floors writtenBeforeSeen = new Floors();
    private final Floors readBeforeSeen = new Floors();
  }

  private record Floor(String key, int start) {}

  /** A session's writes and reads in order, within one scope. */
  private static final class SessionLog {
    private final List<Floor> written = new ArrayList<>();
    private final List<Floor> read = new ArrayList<>();
  }

  /**
   * The operations of a session that precede one of its writes.
   *
   * @param written the number of preceding writes
   * @param read the number of preceding reads
   */
  private record Before(SessionLog deeds, int written, int read) {}

  private static final class Judge {
    private final Versions versions;
    private final UnaryOperator<String> scopeOf;
    private final Map<Integer, Before> beforeWrite = new HashMap<>();
    private final Tally readYourWrites = new Tally("reads after own writes");
    private final Tally monotonicReads = new Tally("reads after own reads");
    private final Tally monotonicWrites = new Tally("reads after writes that follow writes");
    private final Tally writesFollowReads = new Tally("reads after writes that follow reads");

    Judge(Versions versions, UnaryOperator<String> scopeOf) {
      this.versions = versions;
      this.scopeOf = scopeOf;
    }

    void gather() {
      Map<String, SessionLog> all = new HashMap<>();
      for (Access access : versions.accesses()) {
        String sessionKey = access.process() + " " + scopeOf.apply(access.key());
        SessionLog deeds = all.computeIfAbsent(sessionKey, added -> new SessionLog());
        Seen seen = access.write() ? null : versions.seen(access);
        if (access.write()) {
          beforeWrite.put(
              access.start(), new Before(deeds, deeds.written.size(), deeds.read.size()));
          deeds.written.add(new Floor(access.key(), writtenFloor(access)));
        } else if (seen != null) {
          deeds.read.add(new Floor(access.key(), seen.since()));
        }
      }
    }

    void judge() {
      Map<Integer, Session> sessions = new HashMap<>();
      for (Access access : versions.accesses()) {
        Session session = sessions.computeIfAbsent(access.process(), added -> new Session());
        Seen seen = access.write() ? null : versions.seen(access);
        if (access.write()) {
          session.written.raise(access.key(), writtenFloor(access));
        } else if (seen != null) {
          session.written.look(readYourWrites, access, seen);
          session.read.look(monotonicReads, access, seen);
          session.writtenBeforeSeen.look(monotonicWrites, access, seen);
          session.readBeforeSeen.look(writesFollowReads, access, seen);
          recordRead(session, access, seen);
        }
      }
    }

    /** Returns the floor that a write sets. An indeterminate write sets none. */
    private static int writtenFloor(Access write) {
      return write.operation().acknowledged() ? write.start() : Versions.BEFORE_ALL;
    }

    private void recordRead(Session session, Access read, Seen seen) {
      session.read.raise(read.key(), seen.since());
      Access source = versions.source(read);
      Before before = source == null ? null : beforeWrite.get(source.start());
      if (before != null) {
        session.writtenBeforeSeen.raise(before.deeds().written, before.written());
        session.readBeforeSeen.raise(before.deeds().read, before.read());
      }
    }

    SessionGuarantees verdicts() {
      return new SessionGuarantees(
          readYourWrites.verdict(),
          monotonicReads.verdict(),
          monotonicWrites.verdict(),
          writesFollowReads.verdict());
    }
  }
}
