package io.capstan.jepsen.network.netns;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.random.RandomGenerator;

/**
 * A /24 subnet of {@code 198.18.0.0/15}, the range reserved for benchmarking (RFC 2544, appendix
 * C.2.2).
 *
 * @param number the subnet's index, from 0 to 511
 */
record Subnet(int number) {
  static final int NODES_MAX = 250;
  private static final int SUBNETS = 512;
  private static final int OWN = 254;
  private static final int FIRST_ADDRESS = 198 << 24 | 18 << 16;

  /** The routing table of this process's namespace; see proc(5). */
  private static final Path ROUTES = Path.of("/proc/self/net/route");

  /** Returns a random subnet to which this process's namespace has no route. */
  static Subnet unused(RandomGenerator random) {
    try {
      String routes = Files.readString(ROUTES);
      return random
          .ints(0, SUBNETS)
          .mapToObj(Subnet::new)
          .filter(subnet -> !routes.contains("\t" + subnet.destination() + "\t"))
          .findFirst()
          .orElseThrow();
    } catch (IOException e) {
      throw new NamespacesUnavailableException(e.toString(), e);
    }
  }

  /** Returns the address of this process. */
  String own() {
    return host(OWN);
  }

  /** Returns the address of a node, numbered from 1 to {@link #NODES_MAX}. */
  String host(int node) {
    int address = FIRST_ADDRESS | number << 8 | node;
    return "%d.%d.%d.%d"
        .formatted(address >>> 24, address >> 16 & 0xff, address >> 8 & 0xff, address & 0xff);
  }

  /** Returns the subnet address in the routing table's format: byte-reversed hexadecimal. */
  private String destination() {
    return "%08X".formatted(Integer.reverseBytes(FIRST_ADDRESS | number << 8));
  }
}
