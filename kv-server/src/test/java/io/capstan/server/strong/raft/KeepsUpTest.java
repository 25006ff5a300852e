package io.capstan.server.strong.raft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.server.testing.Await;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link GroupReplica#keepsUp} on a follower. */
class KeepsUpTest {
  @TempDir Path directory;

  private RaftCluster cluster;
  private RaftCluster.Node follower;

  @BeforeEach
  void start() {
    cluster = new RaftCluster(directory).withStableLeader().startAll();
    follower = cluster.awaitFollower();
  }

  @AfterEach
  void stop() {
    follower.disk.release();
    cluster.close();
  }

  @Test
  void aReplicaKeepsUpWhileItsUnappliedEntriesAreWithinTheLimit() {
    GroupReplica replica = follower.group();
    cluster.submit("applied");
    long before = cluster.awaitLeader().group().status().committed();
    Await.until("the follower applies the entry", () -> replica.applied().index() == before);
    assertTrue(replica.keepsUp(0));

    follower.disk.hold();
    for (int i = 0; i < 3; i++) {
      cluster.submit("held");
    }
    Await.until("the follower commits", () -> replica.status().committed() == before + 3);
    assertTrue(replica.keepsUp(3));
    assertFalse(replica.keepsUp(2));

    follower.disk.release();
    Await.until("the follower catches up", () -> replica.keepsUp(0));
  }

  @Test
  void aFailedReplicaDoesNotKeepUpAtAnyLimit() {
    GroupReplica replica = follower.group();
    assertTrue(replica.keepsUp(Long.MAX_VALUE));
    follower.disk.poison("poison");
    cluster.submit("poison");
    Await.until("the follower fails", () -> replica.status().failure() != null);
    assertFalse(replica.keepsUp(Long.MAX_VALUE));
  }
}
