package io.capstan.server.strong.shard;

import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.v1.Node;
import java.util.Optional;

/** The mapping between cluster members and Raft peers. */
public final class RaftPeers {
  private RaftPeers() {}

  public static RaftPeerSpec voter(Node node) {
    return new RaftPeerSpec(node.getId(), node.getIncarnation(), node.getRaftAddress());
  }

  /** Returns a voter's current Raft address, or empty if the voter is not a member. */
  public static Optional<String> raftAddress(MembershipView view, String peerId) {
    return view.members().stream()
        .filter(node -> (node.getId() + "." + node.getIncarnation()).equals(peerId))
        .map(Node::getRaftAddress)
        .findFirst();
  }
}
