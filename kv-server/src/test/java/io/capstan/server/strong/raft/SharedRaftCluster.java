package io.capstan.server.strong.raft;

import io.capstan.server.testing.Await;
import java.nio.file.Path;

/** Starts a {@link RaftCluster} for the tests of a class that stop and break none of its nodes. */
public final class SharedRaftCluster {
  private SharedRaftCluster() {}

  /** Returns a running cluster that applies commands. The caller closes it after the last test. */
  public static RaftCluster start(Path directory) {
    RaftCluster cluster = new RaftCluster(directory).withStableLeader().startAll(Disk.commands());
    // An election needs only one follower, but tests expect both to be in the leader's term.
    Await.until(
        "all nodes know the leader",
        () -> cluster.running().noneMatch(node -> node.group().leaderNodeId().isEmpty()));
    return cluster;
  }
}
