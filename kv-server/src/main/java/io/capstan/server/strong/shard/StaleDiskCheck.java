package io.capstan.server.strong.shard;

import io.capstan.peer.v1.KnownEntriesRequest;
import io.capstan.peer.v1.KnownEntriesResponse;
import io.capstan.peer.v1.KnownEntriesResponse.Known;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.files.IdentityException;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The startup check for a stale disk. It asks peers what they know about this node's Raft logs, so
 * that the node does not resume from an older copy of its data directory (elections.md R4).
 */
public final class StaleDiskCheck {
  private StaleDiskCheck() {}

  /**
   * Queries all members. Members that do not respond within the call timeout are ignored, because
   * the whole cluster may be starting.
   *
   * @param declaredLost called if a member has fenced this disk
   * @return the highest log index that this node is known to have had, by lineage
   * @throws IdentityException if the node has rejoined with another disk since this one was in use
   */
  public static Map<Long, Long> ask(
      ClusterState state, Node self, PeerClient peers, Runnable declaredLost) {
    AtomicLong replacedBy = new AtomicLong();
    Map<Long, Long> knownIndexes = new ConcurrentHashMap<>();
    KnownEntriesRequest request =
        KnownEntriesRequest.newBuilder()
            .setClusterId(state.clusterId())
            .setPeerId(RaftPeers.voter(self).peerId())
            .build();
    List<CompletableFuture<?>> responses = new ArrayList<>();
    for (Node node : state.nodes()) {
      if (!node.getId().equals(self.getId())) {
        responses.add(
            peers
                .knownEntries(node.getId(), request)
                .thenAccept(answer -> {
                  add(answer, knownIndexes);
                  if (answer.getDeclaredLost()) {
                    declaredLost.run();
                  }
                  replacedBy.accumulateAndGet(answer.getReplacedByEpoch(), Math::max);
                })
                .exceptionally(failure -> null)
                .toCompletableFuture());
      }
    }
    CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new)).join();
    if (replacedBy.get() > state.epoch()) {
      throw new IdentityException(
          "Node %s has rejoined the cluster with another disk since this directory was last used. Start it with the newer directory."
              .formatted(self.getId()));
    }
    return knownIndexes;
  }

  private static void add(KnownEntriesResponse answer, Map<Long, Long> knownIndexes) {
    answer
        .getEntriesList()
        .forEach(entry -> knownIndexes.merge(entry.getGroup(), entry.getIndex(), Math::max));
  }

  /** Responds to another node's {@link #ask}. */
  public static KnownEntriesResponse answer(
      KnownEntriesRequest request, RaftHost host, MembershipView view) {
    ClusterState state = view.get();
    KnownEntriesResponse.Builder answer =
        KnownEntriesResponse.newBuilder().setDeclaredLost(view.isFenced(request.getPeerId()));
    if (!state.isMember(request.getPeerId())
        && state
            .node(RaftPeerSpec.nodeIdOf(request.getPeerId()))
            .filter(Node::getRejoined)
            .isPresent()) {
      answer.setReplacedByEpoch(state.epoch());
    }
    for (RaftGroup group : host.groups()) {
      group
          .committedBy(request.getPeerId())
          .map(index -> Known.newBuilder().setGroup(group.lineage()).setIndex(index))
          .ifPresent(answer::addEntries);
    }
    return answer.build();
  }
}
