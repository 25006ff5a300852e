package io.capstan.jepsen.network;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A directed link between two nodes, identified by their ids. It carries everything that one node
 * sends to the other, regardless of which of them opened the connection.
 */
public record Link(String from, String to) implements Comparable<Link> {
  private static final Comparator<Link> BY_NAME =
      Comparator.comparing(Link::from).thenComparing(Link::to);

  public static final String ARROW = "->";

  public Link {
    if (from.equals(to)) {
      throw new IllegalArgumentException("a link from " + from + " to itself");
    }
  }

  public static Set<Link> outOf(String node, Collection<String> others) {
    return others.stream().map(other -> new Link(node, other)).collect(Collectors.toSet());
  }

  public static Set<Link> into(String node, Collection<String> others) {
    return others.stream().map(other -> new Link(other, node)).collect(Collectors.toSet());
  }

  /** Returns the links between a node and the given other nodes, in both directions. */
  public static Set<Link> around(String node, Collection<String> others) {
    Set<Link> links = new HashSet<>(outOf(node, others));
    links.addAll(into(node, others));
    return links;
  }

  /**
   * Parses the format produced by {@link #toString}.
   *
   * @throws IllegalArgumentException if the text is malformed
   */
  public static Link parse(String text) {
    int arrow = text.indexOf(ARROW);
    if (arrow < 1 || arrow + ARROW.length() == text.length()) {
      throw new IllegalArgumentException("a link is written n1->n2, not " + text);
    }
    return new Link(text.substring(0, arrow), text.substring(arrow + ARROW.length()));
  }

  @Override
  public int compareTo(Link other) {
    return BY_NAME.compare(this, other);
  }

  @Override
  public String toString() {
    return from + ARROW + to;
  }
}
