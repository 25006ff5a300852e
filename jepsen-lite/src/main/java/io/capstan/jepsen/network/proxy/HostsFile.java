package io.capstan.jepsen.network.proxy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.capstan.jepsen.cluster.NodePlan;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A file in {@code /etc/hosts} format with the host names that one node can resolve. */
final class HostsFile {
  private static final String LOCALHOST = "localhost";
  private static final String MACHINE = machineName();

  private HostsFile() {}

  /** Writes IP addresses by host name, and adds the local names that any process may look up. */
  static void write(Path file, Map<String, String> addresses) {
    Map<String, String> all = new TreeMap<>(addresses);
    all.put(LOCALHOST, NodePlan.HOST);
    all.put(MACHINE, NodePlan.HOST);
    List<String> lines =
        all.entrySet().stream().map(host -> host.getValue() + " " + host.getKey()).toList();
    try {
      Files.createDirectories(file.toAbsolutePath().getParent());
      Files.write(file, lines);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot write the hosts file " + file, e);
    }
  }

  /** Asks uname(1), because Java's own method resolves the name, which may be slow or fail. */
  private static String machineName() {
    try (InputStream output = new ProcessBuilder("uname", "-n").start().getInputStream()) {
      return new String(output.readAllBytes(), UTF_8).strip();
    } catch (IOException noUname) {
      return LOCALHOST;
    }
  }
}
