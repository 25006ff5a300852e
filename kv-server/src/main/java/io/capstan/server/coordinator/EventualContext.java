package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.membership.SliceHolders;
import io.capstan.server.replication.quorum.ReplicaKey;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Node;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.OutcomeHeader;
import io.capstan.v1.Receipt;
import io.capstan.version.Stamp;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * One operation in an EVENTUAL keyspace, with what its coordinator knows of the cluster.
 *
 * @param self the coordinating node
 */
record EventualContext(ClusterState state, String self, Keyspace keyspace, Request request) {
  OperationHeader header() {
    return request.header();
  }

  int incarnation() {
    return keyspace.getIncarnation();
  }

  ReplicaKey key(ByteString key) {
    return new ReplicaKey(incarnation(), Token.sliceOf(key.toByteArray()), key);
  }

  /**
   * The replicas of a slice that are read: this node first if it is one, then those in its zone.
   *
   * @throws CapstanException NOT_A_REPLICA when this node does not hold the slice
   */
  List<String> replicas(int slice) {
    return nearestFirst(holders(slice).read());
  }

  /**
   * The sets of replicas of a slice that a write needs a quorum of each: one, or two while the
   * slice moves. The first is {@link #replicas}.
   *
   * @throws CapstanException NOT_A_REPLICA when this node does not hold the slice
   */
  List<List<String>> replicaSets(int slice) {
    SliceHolders holders = holders(slice);
    return holders.areChanging()
        ? holders.written().stream().map(this::nearestFirst).toList()
        : List.of(nearestFirst(holders.read()));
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

  private List<String> nearestFirst(List<String> replicas) {
    return nearestFirst(state, self, replicas);
  }

  /** The node itself, then those in its zone, then the others; otherwise in the given order. */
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

  /** What the session has seen; empty for a request without a token. */
  SessionToken session() {
    return state.session(header().getSession());
  }

  /** The part of the session token that seeing a stamp of a key adds. */
  SessionToken seen(ByteString key, Stamp stamp) {
    return state.newSession().withStamp(incarnation(), Token.of(key.toByteArray()), stamp);
  }

  /**
   * Says what the answer adds to the session token.
   *
   * @param unsettled what of it fewer than a majority of the replicas have. Where rows are synced
   *     later, a majority may lose one with a single machine's power: then it is all
   */
  void saySeen(OutcomeHeader.Builder header, SessionToken seen, SessionToken unsettled) {
    ByteString all = ByteString.copyFrom(seen.toBytes());
    header.setSession(all);
    if (keyspace.getOptions().getSyncIntervalMillis() != 0) {
      header.setUnsettled(all);
    } else {
      header.setUnsettled(
          unsettled.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(unsettled.toBytes()));
    }
  }

  static ByteString bytes(Stamp stamp) {
    return UnsafeByteOperations.unsafeWrap(stamp.toBytes());
  }

  /** The session token of who has seen a stamp and need not see its row again, as it travels. */
  ByteString seenTime(Stamp stamp) {
    SessionToken seen = state.newSession().withTime(stamp);
    return UnsafeByteOperations.unsafeWrap(seen.toBytes());
  }

  /** What every receipt of this operation says. */
  Receipt.Builder receipt(int shard, Collection<String> replicas, int needed) {
    return Receipt.newBuilder()
        .setServedBy(self)
        .setShard(shard)
        .setEpoch(state.epoch())
        .setLevelAsked(header().getLevel())
        .setReplicasNeeded(needed)
        .addAllReplicas(new TreeSet<>(replicas))
        .setPath(Receipt.Path.PATH_QUORUM);
  }
}
