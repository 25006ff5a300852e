package io.capstan.client.retry;

import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The routing state of one call: its target and the nodes tried in the current round. It also
 * reports attempt results to the shared leader cache and node health. Confined to its call.
 */
final class CallRoute {
  private final CallContext context;
  private final Request request;
  private final List<String> tried = new ArrayList<>(3);
  private @Nullable Target target;
  private @Nullable Node node;
  private @Nullable String excludedNodeId;
  private int leaderChanges;

  CallRoute(CallContext context, Request request) {
    this.context = context;
    this.request = request;
  }

  /**
   * Returns the call's target, which is resolved once and again after {@link #resetTarget}.
   *
   * @throws io.capstan.error.CapstanException if the request cannot be routed
   */
  Target target(ClusterView view) {
    Target resolved = target;
    if (resolved == null) {
      resolved = request.target().apply(view);
      target = resolved;
      leaderChanges = leaderChanges();
    }
    return resolved;
  }

  private int leaderChanges() {
    OptionalInt shard = strongShard();
    return shard.isPresent() ? context.leaders.changes(shard.getAsInt()) : 0;
  }

  /** Returns the target's STRONG shard, or empty if the target is EVENTUAL or not resolved yet. */
  OptionalInt strongShard() {
    Target resolved = target;
    return resolved == null || resolved.eventual()
        ? OptionalInt.empty()
        : OptionalInt.of(resolved.number());
  }

  /** Returns the text form of the request id under which the write was sent. */
  String requestId(Identity identity) {
    ClusterView view = context.views.current();
    Target resolved = target;
    if (view == null || resolved == null) {
      throw new IllegalStateException("a write has an identity and no target");
    }
    return RequestIds.text(view, resolved, request, identity);
  }

  /** Selects the next node, or returns empty if all eligible nodes were tried in this round. */
  Optional<Node> next(ClusterView view, Target resolved) {
    Optional<Node> next =
        context.router.route(
            view, resolved, context.envelope.affinity(view, resolved, request), tried);
    next.ifPresent(this::select);
    return next;
  }

  private void select(Node next) {
    node = next;
    tried.add(next.getId());
  }

  /** Excludes the node that the original call of a hedged get is waiting for. */
  void exclude(String nodeId) {
    excludedNodeId = nodeId;
    tried.add(nodeId);
  }

  /** Starts a new round, in which nodes may be tried again. */
  void newRound() {
    tried.clear();
    if (excludedNodeId != null) {
      tried.add(excludedNodeId);
    }
  }

  /**
   * Starts a new round that follows a backoff.
   *
   * @return a thread-safe check for ending the backoff early, which is true if a new leader has
   *     acknowledged a write since the previous round started
   */
  BooleanSupplier newRoundLater() {
    newRound();
    int before = leaderChanges;
    leaderChanges = leaderChanges();
    OptionalInt shard = strongShard();
    return () -> shard.isPresent() && context.leaders.changes(shard.getAsInt()) != before;
  }

  /** Discards the target, so that it is resolved again from a newer view. */
  void resetTarget() {
    target = null;
  }

  /** Returns whether the current cluster view contains the request's keyspace. */
  boolean seesTheKeyspace() {
    ClusterView view = context.views.current();
    return view != null && view.keyspace(request.header().getKeyspace()).isPresent();
  }

  /** Returns the address of the last node tried, or an empty string if there is none. */
  String address() {
    return node == null ? "" : node.getAddress();
  }

  /** Describes the last node tried, for messages. */
  String described() {
    return node == null ? "no node" : node.getId() + " (" + node.getAddress() + ")";
  }

  /** Records that the current node did not respond. */
  void unanswered() {
    if (node != null) {
      context.healths.of(node.getAddress()).failed();
    }
  }

  /** Records a success. For a write to a STRONG shard, this proves that the node is the leader. */
  void served() {
    Node servedBy = node;
    if (request.isWrite() && servedBy != null) {
      strongShard()
          .ifPresent(
              shard -> {
                context.leaders.answered(shard, servedBy.getId());
                context.envelope.wrote(request, shard);
              });
    }
  }

  /** Records that the current node redirected the request to {@code hint}, which may be empty. */
  void refusedWith(String hint) {
    strongShard().ifPresent(shard -> refute(shard, hint));
  }

  private void refute(int shard, String hint) {
    ClusterView view = context.views.current();
    if (view != null && node != null) {
      context.leaders.refute(view.shards().get(shard), node.getId());
    }
    if (!hint.isEmpty()) {
      context.leaders.learn(shard, hint);
    }
  }
}
