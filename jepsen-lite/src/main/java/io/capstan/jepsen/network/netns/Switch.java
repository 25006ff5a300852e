package io.capstan.jepsen.network.netns;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/**
 * A Linux bridge in its own namespace that connects this process and all nodes, and drops frames on
 * the links that are cut. ARP always passes; otherwise, cutting one direction for a long time would
 * also break the other.
 *
 * <p>Thread safety: {@link #plug} and {@link #close} must be called from one thread; other methods
 * may be called from any thread.
 */
final class Switch implements AutoCloseable {
  private static final String RULES =
      """
      table bridge capstan {
        set cut { type ifname . ifname; }
        chain forward {
          type filter hook forward priority 0;
          ether type != arp iifname . oifname @cut drop;
        }
      }
      """;

  /** The interface list of this process's namespace; see proc(5). */
  private static final Path INTERFACES = Path.of("/proc/self/net/dev");

  private static final int NAME_SPACE = 1 << 24;

  private final Subnet subnet;
  private final String ownInterface;
  private final Namespace namespace;

  private Switch(Subnet subnet, String ownInterface, Namespace namespace) {
    this.subnet = subnet;
    this.ownInterface = ownInterface;
    this.namespace = namespace;
  }

  /**
   * Creates a switch to which only this process is connected.
   *
   * @param random used to choose names and addresses that are unique on this machine
   * @throws NamespacesUnavailableException if the switch cannot be created
   */
  static Switch make(RandomGenerator random) {
    Subnet subnet = Subnet.unused(random);
    String name = "capstan-%06x".formatted(random.nextInt(NAME_SPACE));
    Switch made = new Switch(subnet, name, Namespace.make());
    try {
      made.plugThisProcess();
      return made;
    } catch (RuntimeException e) {
      made.close();
      throw e;
    }
  }

  private void plugThisProcess() {
    Program.feed(
        List.of(),
        List.of("ip", "-batch", "-"),
        """
        link add %1$s type veth peer name own netns %2$d
        addr add %3$s/24 dev %1$s
        link set %1$s up
        link set lo up
        """
            .formatted(ownInterface, namespace.pid(), subnet.own()));
    namespace.ip(
        """
        link add bridge type bridge
        link set bridge up
        link set own master bridge up
        """);
    namespace.nft(RULES);
  }

  /** Connects the namespace of the node with this number, and returns the node's address. */
  String plug(Namespace node, int number) {
    namespace.ip(
        """
        link add %1$s type veth peer name eth0 netns %2$d
        link set %1$s master bridge up
        """
            .formatted(port(number), node.pid()));
    String address = subnet.host(number);
    node.ip(
        """
        addr add %s/24 dev eth0
        link set eth0 up
        link set lo up
        """
            .formatted(address));
    return address;
  }

  private static String port(int number) {
    return "node" + number;
  }

  /** A directed link between two nodes, identified by their numbers. */
  record Way(int from, int to) {
    private String element() {
      return "\"%s\" . \"%s\"".formatted(port(from), port(to));
    }
  }

  /** Starts dropping traffic on all of the given links atomically. */
  void cut(Collection<Way> ways) {
    namespace.nft(
        ways.stream()
            .map(Way::element)
            .collect(Collectors.joining(", ", "add element bridge capstan cut { ", " }\n")));
  }

  /** Stops dropping traffic. */
  void heal() {
    namespace.nft("flush set bridge capstan cut\n");
  }

  /** Removes the bridge and its interfaces. */
  @Override
  public void close() {
    try {
      if (Files.readString(INTERFACES).contains(ownInterface + ":")) {
        Program.feed(List.of(), List.of("ip", "-batch", "-"), "link delete " + ownInterface + "\n");
      }
    } catch (IOException e) {
      throw new UncheckedIOException(
          "cannot check whether the interface " + ownInterface + " still exists", e);
    } finally {
      namespace.close();
    }
  }
}
