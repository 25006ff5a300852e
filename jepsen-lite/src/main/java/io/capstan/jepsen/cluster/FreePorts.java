package io.capstan.jepsen.cluster;

import io.capstan.transport.UnusedPorts;
import java.util.random.RandomGenerator;

/**
 * The ports for a node, from {@link UnusedPorts}.
 *
 * <p>Thread safety: confined to one thread.
 */
public final class FreePorts {
  private final RandomGenerator random;

  public FreePorts(RandomGenerator random) {
    this.random = random;
  }

  /**
   * Three that were not given lately.
   *
   * @throws IllegalStateException when none are found
   */
  public NodePlan.Ports three() {
    return new NodePlan.Ports(one(), one(), one());
  }

  int one() {
    return UnusedPorts.one(random);
  }
}
