package io.capstan.server.transport;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One link per member, which is closed after the member has left or changed its address. Each kind
 * of traffic has its own instance, and therefore its own connections. Thread-safe.
 */
final class PeerLinks<L extends PeerLinks.Link> implements AutoCloseable {
  /** A connection to one address, with any streams on it. */
  interface Link {
    String address();

    void close();
  }

  private final Supplier<Map<String, String>> addresses;
  private final Function<String, L> factory;
  private final Map<String, L> links = new ConcurrentHashMap<>();

  /**
   * Creates an empty set.
   *
   * @param addresses supplies the members' current addresses, by node ID
   * @param factory creates the link to an address, without blocking
   */
  PeerLinks(Supplier<Map<String, String>> addresses, Function<String, L> factory) {
    this.addresses = addresses;
    this.factory = factory;
  }

  /** Returns a node's link without checking its address, or null if there is none. */
  @Nullable L cached(String nodeId) {
    return links.get(nodeId);
  }

  /** Returns the link to a node's current address, or null if there is none. */
  @Nullable L current(String nodeId) {
    L link = links.get(nodeId);
    return link != null && link.address().equals(addresses.get().get(nodeId)) ? link : null;
  }

  /** Returns a member's link, or null for a non-member. A cache miss closes outdated links. */
  @Nullable L getOrCreate(String nodeId) {
    L link = current(nodeId);
    if (link != null) {
      return link;
    }
    closeOutdated();
    String address = addresses.get().get(nodeId);
    return address == null ? null : links.computeIfAbsent(nodeId, id -> factory.apply(address));
  }

  void closeOutdated() {
    Map<String, String> current = addresses.get();
    links.forEach((id, link) -> {
      if (!link.address().equals(current.get(id)) && links.remove(id, link)) {
        link.close();
      }
    });
  }

  boolean allMatch(Predicate<L> condition) {
    return links.values().stream().allMatch(condition);
  }

  @Override
  public void close() {
    links.values().forEach(Link::close);
    links.clear();
  }
}
