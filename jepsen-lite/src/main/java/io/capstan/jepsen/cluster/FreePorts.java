package io.capstan.jepsen.cluster;

import io.capstan.transport.UnusedPorts;
import java.util.random.RandomGenerator;

/** An allocator of node ports, backed by {@link UnusedPorts}. Not thread-safe. */
public final class FreePorts {
  private final RandomGenerator random;

  public FreePorts(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Returns three free ports that have not been allocated recently.
   *
   * @throws IllegalStateException if no free port is found
   */
  public NodePlan.Ports three() {
    return new NodePlan.Ports(one(), one(), one());
  }

  int one() {
    return UnusedPorts.one(random);
  }
}
