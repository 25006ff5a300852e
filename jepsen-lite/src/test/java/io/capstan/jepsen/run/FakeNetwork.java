package io.capstan.jepsen.run;

import io.capstan.jepsen.cluster.LoopbackNetwork;
import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.transport.ChannelFactory;
import java.util.Collection;
import java.util.Map;
import java.util.Set;

/** A network without links. */
final class FakeNetwork implements FaultyNetwork {
  @Override
  public String name() {
    return "proxy";
  }

  @Override
  public NodePlan attach(NodePlan plan) {
    return plan;
  }

  @Override
  public ChannelFactory channels() {
    return new LoopbackNetwork().channels();
  }

  @Override
  public Set<Link> links() {
    return Set.of();
  }

  @Override
  public void disturb(Collection<Link> links, Disturbance how) {}

  @Override
  public void heal() {}

  @Override
  public Map<Link, Canary> canaries() {
    return Map.of();
  }

  @Override
  public ChannelFactory channelsBeside(String node) {
    return channels();
  }

  @Override
  public void close() {}
}
