package io.capstan.server.replication.ratis;

import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Has a follower stand for election now, as Ratis does when its election timeout has passed: the
 * replica asks for pre-votes, and only a majority of them leads to a new term and to votes.
 */
final class Candidacy {
  private Candidacy() {}

  /**
   * Whether the replica has had its role for the shortest election timeout at least. Sooner nobody
   * makes it, or has it make another, stand: Ratis may still be ending an election of before
   * (protocols.md R3, open risk).
   */
  static boolean isFarFromTheLast(RaftServer.Division replica) {
    return replica.getInfo().getRoleInfoProto().getRoleElapsedTimeMs()
        >= replica.properties().minRpcTimeoutMs();
  }

  /**
   * Stands, if the replica is a follower in this term and no append is in progress: what Ratis
   * itself demands, and protocols.md R3 relies on.
   *
   * @throws IllegalStateException when this version of Ratis cannot do it
   */
  static void stand(RaftServer.Division replica, long term) {
    synchronized (replica) { // which Ratis holds too, from its look at the role to the change
      DivisionInfo info = replica.getInfo();
      if (info.getLifeCycleState() == LifeCycle.State.RUNNING
          && info.isFollower()
          && info.getCurrentTerm() == term
          && info.getRoleInfoProto().getFollowerInfo().getOutstandingOp() == 0) {
        RatisInternals.changeToCandidate(replica);
      }
    }
  }
}
