package io.capstan.client.shell.local;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One node of a local cluster and where it listens.
 *
 * @param id {@code n1}, {@code n2} and so on
 * @param host an address of this machine; one of IPv6 without brackets
 */
record LocalNode(String id, String host, int clientPort, int raftPort, int adminPort) {
  static final String HOST = "127.0.0.1";

  private static final Pattern ENDPOINTS =
      Pattern.compile("(\\[.+]|[^:]+):(\\d{1,5}):(\\d{1,5}):(\\d{1,5})");

  /** A port and what the node uses it for. */
  record Port(int number, String use) {}

  /** Where clients connect. */
  String address() {
    return hostInAddress() + ":" + clientPort;
  }

  /** Where the console is. */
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

  /** {@code host:client:raft:admin}, as the files hold it. */
  String endpoints() {
    return address() + ":" + raftPort + ":" + adminPort;
  }

  private String hostInAddress() {
    return host.indexOf(':') < 0 ? host : "[" + host + "]";
  }

  /**
   * Reads what {@link #endpoints} wrote.
   *
   * @throws IllegalArgumentException when the text has another form
   */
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
