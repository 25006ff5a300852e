package io.capstan.server.eventual.slice;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;

/**
 * Decisions about EVENTUAL keyspaces that are made through the metadata log. Thread-safe.
 *
 * @param leads tests whether this node leads the Raft group with a given lineage
 */
public record MetadataDecisions(LongPredicate leads, MembershipView view, MetadataGroup metadata)
    implements Decisions {
  public MetadataDecisions(RaftHost host, MembershipView view, MetadataGroup metadata) {
    this(lineage -> host.group(lineage).filter(RaftGroup::leads).isPresent(), view, metadata);
  }

  @Override
  public boolean isInitiator() {
    ClusterState state = view.get();
    return state.formed() && leads.test(state.metadataGroup().getLineage());
  }

  /** Proposes the command. A GC decision requires that every node holding data supports it. */
  @Override
  public CompletionStage<?> propose(MetadataCommand command) {
    ClusterState state = view.get();
    if (!command.hasPurgeDeleted()
        || command.getPurgeDeleted().getAbandon()
        || state.supports(Feature.TOMBSTONE_GC)) {
      // An abandon needs no check: all holders supported GC when the round began. With format 9,
      // all members support it, including those that are down.
      return metadata.propose(command);
    }
    return metadata.proposeTo(
        state.nodes().stream().filter(node -> state.holdsAnything(node.getId())).toList(), command);
  }
}
