package io.capstan.jepsen.store;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.power.PowerSupply;
import io.capstan.jepsen.workload.Lane;
import io.capstan.jepsen.workload.Request;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.random.RandomGenerator;

/**
 * A store under test, which provides its nodes and creates clients. Thread-safe, except that {@link
 * #start} and {@link #close} must be called from one thread.
 */
public interface Target extends AutoCloseable {
  /** Returns the name used on the command line, such as {@code capstan}. */
  String name();

  /** Starts all nodes and blocks until they are serving and all lanes are usable. */
  void start();

  /** Returns the nodes in order. The membership of the list never changes. */
  List<? extends Node> nodes();

  /** Returns the spare nodes, which hold no data unless a fault moves replicas to them. */
  default List<? extends Node> spares() {
    return List.of();
  }

  /** Returns a node's region, or an empty string if the store has no regions. */
  default String regionOf(String node) {
    return "";
  }

  /** Returns true if the request's node has a replica of its key. */
  default boolean hasReplica(Lane lane, Request request) {
    return true;
  }

  /** Returns the node that claims leadership with the highest term. */
  Optional<String> leader();

  /** Returns the supported lanes, from the strongest consistency to the weakest. */
  List<Lane> lanes();

  /**
   * Returns true if the lane is selected by default. Other lanes are selected only by name, or when
   * the workload suits no default lane.
   */
  default boolean isUsual(Lane lane) {
    return true;
  }

  /**
   * Creates a client for one logical process. The caller closes it.
   *
   * @param lane one of {@link #lanes}, possibly with different guarantees
   */
  StoreClient client(Lane lane);

  /**
   * Blocks until a restarted node is serving, or is waiting only for its peers.
   *
   * @throws io.capstan.client.shell.CommandFailed if the node is not serving and makes no progress
   *     for a minute
   */
  void awaitServing(Node node);

  /** Returns the node's wall clock, or empty if it cannot be set. */
  default Optional<NodeClock> clock(Node node) {
    return Optional.empty();
  }

  /** Returns the node's disk, or empty if disk faults are unsupported. */
  default Optional<NodeDisk> disk(Node node) {
    return Optional.empty();
  }

  /** Returns the delay of a node's syncs, or empty if they cannot be delayed. */
  default Optional<SyncDelay> syncs(String node) {
    return Optional.empty();
  }

  /** Returns the nodes' power supply, or empty if their power cannot be cut. */
  default Optional<PowerSupply> power() {
    return Optional.empty();
  }

  /** Returns the node's logs, or empty if they cannot be corrupted. */
  default Optional<NodeLogs> logs(Node node) {
    return Optional.empty();
  }

  /** Returns the node's monotonic clock, or empty if it cannot be advanced. */
  default Optional<NodeTime> time(Node node) {
    return Optional.empty();
  }

  /** Returns a change of the given type to a node, or empty if the store does not support it. */
  default Optional<NodeChange> change(NodeChange.Kind kind, Node node) {
    return Optional.empty();
  }

  /** Returns the change that a scaling fault makes, or empty if the store does not support it. */
  default Optional<ScalingChange> scaling(ScalingFault fault, RandomGenerator random) {
    return Optional.empty();
  }

  /** Returns every slice at which a shard may have begun before or after a scaling fault. */
  default Set<Integer> shardStarts() {
    return Set.of();
  }

  /**
   * Blocks until no replica is being moved.
   *
   * @throws IllegalStateException on timeout
   */
  default void awaitMoved() {}

  /** Returns the lane with only the guarantees that survive data loss on one replica. */
  default Lane withReplicaDataLoss(Lane lane) {
    return lane;
  }

  /** Returns true if all replicas have converged, as far as this store can determine. */
  boolean isSettled();

  @Override
  void close();
}
