package io.capstan.server.config;

/**
 * A network address.
 *
 * @param host a host name or an IP address; IPv6 addresses have no brackets
 * @param port 0 to 65535; when listening, 0 selects any free port
 */
public record HostPort(String host, int port) {
  private static final int PORT_MAX = 65_535;

  public HostPort {
    if (host.isEmpty() || host.chars().anyMatch(Character::isWhitespace)) {
      throw new IllegalArgumentException("host \"" + host + "\" is empty or has a space");
    }
    if (port < 0 || port > PORT_MAX) {
      throw new IllegalArgumentException("port " + port + " is not 0 to " + PORT_MAX);
    }
  }

  /**
   * Parses {@code host:port} or {@code [ipv6]:port}. The port must not be 0.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static HostPort parse(String text) {
    int colon = text.lastIndexOf(':');
    if (colon < 1) {
      throw new IllegalArgumentException("\"" + text + "\" has no host or no port");
    }
    int port = Integer.parseInt(text.substring(colon + 1));
    if (port == 0) {
      throw new IllegalArgumentException("cannot connect to port 0");
    }
    return new HostPort(withoutBrackets(text.substring(0, colon)), port);
  }

  private static String withoutBrackets(String host) {
    if (host.startsWith("[") && host.endsWith("]")) {
      return host.substring(1, host.length() - 1);
    }
    if (host.indexOf(':') >= 0) {
      throw new IllegalArgumentException("an IPv6 address is written in brackets");
    }
    return host;
  }

  /** Returns {@code host:port}, with brackets around an IPv6 address. */
  @Override
  public String toString() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }
}
