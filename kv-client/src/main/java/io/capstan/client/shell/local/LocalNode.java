package io.capstan.client.shell.local;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A node of a local cluster and its listening ports.
 *
 * @param id {@code n1}, {@code n2} and so on
 * @param host an address of this machine, without brackets if IPv6
 */
record LocalNode(String id, String host, int clientPort, int raftPort, int adminPort) {
  static final String HOST = "127.0.0.1";

  private static final Pattern ENDPOINTS =
      Pattern.compile("(\\[.+]|[^:]+):(\\d{1,5}):(\\d{1,5}):(\\d{1,5})");

  record Port(int number, String use) {}

  /** Returns the client address. */
  String address() {
    return hostInAddress() + ":" + clientPort;
  }

  /** Returns the address of the web console. */
  String adminAddress() {
    return hostInAddress() + ":" + adminPort;
  }

  String at(int port) {
    return hostInAddress() + ":" + port;
  }

  List<Port> ports() {
    return List.of(
        new Port(clientPort, "client"), new Port(raftPort, "raft"), new Port(adminPort, "admin"));
  }

  /** Returns {@code host:client:raft:admin}, the form stored in {@code cluster.properties}. */
  String endpoints() {
    return address() + ":" + raftPort + ":" + adminPort;
  }

  private String hostInAddress() {
    return host.indexOf(':') < 0 ? host : "[" + host + "]";
  }

  /** Parses the output of {@link #endpoints}, or throws {@link IllegalArgumentException}. */
  static LocalNode parse(String id, String endpoints) {
    Matcher parts = ENDPOINTS.matcher(endpoints);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "'" + endpoints + "' of " + id + " is not host:client:raft:admin");
    }
    return new LocalNode(
        id,
        parts.group(1).replaceAll("[\\[\\]]", ""),
        Integer.parseInt(parts.group(2)),
        Integer.parseInt(parts.group(3)),
        Integer.parseInt(parts.group(4)));
  }
}
