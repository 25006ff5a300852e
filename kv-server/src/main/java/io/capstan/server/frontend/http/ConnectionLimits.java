package io.capstan.server.frontend.http;

import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The limits that a server's connections share. Thread-safe.
 *
 * <p>At a limit, an old connection is closed. Refusing the new one would let idle clients lock out
 * everyone else.
 */
final class ConnectionLimits {
  private final HttpLimits limits;
  // Each set starts with its least recently used connection. No set is empty.
  private final Map<String, Set<HttpConnection>> byAddress = new LinkedHashMap<>();
  // The sizes of the responses that did not fit in their sockets' buffers, oldest first.
  private final Map<HttpConnection, Integer> unsent = new LinkedHashMap<>();
  private final AtomicLong unreservedBytes;
  private volatile boolean draining;
  private int count;
  private long unsentBytes;

  ConnectionLimits(HttpLimits limits) {
    this.limits = limits;
    this.unreservedBytes = new AtomicLong(limits.unsentBytes());
  }

  BodyReservation newReservation() {
    return new BodyReservation(unreservedBytes);
  }

  /** Turns keep-alive off, and returns the open connections. */
  synchronized List<HttpConnection> startDraining() {
    draining = true;
    return byAddress.values().stream().flatMap(Set::stream).toList();
  }

  boolean isDraining() {
    return draining;
  }

  /** Adds a connection, at the expense of the address with the most connections if necessary. */
  synchronized void opened(HttpConnection connection) {
    byAddress.computeIfAbsent(connection.address(), key -> new LinkedHashSet<>()).add(connection);
    if (++count > limits.connections()) {
      Set<HttpConnection> peers =
          Collections.max(byAddress.values(), Comparator.comparingInt(Set::size));
      // Closing an idle connection loses no response.
      evict(
          peers.stream()
              .filter(peer -> !peer.isServing() && !peer.equals(connection))
              .findFirst()
              .orElse(peers.iterator().next()));
    }
  }

  synchronized void used(HttpConnection connection) {
    Set<HttpConnection> peers = byAddress.get(connection.address());
    if (peers != null && peers.remove(connection)) {
      peers.add(connection);
    }
  }

  /**
   * Accounts for a response that waits for its client, at the expense of the longest-waiting ones
   * if necessary.
   */
  synchronized void sending(HttpConnection connection, int bytes) {
    while (!unsent.isEmpty() && unsentBytes + bytes > limits.unsentBytes()) {
      evict(unsent.keySet().iterator().next());
    }
    unsent.put(connection, bytes);
    unsentBytes += bytes;
  }

  synchronized void sent(HttpConnection connection) {
    Integer bytes = unsent.remove(connection);
    unsentBytes -= bytes == null ? 0 : bytes;
  }

  /** Removes a connection. Does nothing if it was already removed. */
  synchronized void closed(HttpConnection connection) {
    sent(connection);
    Set<HttpConnection> peers = byAddress.get(connection.address());
    if (peers != null && peers.remove(connection)) {
      count--;
      if (peers.isEmpty()) {
        byAddress.remove(connection.address());
      }
    }
  }

  private void evict(HttpConnection victim) {
    closed(victim);
    victim.abort();
  }
}
