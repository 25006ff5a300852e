package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Node;
import io.capstan.jepsen.network.FaultyNetwork;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.store.NodeChange;
import io.capstan.jepsen.store.NodeChange.Kind;
import io.capstan.jepsen.store.NodeClock;
import io.capstan.jepsen.store.NodeDisk;
import io.capstan.jepsen.store.NodeDisk.Condition;
import io.capstan.jepsen.store.NodeLogs;
import io.capstan.jepsen.store.NodeTime;
import io.capstan.jepsen.store.Target;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The factory for named faults that target a single node. Any other nodes involved are derived from
 * the target, so that the fault can be replayed. Not thread-safe.
 */
record NodeFaults(FaultyNetwork network, Target target, Ticker ticker, RandomGenerator random) {
  private static final List<Duration> JUMPS =
      List.of(
          Duration.ofSeconds(3),
          Duration.ofSeconds(-3),
          Duration.ofSeconds(10),
          Duration.ofSeconds(-10));
  private static final List<Duration> DRIFTS =
      List.of(Duration.ofMillis(500), Duration.ofMillis(-500));
  private static final Map<String, Condition> DISKS =
      Map.of(
          "disk-full", Condition.FULL,
          "disk-slow", Condition.SLOW,
          "fsync-fails", Condition.FSYNC_FAILS);
  private static final String LOG = "log-damage";
  private static final String NAME = "name-lost";
  private static final String STOP = "pause-long";

  /** The period of writes that a node loses from its log. */
  private static final Duration LOST = Duration.ofSeconds(2);

  /** The real duration of a simulated 11-minute pause. */
  private static final Duration STOPPED = Duration.ofSeconds(4);

  static boolean isClockFault(String fault) {
    return fault.startsWith("clock");
  }

  static boolean isDiskFault(String fault) {
    return DISKS.containsKey(fault);
  }

  static boolean isDataLossFault(String fault) {
    return fault.equals(LOG)
        || Kind.of(fault).filter(kind -> kind == Kind.DISK_LOST || kind == Kind.REJOIN).isPresent();
  }

  static boolean isLogFault(String fault) {
    return fault.equals(LOG) || Kind.of(fault).equals(Optional.of(Kind.REJOIN));
  }

  static boolean isNodeChangeFault(String fault) {
    return Kind.of(fault).isPresent();
  }

  static boolean wantsSpare(String fault) {
    return Kind.of(fault).filter(Kind::wantsSpare).isPresent();
  }

  static boolean isNameResolutionFault(String fault) {
    return fault.equals(NAME);
  }

  static boolean isLongPauseFault(String fault) {
    return fault.equals(STOP);
  }

  /** Returns true if this class handles the fault. */
  static boolean knows(String fault) {
    return isClockFault(fault)
        || isDiskFault(fault)
        || isLogFault(fault)
        || isNameResolutionFault(fault)
        || isNodeChangeFault(fault)
        || isLongPauseFault(fault);
  }

  /**
   * Creates the action for a fault on the given node.
   *
   * @throws UnsupportedFaultException if the node does not support the fault
   */
  Action action(String fault, String id) {
    Node node = node(id);
    return switch (fault) {
      case "clock-jump" -> clock(node, JUMPS, false);
      case "clock-drift" -> clock(node, DRIFTS, true);
      case LOG -> logs(node);
      case NAME -> name(node);
      case STOP -> new LongPauseAction(ticker, node, time(node), STOPPED, target::awaitServing);
      default ->
          isNodeChangeFault(fault)
              ? new ChangeAction(ticker, node, change(node, fault))
              : disk(node, fault);
    };
  }

  /**
   * Checks that the store's nodes support the fault.
   *
   * @throws UnsupportedFaultException if they do not
   */
  void require(String fault) {
    Node first = target.nodes().get(0);
    if (isClockFault(fault)) {
      var unused = requireSupported(target::clock, first, "the clock of %s cannot be set");
    } else if (isDiskFault(fault)) {
      var unused = requireSupported(target::disk, first, "cannot inject disk faults on %s");
    } else if (isLogFault(fault)) {
      var unused = requireSupported(target::logs, first, "cannot corrupt the logs of %s");
    } else if (isLongPauseFault(fault)) {
      var unused = time(first);
    } else if (isNodeChangeFault(fault)) {
      var unused = change(first, fault);
    }
  }

  private static <T> T requireSupported(
      Function<Node, Optional<T>> part, Node node, String refusal) {
    return part.apply(node)
        .orElseThrow(() -> new UnsupportedFaultException(refusal.formatted(node.id())));
  }

  private Action clock(Node node, List<Duration> offsets, boolean drifts) {
    Duration offset = offsets.get(random.nextInt(offsets.size()));
    NodeClock clock = requireSupported(target::clock, node, "the clock of %s cannot be set");
    return new ClockAction(ticker, node.id(), clock, offset, drifts);
  }

  private Action disk(Node node, String fault) {
    Condition condition = Objects.requireNonNull(DISKS.get(fault), fault);
    NodeDisk disk = requireSupported(target::disk, node, "cannot inject disk faults on %s");
    return new DiskAction(ticker, node, disk, condition, target::awaitServing);
  }

  /** Creates a log corruption fault, during which the largest possible minority is down. */
  private Action logs(Node node) {
    List<Node> minority = nodesAfter(node).subList(0, (target.nodes().size() - 1) / 2);
    NodeLogs logs = requireSupported(target::logs, node, "cannot corrupt the logs of %s");
    return new LogAction(ticker, node, minority, logs, LOST, target::awaitServing);
  }

  /** Creates a name resolution fault: the next node restarts unable to resolve the victim. */
  private Action name(Node node) {
    List<Node> others = nodesAfter(node);
    List<Node> rest = others.subList(1, others.size());
    return new NameAction(ticker, network, node, others.get(0), rest, target::awaitServing);
  }

  private NodeChange change(Node node, String fault) {
    return Kind.of(fault)
        .flatMap(kind -> target.change(kind, node))
        .orElseThrow(() ->
            new UnsupportedFaultException(target.name() + " cannot inject " + fault + " here"));
  }

  private NodeTime time(Node node) {
    return requireSupported(target::time, node, "cannot advance the monotonic clock of %s");
  }

  /** Returns all other nodes in cyclic order, starting with the next one. */
  private List<Node> nodesAfter(Node node) {
    List<Node> nodes = new ArrayList<>(target.nodes());
    Collections.rotate(nodes, -nodes.indexOf(node));
    return nodes.subList(1, nodes.size());
  }

  private Node node(String id) {
    return target.nodes().stream()
        .filter(node -> node.id().equals(id))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("there is no node " + id));
  }
}
