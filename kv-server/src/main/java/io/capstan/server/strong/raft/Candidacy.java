package io.capstan.server.strong.raft;

import java.time.Duration;
import org.apache.ratis.proto.RaftProtos.RoleInfoProto;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * A trigger that makes a follower start an election immediately, as Ratis does on an election
 * timeout. The replica starts with a pre-vote, and enters a new term only if a majority grants it.
 */
public final class Candidacy {
  private Candidacy() {}

  /**
   * Returns the time since a follower last heard from a leader or granted a vote; otherwise zero.
   */
  public static Duration silence(RaftServer.Division replica) {
    return RatisInternals.lastContact(replica)
        .map(time -> Duration.ofMillis(time.elapsedTimeMs()))
        .orElse(Duration.ZERO);
  }

  /** Returns the replica's role, or an empty one if Ratis finds a leader's term changing. */
  private static RoleInfoProto role(RaftServer.Division replica) {
    try {
      return replica.getInfo().getRoleInfoProto();
    } catch (IllegalStateException deposed) {
      return RoleInfoProto.getDefaultInstance();
    }
  }

  /**
   * Returns true if the replica has held its role for at least the minimum election timeout. Until
   * then it must not start an early election or transfer leadership, because Ratis may still be
   * finishing an earlier election.
   */
  public static boolean hasStableRole(RaftServer.Division replica) {
    return role(replica).getRoleElapsedTimeMs() >= replica.properties().minRpcTimeoutMs();
  }

  /**
   * Starts an election if the replica is a follower in the given term and no append is in progress.
   * Ratis requires the same conditions, and elections.md R3 relies on them.
   *
   * @return whether an election was started
   * @throws IllegalStateException if this version of Ratis does not support it
   */
  public static boolean startElection(RaftServer.Division replica, long term) {
    synchronized (replica) { // Ratis also holds this lock from the role check to the transition
      DivisionInfo info = replica.getInfo();
      if (info.getLifeCycleState() == LifeCycle.State.RUNNING
          && info.isFollower()
          && info.getCurrentTerm() == term
          && info.getRoleInfoProto().getFollowerInfo().getOutstandingOp() == 0) {
        RatisInternals.changeToCandidate(replica);
        return true;
      }
      return false;
    }
  }
}
