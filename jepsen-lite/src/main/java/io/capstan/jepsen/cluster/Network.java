package io.capstan.jepsen.cluster;

import io.capstan.transport.ChannelFactory;

/**
 * The connectivity between the nodes of a cluster, and between this process and the nodes. Confined
 * to one thread, except for {@link #channels}.
 */
public interface Network extends AutoCloseable {
  /**
   * Adds a node to the network. Must be called before the node starts.
   *
   * @return a copy of the plan that makes the node communicate over this network
   */
  NodePlan attach(NodePlan plan);

  /**
   * Makes a node reachable on additional ports. Must be called before the node starts on them.
   *
   * @param plan a plan returned by this network
   * @return a copy of the plan with the given ports
   */
  default NodePlan move(NodePlan plan, NodePlan.Ports ports) {
    return plan.with(ports);
  }

  /**
   * Creates a node from a plan returned by this network, without starting it.
   *
   * @param jvm the JVM that runs the node, unless the network provides its own
   */
  default ServerProcess node(NodePlan plan, ServerJvm jvm) {
    return new LocalProcess(plan, jvm.command(plan));
  }

  /**
   * Returns a factory for channels to the nodes' advertised addresses. The channels bypass the
   * network's faults. The caller closes the factory.
   */
  ChannelFactory channels();

  @Override
  void close();
}
