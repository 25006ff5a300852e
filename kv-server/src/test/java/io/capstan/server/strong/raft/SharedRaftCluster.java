package io.capstan.server.strong.raft;

import java.nio.file.Path;

/** Starts a {@link RaftCluster} for the tests of a class that stop and break none of its nodes. */
public final class SharedRaftCluster {
  private SharedRaftCluster() {}

  /** Returns a running cluster that applies commands. The caller closes it after the last test. */
  public static RaftCluster start(Path directory) {
    return new RaftCluster(directory).withStableLeader().startAll(Disk.commands());
  }
}
