package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.power.PowerSupply;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.jepsen.store.ScalingChange;
import io.capstan.jepsen.store.ScalingFault;
import io.capstan.jepsen.store.Target;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/** The catalog of named faults, and a factory of their {@link Action}s. Not thread-safe. */
public final class Faults {
  private static final int LEADER_POLLS = 20;
  private static final Duration LEADER_PAUSE = Duration.ofMillis(250);
  private static final Duration DELAY = Duration.ofMillis(100);
  private static final Duration JITTER = Duration.ofMillis(50);

  private static final Set<String> PARTIAL_PARTITIONS =
      Set.of("partition-halves", "partition-ring", "partition-bridge", "partition-one-way");
  private static final Set<String> MESSAGE_FAULTS = Set.of("loss", "duplicate", "reorder");

  /** The description of each fault, sorted by fault name. */
  public static final Map<String, String> DESCRIPTIONS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("partition-one", "one node is isolated"),
              Map.entry("partition-leader", "the leader is isolated"),
              Map.entry("partition-halves", "the cluster is split into two halves"),
              Map.entry("partition-ring", "each node sees a different majority (5+ nodes)"),
              Map.entry("partition-bridge", "two halves are connected only through one node"),
              Map.entry("partition-one-way", "a node's outgoing or incoming traffic is blocked"),
              Map.entry("delay", "traffic between nodes is delayed by 100 to 150 ms"),
              Map.entry("loss", "10% of messages between nodes are dropped"),
              Map.entry("duplicate", "30% of messages between nodes are duplicated"),
              Map.entry("reorder", "10% of messages between nodes are reordered"),
              Map.entry("kill", "a node is killed with SIGKILL and restarted"),
              Map.entry("kill-leader", "the leader is killed and restarted"),
              Map.entry("kill-all", "all nodes are killed at once and restarted"),
              Map.entry("clock-jump", "a node's wall clock jumps by 3 or 10 s, ahead or back"),
              Map.entry("clock-drift", "a node's wall clock gains or loses 0.5 s per second"),
              Map.entry("disk-full", "a node's disk is full until the node restarts"),
              Map.entry("disk-slow", "every sync of a node's disk takes 200 ms longer"),
              Map.entry("fsync-fails", "a node's disk cannot sync until the node restarts"),
              Map.entry("log-damage", "a node loses log data written while others were down"),
              Map.entry("drain", "a node's replicas move to a spare and back"),
              Map.entry("disk-lost", "a node loses its disk, and a spare takes its place"),
              Map.entry("weight", "some replicas, mostly of one node, move to a spare and back"),
              Map.entry("switch", "a large shard moves, and a node is killed as the voters change"),
              Map.entry("rejoin", "a node loses its disk, and rejoins under its own name"),
              Map.entry("address", "a node restarts on new ports, then on its original ports"),
              Map.entry("restore", "the cluster is backed up, and a keyspace restored as a copy"),
              Map.entry("name-lost", "a node starts while a peer's host name does not resolve"),
              Map.entry("pause-long", "a node is paused for 11 minutes by its own clock"),
              Map.entry("pause", "a node is paused (SIGSTOP)"),
              Map.entry("pause-leader", "the leader is paused")));

  static {
    ScalingFault.ALL.forEach((name, fault) -> DESCRIPTIONS.put(name, fault.description()));
    for (RegionFault fault : RegionFault.values()) {
      DESCRIPTIONS.put(fault.word(), fault.description());
    }
    PowerFault.ALL.forEach(fault -> DESCRIPTIONS.put(fault.word(), fault.description()));
    for (StallFault fault : StallFault.values()) {
      DESCRIPTIONS.put(fault.word(), fault.description());
    }
  }

  private final FaultyNetwork network;
  private final Target target;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final NodeFaults nodeFaults;

  /**
   * Creates a factory for the given network and store.
   *
   * @param ticker the run's clock, which must be the one that the network uses
   * @param random chooses the nodes and links that a fault affects
   */
  public Faults(FaultyNetwork network, Target target, Ticker ticker, RandomGenerator random) {
    this.network = network;
    this.target = target;
    this.ticker = ticker;
    this.random = random;
    this.nodeFaults = new NodeFaults(network, target, ticker, random);
  }

  /**
   * Validates a fault and its targets before anything is injected.
   *
   * @throws UnsupportedFaultException if this network or store does not support the fault
   * @throws IllegalArgumentException if a node or link does not exist
   */
  public void require(String fault, List<String> on) {
    requireKnown(fault);
    for (String name : on) {
      boolean isLink = name.contains(Link.ARROW);
      if (isLink ? !network.links().contains(Link.parse(name)) : !ids().contains(name)) {
        throw new IllegalArgumentException(
            "%s: unknown target %s; the nodes are %s".formatted(fault, name, ids()));
      }
    }
    requireSupportedBy(network.name(), fault);
    nodeFaults.require(fault);
    RegionFault.of(fault)
        .ifPresent(
            cut -> cut.requireRegions(ids().stream().map(target::regionOf).distinct().count()));
    var unused = ScalingFault.of(fault).map(this::scaling);
    if (delaysSyncs(fault)) {
      var unusedToo = syncs(ids(), SyncDelay.FOREVER);
    }
    var unusedPower = PowerFault.of(fault).map(failure -> supply());
    requireKindOf(fault, on);
    if (ids().size() < Topology.leastNodes(fault)) {
      throw new UnsupportedFaultException(fault + " needs more than " + ids().size() + " nodes");
    }
  }

  /**
   * Checks that the named network backend supports the named fault.
   *
   * @throws UnsupportedFaultException if the fault is unsupported or unknown
   */
  public static void requireSupportedBy(String network, String fault) {
    requireKnown(fault);
    boolean wantsProxy =
        isMessageFault(fault)
            || fault.equals("delay")
            || NodeFaults.isNameResolutionFault(fault)
            || dropsConnections(fault);
    boolean wantsNoContainer =
        PARTIAL_PARTITIONS.contains(fault)
            || NodeFaults.knows(fault)
            || delaysSyncs(fault)
            || PowerFault.of(fault).isPresent()
            || ScalingFault.of(fault).isPresent();
    if ((wantsProxy && !network.equals("proxy"))
        || (wantsNoContainer && network.equals("docker"))) {
      throw new UnsupportedFaultException(
          "the back-end " + network + " cannot inject " + fault + "; --backend proxy can");
    }
  }

  public static int leastNodes(String fault) {
    return Topology.leastNodes(fault);
  }

  /** Returns true if the fault acts on single messages, so may need a message-aware network. */
  public static boolean isMessageFault(String fault) {
    return MESSAGE_FAULTS.contains(fault);
  }

  /** Returns true if the fault changes a wall clock, so may need server-side injection. */
  public static boolean isClockFault(String fault) {
    return NodeFaults.isClockFault(fault);
  }

  /** Returns true if the fault affects a disk, so may need server-side injection. */
  public static boolean isDiskFault(String fault) {
    return NodeFaults.isDiskFault(fault);
  }

  /** Returns true if the fault needs servers that run with a {@link SyncDelay}. */
  public static boolean delaysSyncs(String fault) {
    return StallFault.of(fault).filter(StallFault::delaysSyncs).isPresent();
  }

  public static boolean isNameResolutionFault(String fault) {
    return NodeFaults.isNameResolutionFault(fault);
  }

  public static boolean dropsConnections(String fault) {
    return fault.equals(StallFault.CONNECTION_DROP.word());
  }

  /** Returns true if the fault destroys data that may exist on only one replica. */
  public static boolean isDataLossFault(String fault) {
    return NodeFaults.isDataLossFault(fault);
  }

  /** Returns true if the fault destroys log data, which the server must recover from its peers. */
  public static boolean isLogFault(String fault) {
    return NodeFaults.isLogFault(fault);
  }

  /** Returns whether a fault needs a shard whose snapshot transfer outlasts a purge of the log. */
  public static boolean wantsLargeShard(String fault) {
    return NodeChange.Kind.of(fault).equals(Optional.of(NodeChange.Kind.SWITCH));
  }

  public static boolean wantsSpare(String fault) {
    return NodeFaults.wantsSpare(fault);
  }

  /** Returns true if the fault advances a monotonic clock, so may need server-side injection. */
  public static boolean isLongPauseFault(String fault) {
    return NodeFaults.isLongPauseFault(fault);
  }

  /**
   * Checks that the targets suit the fault. Only link faults accept links. Depending on the fault,
   * several nodes, one node or no nodes are accepted.
   */
  private static void requireKindOf(String fault, List<String> on) {
    boolean isLinkFault =
        fault.startsWith("partition") || fault.equals("delay") || isMessageFault(fault);
    boolean named = on.stream().anyMatch(name -> name.contains(Link.ARROW));
    boolean nodes = on.stream().anyMatch(name -> !name.contains(Link.ARROW));
    boolean single = NodeFaults.knows(fault);
    if ((named && (!isLinkFault || nodes))
        || (nodes && isLinkFault && !fault.startsWith("partition"))
        || (nodes && ScalingFault.of(fault).isPresent())
        || (nodes && dropsConnections(fault))
        || (single && on.size() > 1)) {
      throw new UnsupportedFaultException(fault + " cannot be applied to " + on);
    }
  }

  /** Returns true if the fault is meant to force a leader change. */
  public static boolean hitsLeader(String fault) {
    return fault.endsWith("-leader");
  }

  /** Returns true if the fault's target depends on which node leads at injection time. */
  public static boolean followsLeader(String fault) {
    return hitsLeader(fault)
        || fault.equals("partition-one-way")
        || RegionFault.of(fault).filter(RegionFault::followsLeader).isPresent();
  }

  /**
   * Checks that a fault with this name exists.
   *
   * @throws UnsupportedFaultException if the name is unknown
   */
  public static void requireKnown(String fault) {
    if (!DESCRIPTIONS.containsKey(fault)) {
      throw new UnsupportedFaultException(
          "unknown fault \"" + fault + "\"; expected one of " + DESCRIPTIONS.keySet());
    }
  }

  /**
   * Chooses the fault's targets based on the current state, and returns the action.
   *
   * @param on node ids, or links written as {@code n1->n2}; if empty, the fault's default targets
   * @throws UnsupportedFaultException if this network or store does not support the fault
   */
  Action action(String fault, List<String> on) {
    requireKnown(fault);
    return switch (fault) {
      case "partition-one" -> cut(on, around(on, any()).one());
      case "partition-leader" -> cut(on, around(on, leader()).one());
      case "partition-halves" -> cut(on, around(on, any()).halves());
      case "partition-ring" -> cut(on, around(on, any()).ring());
      case "partition-bridge" -> cut(on, around(on, any()).bridge());
      case "partition-one-way" -> cut(on, oneWay(around(on, leader()).nodes()));
      case "delay" -> links(on, network.links(), new Disturbance.Delay(DELAY, JITTER));
      case "loss" -> links(on, network.links(), new Disturbance.Loss(0.1));
      case "duplicate" -> links(on, network.links(), new Disturbance.Duplicate(0.3));
      case "reorder" -> links(on, network.links(), new Disturbance.Reorder(0.1));
      case "kill" -> nodes(hit(on, any()), NodeAction.KILL);
      case "kill-leader" -> nodes(hit(on, leader()), NodeAction.KILL);
      case "kill-all" -> nodes(ids(), NodeAction.KILL);
      case "pause" -> nodes(hit(on, any()), NodeAction.PAUSE);
      case "pause-leader" -> nodes(hit(on, leader()), NodeAction.PAUSE);
      default ->
          ScalingFault.of(fault)
              .map(this::scaling)
              .or(() -> StallFault.of(fault).map(stall -> stall(stall, on)))
              .or(() -> PowerFault.of(fault).map(failure -> powerOff(failure, on)))
              .or(() -> RegionFault.of(fault).map(cut -> cutRegion(cut, on)))
              .orElseGet(() -> nodeFaults.action(fault, hit(on, any()).get(0)));
    };
  }

  private Action cutRegion(RegionFault fault, List<String> on) {
    return cut(
        on, fault.links(around(on, fault.followsLeader() ? leader() : any()), target::regionOf));
  }

  private Action powerOff(PowerFault fault, List<String> on) {
    List<String> hit = fault.hitsAll() ? ids() : hit(on, any());
    List<Node> nodes =
        target.nodes().stream()
            .filter(node -> hit.contains(node.id()))
            .map(Node.class::cast)
            .toList();
    // The number of draws depends on timing, and must not change the targets of later faults.
    RandomGenerator tears = Randoms.seeded(random.nextLong());
    PowerSupply supply = supply();
    return new PowerAction(
        new NodeAction(ticker, nodes, NodeAction.KILL, target::awaitServing),
        () -> supply.powerOffAndTear(nodes, tears));
  }

  private PowerSupply supply() {
    return target
        .power()
        .orElseThrow(
            () -> new UnsupportedFaultException("cannot cut the power of " + target.name()));
  }

  private Action stall(StallFault fault, List<String> on) {
    return switch (fault) {
      case DISK_HANG -> syncs(hit(on, any()), SyncDelay.FOREVER);
      case DISK_HANG_LEADER -> syncs(hit(on, leader()), SyncDelay.FOREVER);
      case DISK_VERY_SLOW -> syncs(hit(on, any()), StallFault.SLOW_SYNC);
      case DISK_VERY_SLOW_ALL -> syncs(ids(), StallFault.SLOW_SYNC);
      case CONNECTION_DROP -> new DropAction(ticker, network);
    };
  }

  private Action syncs(List<String> nodes, Duration delay) {
    Map<String, SyncDelay> disks = new TreeMap<>();
    for (String node : nodes) {
      disks.put(
          node,
          target
              .syncs(node)
              .orElseThrow(() ->
                  new UnsupportedFaultException("cannot delay the syncs of " + target.name())));
    }
    return new SyncAction(ticker, disks, delay);
  }

  private Action scaling(ScalingFault fault) {
    ScalingChange change =
        target
            .scaling(fault, random)
            .orElseThrow(() ->
                new UnsupportedFaultException(
                    target.name() + " cannot inject " + fault.name() + " here"));
    String failure =
        fault.interruption() == ScalingFault.Interruption.KILL ? "kill" : "partition-one";
    return new ScalingAction(ticker, fault, change, node -> action(failure, List.of(node)));
  }

  /** Returns true if a canary has arrived on every link. */
  boolean allLinksOpen() {
    return network.canaries().keySet().containsAll(network.links());
  }

  private Action cut(List<String> on, Set<Link> drawn) {
    return links(on, drawn, new Disturbance.Cut());
  }

  private Action links(List<String> on, Set<Link> drawn, Disturbance how) {
    Set<Link> named = new HashSet<>();
    on.stream().filter(name -> name.contains(Link.ARROW)).map(Link::parse).forEach(named::add);
    return new LinkAction(network, ticker, everyone(), named.isEmpty() ? drawn : named, how);
  }

  private Action nodes(List<String> hit, NodeAction.Kind kind) {
    List<Node> nodes = new ArrayList<>();
    for (Node node : target.nodes()) {
      if (hit.contains(node.id())) {
        nodes.add(node);
      }
    }
    target.spares().stream().filter(spare -> hit.contains(spare.id())).forEach(nodes::add);
    return new NodeAction(ticker, nodes, kind, target::awaitServing);
  }

  private List<String> hit(List<String> on, String drawn) {
    return on.isEmpty() ? List.of(drawn) : on;
  }

  private Set<Link> oneWay(List<String> order) {
    String victim = order.get(0);
    List<String> others = order.subList(1, order.size());
    return random.nextBoolean() ? Link.outOf(victim, others) : Link.into(victim, others);
  }

  /** Returns a topology with the requested nodes first and the rest in seeded random order. */
  private Topology around(List<String> on, String first) {
    List<String> order =
        new ArrayList<>(on.stream().filter(name -> everyone().contains(name)).toList());
    if (order.isEmpty()) {
      order.add(first);
    }
    List<String> rest = new ArrayList<>(everyone());
    rest.removeAll(order);
    while (!rest.isEmpty()) {
      order.add(rest.remove(random.nextInt(rest.size())));
    }
    return new Topology(order);
  }

  private List<String> ids() {
    return target.nodes().stream().map(Node::id).toList();
  }

  /** Returns all node ids, including spares, which may also hold replicas and become leader. */
  private List<String> everyone() {
    return Stream.concat(target.nodes().stream(), target.spares().stream()).map(Node::id).toList();
  }

  private String any() {
    return ids().get(random.nextInt(ids().size()));
  }

  /**
   * Waits for a leader and returns it, or a random node if there is none. The random node is always
   * drawn, so that a given seed yields the same random sequence either way.
   */
  private String leader() {
    String drawn = any();
    Optional<String> leader = target.leader();
    for (int poll = 0; leader.isEmpty() && poll < LEADER_POLLS; poll++) {
      Await.sleep(LEADER_PAUSE);
      leader = target.leader();
    }
    return leader.orElse(drawn);
  }
}
