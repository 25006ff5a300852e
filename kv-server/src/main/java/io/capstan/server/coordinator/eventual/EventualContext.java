package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.KeySlices;
import io.capstan.runtime.RoundTrips;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.eventual.quorum.ReplicaKey;
import io.capstan.server.eventual.quorum.SliceQuorums;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.SliceHolders;
import io.capstan.session.SessionToken;
import io.capstan.session.SettledScope;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Receipt;
import io.capstan.v1.RowFloors;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongPredicate;

/**
 * An operation in an EVENTUAL keyspace, with the cluster state of coordinator {@code self}.
 *
 * @param memory is charged for the rows that the operation reads; see {@link RowBudget}
 */
public record EventualContext(
    ClusterState state,
    String self,
    Keyspace keyspace,
    OperationRequest request,
    RoundTrips roundTrips,
    LongPredicate memory) {
  public EventualContext(
      ClusterState state,
      String self,
      Keyspace keyspace,
      OperationRequest request,
      RoundTrips roundTrips) {
    this(state, self, keyspace, request, roundTrips, bytes -> true);
  }

  public EventualContext charging(LongPredicate other) {
    return new EventualContext(state, self, keyspace, request, roundTrips, other);
  }

  /** Returns the view of the quorums that traces this operation's reads and charges their rows. */
  public SliceQuorums reading(SliceQuorums quorum) {
    return observed(quorum).charging(memory);
  }

  /** Returns the view of the quorums that traces and times this operation's calls. */
  SliceQuorums observed(SliceQuorums quorum) {
    return quorum.under(request.span()).timed(request.stages());
  }

  public OperationHeader header() {
    return request.header();
  }

  public int incarnation() {
    return keyspace.getIncarnation();
  }

  public ReplicaKey key(ByteString key) {
    return ReplicaKey.of(incarnation(), key);
  }

  /** Returns a slice's read replicas, nearest first. Throws NOT_A_REPLICA on a non-holder. */
  public List<String> replicas(int slice) {
    return nearestFirst(holders(slice).read());
  }

  /**
   * Returns the replica sets in each of which a write needs a quorum: one set, or two while the
   * slice is moving. The first set is {@link #replicas}.
   *
   * @throws CapstanException NOT_A_REPLICA if this node does not hold the slice
   */
  public List<List<String>> replicaSets(int slice) {
    SliceHolders holders = holders(slice);
    return holders.areChanging()
        ? holders.written().stream().map(this::nearestFirst).toList()
        : List.of(nearestFirst(holders.read()));
  }

  List<ReplicaKey> keys(List<ByteString> userKeys) {
    List<ReplicaKey> keys = new ArrayList<>(userKeys.size());
    userKeys.forEach(key -> keys.add(key(key)));
    return keys;
  }

  /** Returns true if a row that the given nodes have returned is settled. */
  boolean isSettled(RequestQuorum quorum, ByteString key, Set<String> nodes) {
    SliceHolders holders = state.holdersOfSlice(key(key).slice());
    return keyspace.getOptions().getSyncIntervalMillis() == 0
        && !holders.areChanging()
        && quorum.settled(holders.read()).isMetBy(nodes::contains);
  }

  private SliceHolders holders(int slice) {
    SliceHolders holders = state.holdersOfSlice(slice);
    if (!holders.include(self)) {
      throw CapstanException.of(
              Failure.NOT_A_REPLICA,
              "slice %d is held by %s, not by this node".formatted(slice, holders.read()))
          .withTryNode(holders.read().get(0));
    }
    return holders;
  }

  /** Sorts this node's region first, and the other regions' replicas by round trip. */
  private List<String> nearestFirst(List<String> replicas) {
    List<String> ordered = nearestFirst(state, self, replicas);
    String region = state.regionOf(self);
    if (!region.isEmpty()) {
      // The distances are copied, because they must not change during the sort.
      Map<String, Long> distances = new HashMap<>();
      ordered.forEach(node ->
          distances.put(node, state.regionOf(node).equals(region) ? -1 : roundTrips.nanos(node)));
      ordered.sort(Comparator.comparingLong(node -> distances.getOrDefault(node, 0L)));
    }
    return ordered;
  }

  /** Returns the replicas stably sorted by proximity: this node, then its zone, then the rest. */
  static List<String> nearestFirst(ClusterState state, String self, List<String> replicas) {
    Optional<String> zone = state.node(self).map(Node::getZone);
    List<String> ordered = new ArrayList<>(replicas.size());
    int near = 0;
    for (String node : replicas) {
      if (node.equals(self)) {
        ordered.add(0, node);
        near++;
      } else if (state.node(node).map(Node::getZone).equals(zone)) {
        ordered.add(near++, node);
      } else {
        ordered.add(node);
      }
    }
    return ordered;
  }

  /** Returns the request's session token, which is empty if the request has none. */
  public SessionToken session() {
    return state.session(header().getSession());
  }

  /** Returns the time before which all replicas of a slice reflect each row. */
  long gcHorizonMillis(int slice) {
    return state.purgedMillis(incarnation(), slice);
  }

  /** Returns a session token fragment that records a key as seen at the given stamp. */
  public SessionToken seen(ByteString key, Stamp stamp) {
    return state
        .newSession()
        .withStamp(incarnation(), KeySlices.sessionHash(incarnation(), key), stamp);
  }

  /**
   * Sets the session token fragments on a response header.
   *
   * @param unsettled the part of {@code seen} that is not yet on a majority of replicas. If the
   *     keyspace defers syncs, all of {@code seen} is reported as unsettled, because one power
   *     failure can remove a row from a majority
   */
  void setSessionTokens(
      OutcomeHeader.Builder header, SettledScope scope, SessionToken seen, SessionToken unsettled) {
    // Rows without a mark count as settled globally.
    SessionToken marked =
        scope.equals(SettledScope.GLOBAL)
            ? seen
            : seen.withSettled(incarnation(), scope, seen.latestStamp().orElseThrow());
    ByteString all = ByteString.copyFrom(marked.toBytes());
    header.setSession(all);
    if (keyspace.getOptions().getSyncIntervalMillis() != 0) {
      header.setUnsettled(all);
    } else {
      header.setUnsettled(
          unsettled.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(unsettled.toBytes()));
    }
  }

  /** Returns the counterpart of {@link #setSessionTokens} for the rows of a packed response. */
  RowFloors rowFloors(boolean onMajority) {
    return RowFloors.newBuilder()
        .setKeyspaceIncarnation(incarnation())
        .setSettled(onMajority && keyspace.getOptions().getSyncIntervalMillis() == 0)
        .build();
  }

  public static ByteString bytes(Stamp stamp) {
    return UnsafeByteOperations.unsafeWrap(stamp.toBytes());
  }

  /** Returns a session token that advances the session's time without setting any key's floor. */
  ByteString seenTime(Stamp stamp) {
    SessionToken seen = state.newSession().withTime(stamp);
    return UnsafeByteOperations.unsafeWrap(seen.toBytes());
  }

  /** Returns a token that advances the session's time and makes its reads here query a majority. */
  ByteString seenSettled(SettledScope scope, Stamp stamp) {
    SessionToken seen = state.newSession().withSettled(incarnation(), scope, stamp);
    return UnsafeByteOperations.unsafeWrap(seen.toBytes());
  }

  /** Returns a receipt builder with the fields common to all quorum operations. */
  public Receipt.Builder receipt(int shard, Collection<String> replicas, int needed) {
    Receipt.Builder receipt = Receipt.newBuilder().setServedIn(state.regionOf(self));
    if (!receipt.getServedIn().isEmpty()) {
      replicas.stream().map(state::regionOf).distinct().sorted().forEach(receipt::addRegions);
    }
    return receipt
        .setServedBy(self)
        .setShard(shard)
        .setEpoch(state.epoch())
        .setLevelAsked(header().getLevel())
        .setReplicasNeeded(needed)
        .addAllReplicas(new TreeSet<>(replicas))
        .setPath(Receipt.Path.PATH_QUORUM);
  }
}
