package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.cluster.NodePlan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The hosts file of one process: IP addresses by host name. */
record HostsTable(Map<String, String> addresses) {
  private static final Path MACHINE = Path.of("/proc/sys/kernel/hostname");

  HostsTable {
    addresses = Map.copyOf(addresses);
  }

  /** Returns the address of a host. A host that is not in the table is assumed to be an address. */
  String addressOf(String host) {
    return addresses.getOrDefault(host, host);
  }

  /**
   * Writes the table in {@code /etc/hosts} format, adding {@code localhost} and the machine's host
   * name, which any process may look up.
   */
  void write(Path file) {
    try {
      Map<String, String> all = new TreeMap<>(addresses);
      all.put("localhost", NodePlan.HOST);
      all.put(Files.readString(MACHINE).strip(), NodePlan.HOST);
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.writeString(
          file,
          all.entrySet().stream()
              .map(entry -> entry.getValue() + " " + entry.getKey() + "\n")
              .collect(Collectors.joining()));
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the hosts file " + file, e);
    }
  }
}
