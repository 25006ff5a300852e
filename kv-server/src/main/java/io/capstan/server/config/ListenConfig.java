package io.capstan.server.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The addresses on which this node listens and which it advertises.
 *
 * @param host the name or address of the interface to bind
 * @param advertisedHost the host that others connect to; differs from {@code host} with a wildcard
 *     address or NAT
 * @param port the port of the data, admin and peer services
 * @param raftPort the port for Raft traffic
 * @param adminPort the HTTP port for health checks and metrics
 * @param insecure whether the operator has accepted unprotected connections
 */
public record ListenConfig(
    String host, String advertisedHost, int port, int raftPort, int adminPort, boolean insecure) {
  private static final int PORT_MAX = 65_535;
  private static final Pattern IPV4_LOOPBACK =
      Pattern.compile("127\\.[0-9]{1,3}\\.[0-9]{1,3}\\.[0-9]{1,3}");
  private static final Set<String> OTHER_LOOPBACKS = Set.of("localhost", "::1", "[::1]");
  private static final Set<String> WILDCARDS = Set.of("0.0.0.0", "::", "[::]");

  static final Setting<String> LISTEN =
      Setting.of(
          "listen",
          ValueTypes.host(),
          "127.0.0.1",
          "host name or IP address of the interface to listen on",
          "without certificates connections are not protected, so only this machine may connect");

  static final Setting<Optional<String>> ADVERTISE =
      Setting.of(
          "advertise",
          ValueTypes.optionalHost(),
          "",
          "host name or IP address at which clients and other nodes reach this node. If"
              + " empty, it is the value of the setting listen",
          "both are the same unless listen is a wildcard address or the node is behind NAT");

  static final Setting<Integer> PORT =
      Setting.of(
          "port",
          ValueTypes.integer(1, PORT_MAX),
          "7400",
          "gRPC port of the data, admin and peer services",
          "not registered for any common service");

  static final Setting<Integer> RAFT_PORT =
      Setting.of(
          "raft-port",
          ValueTypes.integer(1, PORT_MAX),
          "7500",
          "port for Raft traffic, used only by other nodes",
          "separate from the data port, so that other traffic cannot delay heartbeats");

  static final Setting<Integer> ADMIN_PORT =
      Setting.of(
          "admin-port",
          ValueTypes.integer(1, PORT_MAX),
          "7600",
          "HTTP port for /metrics, /health, /ready, the console and the HTTP API",
          "separate from the data port, so that a firewall can close it to clients");

  static final Setting<Boolean> INSECURE =
      Setting.of(
          "insecure",
          ValueTypes.bool(),
          "false",
          "confirms that anyone who can reach the ports may read and write everything."
              + " It is required unless the node listens on a loopback address, or"
              + " authenticates users with TLS",
          "without certificates connections are neither encrypted nor authenticated");

  static final Section SECTION =
      new Section(
          "Listening",
          List.of(LISTEN, ADVERTISE, PORT, RAFT_PORT, ADMIN_PORT, INSECURE),
          List.of());

  /** Throws {@link ConfigException} if the advertised host is a wildcard or two ports are equal. */
  public ListenConfig {
    rejectWildcard(advertisedHost);
    requireDistinct(List.of(PORT, RAFT_PORT, ADMIN_PORT), List.of(port, raftPort, adminPort));
  }

  static ListenConfig of(Values values, SecurityConfig security) {
    String host = values.get(LISTEN);
    boolean insecure = values.get(INSECURE);
    if (!security.users()) {
      requireInsecureOptIn(host, insecure, security.tls().isPresent());
    }
    return new ListenConfig(
        host,
        values.get(ADVERTISE).orElse(host),
        values.get(PORT),
        values.get(RAFT_PORT),
        values.get(ADMIN_PORT),
        insecure);
  }

  /** Returns true if the node has a loopback address, so that its peers share its machine. */
  public boolean isLocal() {
    return isLoopback(host) || isLoopback(advertisedHost);
  }

  private static boolean isLoopback(String host) {
    return IPV4_LOOPBACK.matcher(host).matches() || OTHER_LOOPBACKS.contains(host);
  }

  private static void requireInsecureOptIn(String host, boolean insecure, boolean tls) {
    if (!isLoopback(host) && !insecure) {
      String problem =
          tls
              ? "callers are not authenticated. Set " + SecurityConfig.USERS.flag() + "=true"
              : "connections are neither encrypted nor authenticated. Give the node certificates ("
                  + SecurityConfig.TLS_CA.flag()
                  + " and others)";
      throw new ConfigException(
          "%s is %s, which other machines can reach, but %s, listen on 127.0.0.1, or, in a network where everybody may read and write everything, set %s=true."
              .formatted(LISTEN.key(), host, problem, INSECURE.flag()));
    }
  }

  private static void rejectWildcard(String advertisedHost) {
    if (WILDCARDS.contains(advertisedHost)) {
      throw new ConfigException(
          "%s is a wildcard address, which others cannot connect to. Set %s to this machine's name or address."
              .formatted(advertisedHost, ADVERTISE.flag()));
    }
  }

  private static void requireDistinct(List<Setting<Integer>> settings, List<Integer> ports) {
    for (int i = 1; i < ports.size(); i++) {
      int first = ports.indexOf(ports.get(i));
      if (first < i) {
        throw new ConfigException(
            "%s and %s are both %d. Give each its own port."
                .formatted(settings.get(first).key(), settings.get(i).key(), ports.get(i)));
      }
    }
  }
}
