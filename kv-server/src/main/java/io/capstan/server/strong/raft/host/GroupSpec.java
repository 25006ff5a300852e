package io.capstan.server.strong.raft.host;

import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import java.util.List;

/**
 * The initial configuration of a Raft group. After bootstrap, the group's log determines its
 * voters.
 *
 * @param lineage the group's id in the cluster; nonzero and never reused
 * @param peers the initial voters; must be identical on all of them
 */
public record GroupSpec(long lineage, List<RaftPeerSpec> peers) {
  public GroupSpec {
    peers = List.copyOf(peers);
    if (lineage == 0 || peers.isEmpty()) {
      throw new IllegalArgumentException("group " + lineage + " of " + peers.size() + " peers");
    }
  }
}
