package io.capstan.server.node;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.config.ClusterConfig;
import io.capstan.server.config.HostPort;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.stream.Stream;

/** The addresses at which a node looks for its cluster. All methods may block on DNS. */
final class Seeds {
  private Seeds() {}

  /** Returns the configured seeds, followed by the current addresses of the discovery name. */
  static List<String> of(ClusterConfig config, String nodeId) {
    return Stream.concat(
            config.seedsFor(nodeId).stream(), config.discovery().stream().flatMap(Seeds::expand))
        .toList();
  }

  /** Returns all addresses of the name, or throws UNAVAILABLE if it has none. */
  static List<String> resolve(HostPort name) {
    try {
      return Stream.of(InetAddress.getAllByName(name.host()))
          .map(address -> new HostPort(address.getHostAddress(), name.port()).toString())
          .toList();
    } catch (UnknownHostException e) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "the discovery name " + name.host() + " cannot be resolved");
    }
  }

  private static Stream<String> expand(HostPort name) {
    try {
      return resolve(name).stream();
    } catch (CapstanException unresolved) {
      return Stream.of(name.toString()); // The call to this seed reports the failure.
    }
  }
}
