package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.EVICTOR;
import static io.capstan.server.strong.raft.RatisMember.LOG_WRITER;

import java.time.Duration;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftGroupMemberId;

/**
 * Cleanup of a replica's threads that Ratis leaks and that can be found only by name. Ratis waits
 * only three seconds for the log writer, and does not stop the cache evictor if the log fails to
 * open.
 */
public final class DivisionThreads {
  /** The grace period for a thread that has finished its work and is about to exit. */
  private static final Duration EXIT_GRACE = Duration.ofMillis(500);

  private DivisionThreads() {}

  /** Returns true if all of the replica's log writer threads have exited. */
  static boolean writersHaveEnded(RaftGroupMemberId replica) {
    return writers(replica).allMatch(each -> ends(each, EXIT_GRACE));
  }

  /** Interrupts the cache evictor, which would otherwise retain a log that failed to open. */
  public static void endCacheEviction(RaftGroupMemberId replica) {
    evictors(replica).forEach(Thread::interrupt);
  }

  static Stream<Thread> writers(RaftGroupMemberId replica) {
    return named(replica + "-" + LOG_WRITER.typeName());
  }

  static Stream<Thread> evictors(RaftGroupMemberId replica) {
    return named(replica + "-" + EVICTOR.memberName());
  }

  private static Stream<Thread> named(String prefix) {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith(prefix));
  }

  /** Waits up to {@code limit} for a thread to exit, and returns whether it did. */
  public static boolean ends(Thread thread, Duration limit) {
    try {
      thread.join(limit.toMillis());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return !thread.isAlive();
  }
}
