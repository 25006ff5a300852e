package io.capstan.client.retry;

import io.capstan.client.routing.Affinity;
import io.capstan.client.routing.ClusterView;
import io.capstan.client.routing.Target;
import io.capstan.client.session.WriteId;
import io.capstan.error.CapstanException;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.RegionalQuorums;
import io.capstan.protocol.TransactSteps;
import io.capstan.v1.Node;
import io.capstan.v1.Quorum;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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
  private final WriteState write;
  private final List<String> tried = new ArrayList<>(3);
  private @Nullable Target target;

  /** The target whose nodes receive the attempts. They relay them if it is not {@link #target}. */
  private @Nullable Target destination;

  private long routedEpoch;
  private @Nullable ClusterView routedView;
  private boolean targetIsStale;

  private @Nullable Node node;
  private @Nullable String excludedNodeId;
  private int leaderChanges;
  private long travelNanos;
  private Affinity affinity = Affinity.ANY;

  CallRoute(CallContext context, Request request, WriteState write) {
    this.context = context;
    this.request = request;
    this.write = write;
  }

  /**
   * Returns the call's target, which is resolved again after {@link #resetTarget}, a split or a
   * merge. A write then gives up its request id. If it may have been applied, it keeps both its id
   * and its target instead (sharding.md R21).
   *
   * @throws io.capstan.error.CapstanException if the request cannot be routed
   */
  Target target(ClusterView view) {
    if (isConvertedIn(view) && !write.mayHaveHappened()) {
      write.releaseIdentity();
      resetTarget();
      newRound();
    }
    Target before = target;
    long sinceEpoch = targetIsStale ? -1 : routedEpoch;
    targetIsStale = false;
    if (before != null && (before.eventual() || !mayHaveMigrated(view, sinceEpoch))) {
      return before;
    }
    Target resolved;
    if (write.mayHaveHappened() && write.identity() instanceof Identity.Remembered sent) {
      resolved = sent.target();
      sendTo(view, currentOr(resolved, view));
    } else {
      resolved = request.target().apply(view);
      if (before != null && !before.equals(resolved)) {
        write.releaseIdentity();
      }
      sendTo(view, resolved);
    }
    target = resolved;
    return resolved;
  }

  /** Returns true if the view shows a conversion that has made the target obsolete. */
  private boolean isConvertedIn(ClusterView view) {
    return routedView != null
        && ConvertedWrite.wasConverted(routedView, view, request.header().getKeyspace());
  }

  private static boolean mayHaveMigrated(@Nullable ClusterView view, long sinceEpoch) {
    return view != null && view.epoch() != sinceEpoch && view.layout().hasChanged();
  }

  private Target currentOr(Target sent, ClusterView view) {
    try {
      return request.target().apply(view);
    } catch (CapstanException e) {
      return sent; // the write now spans shards, but may have been applied before it did
    }
  }

  private void sendTo(ClusterView view, Target current) {
    Target next = current.range() == null ? current : view.targetOf(view.holderOf(current));
    if (target != null && !next.equals(destination)) {
      newRound();
    }
    destination = next;
    routedEpoch = view.epoch();
    routedView = view;
    leaderChanges = leaderChanges();
  }

  /** Returns the identity of a write that has been granted an id in the target's shard. */
  Identity identityOf(WriteId id) {
    return new Identity.Remembered(id, Objects.requireNonNull(target));
  }

  /**
   * Returns true if a migration may have frozen the request's slices, or its keyspace is paused.
   */
  boolean mayBeFrozen() {
    ClusterView view = context.views.current();
    return view != null
        && (strongShard().stream().anyMatch(view::isMigratingFrom)
            || view.keyspace(request.header().getKeyspace())
                .filter(Conversions::isPaused)
                .isPresent());
  }

  private int leaderChanges() {
    OptionalInt shard = strongShard();
    return shard.isPresent() ? context.leaders.changes(shard.getAsInt()) : 0;
  }

  /** Returns the destination's shard, or empty if it is EVENTUAL or not resolved yet. */
  OptionalInt strongShard() {
    Target resolved = destination;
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
    affinity = context.envelope.affinity(view, resolved, request);
    Optional<Node> next =
        context.router.route(view, Objects.requireNonNull(destination), affinity, tried);
    next.ifPresent(this::select);
    long longest = context.locality.longestNanos();
    if (longest != 0 && next.isPresent()) {
      travelNanos =
          context.locality.roundTripNanos(next.get())
              + (mayCrossRegions(view, resolved) ? longest : 0);
    }
    return next;
  }

  private boolean mayCrossRegions(ClusterView view, Target resolved) {
    return resolved.eventual()
        ? affinity != Affinity.OWN_REGION && request.quorum(view) != Quorum.QUORUM_ONE
        : affinity == Affinity.LEADER || affinity == Affinity.LOCAL_VOTER;
  }

  /** Returns the time that the current attempt may spend between regions, or 0 without regions. */
  long travelNanos() {
    return travelNanos;
  }

  private void select(Node next) {
    node = next;
    tried.add(next.getId());
  }

  /** Returns true if the current node may serve a STRONG read as a follower (reads.md R31). */
  boolean isFollowerRead() {
    return affinity == Affinity.LOCAL_VOTER && context.locality.isLocal(node());
  }

  /**
   * Returns an error if the view lacks the client's region, or cannot count the request's quorum.
   */
  @Nullable CapstanException regionalRefusal(ClusterView view) {
    return RegionalQuorums.isRegional(request.header().getQuorum()) && !view.hasRegionalQuorums()
        ? RegionalQuorums.unsupportedBy(view.toProto())
        : context.locality.misspelling(view);
  }

  /** Returns the node of the current attempt. */
  Node node() {
    return Objects.requireNonNull(node);
  }

  /** Makes an earlier attempt's node the current one, because that attempt has ended. */
  void returnTo(Node earlier) {
    node = earlier;
    targetIsStale = true; // the target may have been kept only because the attempt was open
  }

  /** Skips a node in this round, because it still holds an attempt. */
  void skip(String nodeId) {
    if (!tried.contains(nodeId)) {
      tried.add(nodeId);
    }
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
   *     acknowledged a write since the previous round started, or if the slices may have migrated
   *     or the keyspace was converted
   */
  BooleanSupplier newRoundLater() {
    newRound();
    int before = leaderChanges;
    leaderChanges = leaderChanges();
    OptionalInt shard = strongShard();
    long epoch = routedEpoch;
    ClusterView seen = context.views.current();
    return () -> {
      ClusterView view = context.views.current();
      return (seen != null
              && view != null
              && ConvertedWrite.wasConverted(seen, view, request.header().getKeyspace()))
          || (shard.isPresent()
              && (context.leaders.changes(shard.getAsInt()) != before
                  || mayHaveMigrated(view, epoch)));
    };
  }

  /** Discards the target, so that it is resolved again from a newer view. */
  void resetTarget() {
    target = null;
    destination = null;
  }

  /** Returns the epoch of the view that chose the target. */
  long routedEpoch() {
    return routedEpoch;
  }

  /** Returns true if the client knows of a later view than the one that chose the target. */
  boolean isOutdated() {
    ClusterView view = context.views.current();
    return view != null && (isConvertedIn(view) || !context.views.isCurrent());
  }

  /** Returns true if the keyspace refuses the write's stamp as older than its conversion. */
  boolean isBelowStampFloor() {
    ClusterView view = context.views.current();
    return view != null
        && write.identity() instanceof Identity.Stamped stamped
        && view.keyspace(request.header().getKeyspace())
            .filter(it -> stamped.parsed().time().millis() <= it.getOrigin().getStampFloorMillis())
            .isPresent();
  }

  /** Returns whether the current cluster view contains every keyspace of the request. */
  boolean seesAllKeyspaces() {
    ClusterView view = context.views.current();
    return view != null
        && view.keyspace(request.header().getKeyspace()).isPresent()
        && request.operation().getTransact().getStepsList().stream()
            .allMatch(
                step -> view.keyspace(TransactSteps.keyspace(request.header(), step)).isPresent());
  }

  /** Returns the address of the last node tried, or an empty string if there is none. */
  String address() {
    return node == null ? "" : node.getAddress();
  }

  /** Records that the current node did not respond. */
  void unanswered() {
    if (node != null) {
      context.healths.of(node.getAddress()).failed();
    }
  }

  /**
   * Records a success. If followers would refuse the request, the node is the leader, unless the
   * node has relayed it.
   */
  void served() {
    Node servedBy = node;
    if (request.isWrite() && servedBy != null) {
      strongShard()
          .ifPresent(shard -> {
            if (target != null && target.number() == shard) {
              context.leaders.answered(shard, servedBy.getId());
            }
            context.envelope.wrote(request, shard);
          });
    } else if (servedBy != null && needsLeader()) {
      strongShard().ifPresent(shard -> context.leaders.learn(shard, servedBy.getId()));
    }
  }

  private boolean needsLeader() {
    return affinity == Affinity.LOCAL_VOTER
        ? !isFollowerRead()
        : affinity == Affinity.LEADER && !request.leaderFirst();
  }

  /** Records that the current node redirected the request to {@code hint}, which may be empty. */
  void refusedWith(String hint) {
    strongShard().ifPresent(shard -> refute(shard, hint));
  }

  private void refute(int shard, String hint) {
    ClusterView view = context.views.current();
    Shard refusing = view == null ? null : view.layout().find(shard);
    if (refusing != null && node != null) {
      context.leaders.refute(refusing, node.getId());
    }
    if (!hint.isEmpty()) {
      context.leaders.learn(shard, hint);
    }
  }
}
