package io.capstan.jepsen.network.docker;

import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The mapping from a set of links to cut to the nodes that must be disconnected. */
final class Isolation {
  private Isolation() {}

  /**
   * Returns the nodes whose links are all cut, in both directions.
   *
   * @throws UnsupportedFaultException if a link to cut does not involve one of those nodes
   */
  static Set<String> of(Set<String> nodes, Collection<Link> cut) {
    Set<String> isolated =
        nodes.stream()
            .filter(node -> cut.containsAll(around(node, nodes)))
            .collect(Collectors.toSet());
    List<Link> left =
        cut.stream()
            .filter(link -> !isolated.contains(link.from()) && !isolated.contains(link.to()))
            .sorted()
            .toList();
    if (!left.isEmpty()) {
      throw new UnsupportedFaultException(
          "the docker back-end can only isolate a node from all others in both directions: it"
              + " cannot cut "
              + left);
    }
    return isolated;
  }

  private static Set<Link> around(String node, Set<String> nodes) {
    return Link.around(
        node, nodes.stream().filter(other -> !other.equals(node)).collect(Collectors.toSet()));
  }
}
