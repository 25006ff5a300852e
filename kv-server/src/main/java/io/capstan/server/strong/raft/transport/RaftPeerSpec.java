package io.capstan.server.strong.raft.transport;

import org.apache.ratis.protocol.RaftPeer;

/**
 * A voter of a Raft group, identified by its node and disk incarnation.
 *
 * <p>A node that lost its disk returns with a new incarnation and is therefore a different voter,
 * because it has forgotten its earlier votes and acknowledged entries.
 *
 * @param incarnation the disk incarnation; must not contain a dot
 * @param raftAddress the {@code host:port} at which peers reach the voter
 */
public record RaftPeerSpec(String nodeId, String incarnation, String raftAddress) {
  public RaftPeerSpec {
    if (nodeId.isEmpty() || incarnation.isEmpty() || incarnation.indexOf('.') >= 0) {
      throw new IllegalArgumentException(
          "node id \""
              + nodeId
              + "\", incarnation \""
              + incarnation
              + "\": neither may be empty, and the incarnation must not contain a dot");
    }
    Endpoint.parse(raftAddress);
  }

  /** Returns the Raft peer id, {@code nodeId.incarnation}. */
  public String peerId() {
    return nodeId + "." + incarnation;
  }

  public RaftPeer toRatis() {
    return RaftPeer.newBuilder().setId(peerId()).setAddress(raftAddress).build();
  }

  /** Extracts the node id from a {@link #peerId}. */
  public static String nodeIdOf(String peerId) {
    int dot = peerId.lastIndexOf('.');
    return dot < 0 ? peerId : peerId.substring(0, dot);
  }
}
