package io.capstan.server.strong.raft;

import static io.capstan.server.strong.raft.RatisMember.ELECTION_ADAPTER;
import static io.capstan.server.strong.raft.RatisMember.ELECTION_BEGUN;
import static io.capstan.server.strong.raft.RatisMember.ELECTION_LOST;
import static io.capstan.server.strong.raft.RatisMember.ELECTION_WON;

import java.util.List;
import java.util.concurrent.Callable;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;

/**
 * A guard that lets an election change the replica's term, vote and role only under the division's
 * lock, and only while it is the replica's current election (elections.md R3).
 *
 * <p>An election in Ratis 3.3.0 locks its own adapter of the division, which excludes no other
 * thread. The guard is a proxy of that adapter, whose interface is not public. Thread-safe.
 */
public final class ElectionGuard {
  private static final List<RatisMember> TRANSITIONS =
      List.of(ELECTION_BEGUN, ELECTION_WON, ELECTION_LOST);

  private ElectionGuard() {}

  /** Guards the replica's current election, if any. Must be called before it receives a reply. */
  public static void install(RaftServer.Division replica) {
    Object election = RatisInternals.election(replica);
    if (election != null) {
      ELECTION_ADAPTER.intercept(election, TRANSITIONS, call -> guard(replica, election, call));
    }
  }

  private static @Nullable Object guard(
      RaftServer.Division replica, Object election, Callable<@Nullable Object> transition)
      throws Exception {
    synchronized (replica) {
      if (!election.equals(RatisInternals.election(replica))) {
        // Ratis ignores the failure of an election that it has shut down.
        throw new IllegalStateException("the election has ended");
      }
      return transition.call();
    }
  }
}
