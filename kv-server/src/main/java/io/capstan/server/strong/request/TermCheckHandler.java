package io.capstan.server.strong.request;

import io.capstan.peer.v1.TermCheckRequest;
import io.capstan.peer.v1.TermCheckResponse;
import io.capstan.peer.v1.TermCheckResponse.GroupTerm;
import io.capstan.server.strong.raft.GroupReplica;
import io.capstan.server.strong.raft.host.GroupHost;

/** The handler for a leader's term check. Thread-safe; never blocks. */
public final class TermCheckHandler {
  private final GroupHost host;
  private final String clusterId;

  public TermCheckHandler(GroupHost host, String clusterId) {
    this.host = host;
    this.clusterId = clusterId;
  }

  /** Returns each requested group's current term, or 0 if it has no running replica here. */
  public TermCheckResponse answer(TermCheckRequest request) {
    TermCheckResponse.Builder answer = TermCheckResponse.newBuilder().setNonce(request.getNonce());
    if (request.getClusterId().equals(clusterId)) {
      request.getGroupsList().forEach(group -> answer.addTerms(term(group)));
    }
    return answer.build();
  }

  private GroupTerm term(long lineage) {
    return host.group(lineage)
        .map(TermCheckHandler::term)
        .orElseGet(() -> GroupTerm.newBuilder().setGroup(lineage).build());
  }

  static GroupTerm term(GroupReplica group) {
    return GroupTerm.newBuilder()
        .setGroup(group.lineage())
        .setTerm(group.running() ? group.term() : 0)
        .setPeerId(group.peerId())
        .build();
  }
}
