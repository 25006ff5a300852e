package io.capstan.jepsen.network.netns;

import io.capstan.jepsen.cluster.NodePlan;
import io.capstan.jepsen.cluster.ServerJvm;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.network.canary.CanaryAgents;
import io.capstan.jepsen.network.proxy.LinkProxies;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import io.capstan.transport.ChannelFactory;
import io.capstan.transport.PlaintextChannels;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A network in which each node runs in its own Linux network namespace, with its own address. A
 * node can be any program. This process can reach every node during any partition. Colocated
 * clients reach other nodes through {@link LinkProxies}, which are partitioned as well.
 *
 * <p>A cut behaves like an unplugged cable: packets are dropped silently, and after healing,
 * senders resume according to TCP's exponential retransmission backoff. Cuts are the only supported
 * fault, because the kernel's other faults act on packets rather than on whole messages.
 *
 * <p>No resources outlive this process.
 *
 * <p>Thread safety: see {@link FaultyNetwork}.
 */
public final class NetnsNetwork implements FaultyNetwork {
  /** The port that receives canaries. It is below the range assigned to nodes. */
  private static final int CANARY_PORT = 11_999;

  private static final int AGENT_HEAP_MEBIBYTES = 8;

  private final Switch bridge;
  private final ServerJvm agentJvm;
  private final CanaryAgents agents;
  private final LinkProxies clientLinks;
  private volatile Map<String, Member> members = Map.of();

  private record Member(int number, Namespace namespace, Place place) {}

  /**
   * The address and command prefix of a node's process.
   *
   * @param host the address that the node listens on and advertises
   * @param launcher a program that execs the node's command (execve(2)), so that the started
   *     process is the node itself
   */
  public record Place(String host, List<String> launcher) {
    public Place {
      launcher = List.copyOf(launcher);
    }
  }

  /**
   * Creates a network without nodes.
   *
   * @param random used to choose names and addresses that are unique on this machine
   * @param ticker the clock that timestamps canaries
   * @throws NamespacesUnavailableException if this process cannot create namespaces
   */
  public NetnsNetwork(RandomGenerator random, Ticker ticker) {
    ServerJvm own = ServerJvm.ofThisProcess();
    this.agentJvm = new ServerJvm(own.java(), own.feature(), own.classPath(), AGENT_HEAP_MEBIBYTES);
    this.agents = new CanaryAgents(ticker, CANARY_PORT);
    this.bridge = Switch.make(random);
    this.clientLinks = new LinkProxies(random, ticker);
  }

  /** Returns why this backend is unavailable and how to fix that, or empty if it is available. */
  public static Optional<String> unavailable() {
    try (Switch bridge = Switch.make(Randoms.system());
        Namespace node = Namespace.make()) {
      String unused = bridge.plug(node, 1);
      return Optional.empty();
    } catch (NamespacesUnavailableException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public String name() {
    return "netns";
  }

  @Override
  public NodePlan attach(NodePlan plan) {
    NodePlan.Ports ports = plan.ports();
    Place place = attach(plan.id(), Set.of(ports.client(), ports.raft()));
    return plan.at(place.host(), place.launcher());
  }

  /**
   * Adds a node, which can be any program, to the network. Must be called before the node starts.
   *
   * @param ports the ports that clients connect to
   */
  public Place attach(String node, Set<Integer> ports) {
    int number = members.size() + 1;
    if (members.containsKey(node) || number > Subnet.NODES_MAX) {
      throw new IllegalStateException(
          "cannot attach %s: already attached are %s, and the limit is %d nodes"
              .formatted(node, members.keySet(), Subnet.NODES_MAX));
    }
    Member member = member(number);
    Place place = member.place();
    Map<String, Member> more = new LinkedHashMap<>(members);
    more.put(node, member);
    members = more;
    agents.add(node, place.host(), agentCommand(node, place));
    clientLinks.attach(node, targets(place.host(), ports));
    return place;
  }

  @Override
  public NodePlan move(NodePlan plan, NodePlan.Ports ports) {
    clientLinks.open(plan.id(), targets(plan.host(), Set.of(ports.client(), ports.raft())));
    return plan.with(ports);
  }

  private static Map<Integer, InetSocketAddress> targets(String host, Set<Integer> ports) {
    return ports.stream()
        .collect(Collectors.toMap(port -> port, port -> new InetSocketAddress(host, port)));
  }

  private Member member(int number) {
    Namespace namespace = Namespace.make();
    try {
      String host = bridge.plug(namespace, number);
      return new Member(number, namespace, new Place(host, namespace.launcher()));
    } catch (RuntimeException e) {
      namespace.close();
      throw e;
    }
  }

  private List<String> agentCommand(String node, Place place) {
    List<String> command = new ArrayList<>(place.launcher());
    List<String> program = agents.program(node);
    command.addAll(agentJvm.command(program.get(0), program.subList(1, program.size())));
    return command;
  }

  @Override
  public ChannelFactory channels() {
    return new PlaintextChannels(1);
  }

  @Override
  public Set<Link> links() {
    return clientLinks.links();
  }

  @Override
  public void disturb(Collection<Link> links, Disturbance how) {
    if (!(how instanceof Disturbance.Cut)) {
      throw new UnsupportedFaultException(
          "the netns back-end can only cut links: it cannot inject %s".formatted(how));
    }
    List<Switch.Way> switchLinks = links.stream().map(this::switchLink).toList();
    if (!switchLinks.isEmpty()) {
      bridge.cut(switchLinks);
      clientLinks.disturb(links, how);
    }
  }

  private Switch.Way switchLink(Link link) {
    return new Switch.Way(member(link.from()).number(), member(link.to()).number());
  }

  private Member member(String node) {
    Member member = members.get(node);
    if (member == null) {
      throw new IllegalArgumentException("no node " + node + "; there are " + members.keySet());
    }
    return member;
  }

  @Override
  public void heal() {
    bridge.heal();
    clientLinks.heal();
  }

  /**
   * Implements {@link FaultyNetwork#canaries}.
   *
   * @throws IllegalStateException if a canary agent has exited
   */
  @Override
  public Map<Link, Canary> canaries() {
    Set<String> ended = agents.ended();
    if (!ended.isEmpty()) {
      throw new IllegalStateException("the canary agents of " + ended + " have exited");
    }
    return agents.newest();
  }

  @Override
  public String hostOf(String node) {
    return member(node).place().host();
  }

  @Override
  public ChannelFactory channelsBeside(String node) {
    return clientLinks.channelsBeside(node);
  }

  @Override
  public Optional<Executor> proxyLoop() {
    return Optional.of(clientLinks.eventLoop());
  }

  /** Releases all namespaces and interfaces. Nodes that are still running are left isolated. */
  @Override
  public void close() {
    clientLinks.close();
    agents.close();
    members.values().forEach(member -> member.namespace().close());
    bridge.close();
  }
}
