package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.transport.ChannelFactory;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** An in-memory network whose only link fault is a cut. */
public final class FakeNetwork implements FaultyNetwork {
  private final Set<Link> links = new HashSet<>();
  private final Set<Link> connected = new HashSet<>();
  private final Set<Link> cut = new HashSet<>();
  private final Map<Link, Canary> canaries = new HashMap<>();

  private final Map<Link, Long> hit = new HashMap<>();

  /** The log of name resolution faults. */
  private final List<String> done;

  public FakeNetwork(List<String> nodes) {
    this(nodes, new ArrayList<>());
  }

  FakeNetwork(List<String> nodes, List<String> done) {
    this.done = done;
    for (String node : nodes) {
      links.addAll(Link.outOf(node, nodes.stream().filter(other -> !other.equals(node)).toList()));
    }
  }

  /** Delivers a canary on every link that is not cut. */
  public void beat(long nanos) {
    for (Link link : links) {
      if (!cut.contains(link)) {
        canaries.put(link, new Canary(nanos, 1, 1));
      }
    }
  }

  /** Records that a fault affected one message on a link. */
  void hit(String from, String to) {
    hit.merge(new Link(from, to), 1L, Long::sum);
  }

  @Override
  public Map<Link, Long> messagesHit() {
    return Map.copyOf(hit);
  }

  @Override
  public String name() {
    return "fake";
  }

  @Override
  public Set<Link> links() {
    return Set.copyOf(links);
  }

  @Override
  public void disturb(Collection<Link> disturbed, Disturbance how) {
    if (!(how instanceof Disturbance.Cut)) {
      throw new UnsupportedFaultException("a fake cannot do " + how);
    }
    cut.addAll(disturbed);
  }

  @Override
  public void heal() {
    cut.clear();
  }

  @Override
  public Map<Link, Canary> canaries() {
    return Map.copyOf(canaries);
  }

  @Override
  public ChannelFactory channelsBeside(String node) {
    return channels();
  }

  void connect(String from, String to) {
    connected.add(new Link(from, to));
  }

  @Override
  public boolean isConnected(Link link) {
    return connected.contains(link);
  }

  @Override
  public void forget(String node) {
    done.add("forget " + node);
  }

  @Override
  public NodePlan attach(NodePlan plan) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public ChannelFactory channels() {
    throw new AssertionError("unexpected call");
  }

  @Override
  public void close() {}
}
