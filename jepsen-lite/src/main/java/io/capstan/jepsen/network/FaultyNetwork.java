package io.capstan.jepsen.network;

import io.capstan.jepsen.cluster.Network;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.transport.ChannelFactory;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;

/**
 * A network that can inject faults into the links between nodes and observe whether they take
 * effect.
 *
 * <p>Each client is colocated with a node. It can always reach that node, and can reach another
 * node while the links between the two nodes are open in both directions.
 *
 * <p>Thread safety: see {@link Network}. The methods declared here may be called from any thread.
 */
public interface FaultyNetwork extends Network {
  /** Returns the backend name used on the command line, such as {@code proxy}. */
  String name();

  Set<Link> links();

  /**
   * Applies a fault to the given links, in addition to existing faults, until {@link #heal} is
   * called. All links are validated before any is affected.
   *
   * @throws UnsupportedFaultException if this network cannot apply the fault to these links
   */
  void disturb(Collection<Link> links, Disturbance how);

  /**
   * Makes a node's host name unresolvable for the other nodes until {@link #heal} is called. Nodes
   * that have already resolved it may keep using the address.
   *
   * @throws UnsupportedFaultException if this network does not address nodes by name
   */
  default void forget(String node) {
    throw new UnsupportedFaultException("nodes on " + name() + " are not addressed by host name");
  }

  /**
   * Silently drops all established connections: they deliver nothing more, even after {@link
   * #heal}, and neither end sees a close. New connections and canaries are not affected.
   *
   * @throws UnsupportedFaultException if this network cannot tell connections apart
   */
  default DroppedConnections dropConnections() {
    throw new UnsupportedFaultException("the back-end " + name() + " cannot drop connections");
  }

  /** Removes all faults. */
  void heal();

  /**
   * Returns the latest canary of each link, timed with the network's ticker. A canary is a probe
   * message sent on every link every {@link #CANARY_MILLIS} ms, along the same path as the nodes'
   * own messages. Links on which none has ever arrived are absent.
   */
  Map<Link, Canary> canaries();

  /**
   * Returns the number of messages dropped, duplicated or reordered so far on each link, excluding
   * canaries. The map is empty if the network has no message-level faults.
   */
  default Map<Link, Long> messagesHit() {
    return Map.of();
  }

  /** The interval between two canaries on a link. */
  int CANARY_MILLIS = 50;

  /**
   * The latest canary received on a link.
   *
   * @param travelledNanos the time in transit, less the latency between regions
   * @param arrived the number of canaries received on the link, including duplicates
   */
  record Canary(long arrivedNanos, long travelledNanos, long arrived) {}

  /** Returns the host at which this process reaches a node's own ports, regardless of faults. */
  default String hostOf(String node) {
    return NodePlan.HOST;
  }

  /**
   * Returns a channel factory for a client colocated with a node. It reaches the other nodes'
   * advertised addresses through that node's links. The caller closes it.
   */
  ChannelFactory channelsBeside(String node);

  /**
   * Returns true if a connection that the link's source has opened to its destination is open.
   *
   * @throws UnsupportedFaultException if this network cannot tell connections apart
   */
  default boolean isConnected(Link link) {
    throw new UnsupportedFaultException("the back-end " + name() + " cannot list connections");
  }

  /** Returns the thread that carries the proxied connections, so that its lag can be measured. */
  default Optional<Executor> proxyLoop() {
    return Optional.empty();
  }
}
