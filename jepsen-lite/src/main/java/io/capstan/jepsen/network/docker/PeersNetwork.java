package io.capstan.jepsen.network.docker;

import java.util.ArrayList;
import java.util.List;

/**
 * The internal Docker network that connects the nodes, on which each has a static address.
 *
 * @param subnet the subnet in CIDR notation, such as {@code 172.20.0.0/16}
 */
record PeersNetwork(String name, String subnet) {
  static final int NODES_MAX = 250;

  private static final int ATTEMPTS_MAX = 5;

  /** Creates the network on a subnet that is unused on this machine. */
  static PeersNetwork create(RunResources resources) {
    String name = resources.name("peers");
    for (int attempt = 1; ; attempt++) {
      // Static addresses require an explicit subnet, so first let Docker pick a free one.
      create(resources, name, List.of());
      String subnet =
          Docker.run("network", "inspect", "--format", "{{(index .IPAM.Config 0).Subnet}}", name);
      String unused = Docker.run("network", "rm", name);
      try {
        create(resources, name, List.of("--subnet", subnet));
        return new PeersNetwork(name, subnet);
      } catch (DockerException taken) {
        if (attempt == ATTEMPTS_MAX) {
          throw taken;
        }
      }
    }
  }

  private static void create(RunResources resources, String name, List<String> options) {
    List<String> command = new ArrayList<>(List.of("network", "create", "--internal"));
    command.addAll(resources.labels());
    command.addAll(options);
    command.add(name);
    String unused = Docker.run(command);
  }

  /**
   * Returns the address of a node, numbered from 1 to {@link #NODES_MAX}. The subnet's first
   * address is reserved for Docker.
   */
  String host(int node) {
    if (node > NODES_MAX) {
      throw new IllegalStateException("at most %d nodes can be attached".formatted(NODES_MAX));
    }
    return subnet.substring(0, subnet.lastIndexOf('.') + 1) + (node + 1);
  }

  void connect(String container, String host) {
    String unused = Docker.run("network", "connect", "--ip", host, name, container);
  }

  void disconnect(String container) {
    String unused = Docker.run("network", "disconnect", name, container);
  }
}
