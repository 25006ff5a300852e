package io.capstan.server.strong.raft.host;

import java.io.IOException;
import java.util.Collection;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * A client that adds groups to, and removes them from, the in-process Ratis server. Thread-safe;
 * every call blocks.
 */
final class GroupManagement {
  private final RaftPeerId self;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();

  GroupManagement(RaftPeerId self) {
    this.self = self;
  }

  /** Opens a group, keeping its existing log if there is one. */
  void add(RaftServer server, RaftGroupId id, Collection<RaftPeer> peers) throws IOException {
    RaftGroup group = RaftGroup.valueOf(id, peers);
    long call = callIds.incrementAndGet();
    manage(server, GroupManagementRequest.newAdd(clientId, self, call, group, false), "open " + id);
  }

  /** Closes a group if it is open, without deleting its files. */
  void remove(RaftServer server, RaftGroupId id) throws IOException {
    for (RaftGroupId each : server.getGroupIds()) {
      if (each.equals(id)) {
        long call = callIds.incrementAndGet();
        manage(
            server,
            GroupManagementRequest.newRemove(clientId, self, call, id, false, false),
            "close " + id);
      }
    }
  }

  private static void manage(RaftServer server, GroupManagementRequest request, String what)
      throws IOException {
    RaftClientReply reply = server.groupManagement(request);
    if (!reply.isSuccess()) {
      throw new IOException("cannot " + what + ": " + reply.getException());
    }
  }
}
