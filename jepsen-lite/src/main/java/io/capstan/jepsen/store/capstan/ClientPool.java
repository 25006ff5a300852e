package io.capstan.jepsen.store.capstan;

import io.capstan.client.CapstanClient;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * A pool of clients beside each node. A client serves one request at a time, so that it never packs
 * or queues the requests of concurrent processes. Thread-safe.
 */
final class ClientPool implements AutoCloseable {
  private final Function<String, CapstanClient> factory;

  // Guarded by this.
  private final Map<String, Deque<CapstanClient>> idle = new HashMap<>();
  private final List<CapstanClient> all = new ArrayList<>();

  /** Creates an empty pool. {@code factory} creates a client beside the given node. */
  ClientPool(Function<String, CapstanClient> factory) {
    this.factory = factory;
  }

  /** Runs a request on the most recently used idle client beside a node, or on a new client. */
  <T> T withClient(String node, Function<CapstanClient, T> request) {
    CapstanClient client = acquire(node);
    try {
      return request.apply(client);
    } finally {
      release(node, client);
    }
  }

  private synchronized CapstanClient acquire(String node) {
    CapstanClient client = idleBeside(node).poll();
    if (client == null) {
      client = factory.apply(node);
      all.add(client);
    }
    return client;
  }

  private synchronized void release(String node, CapstanClient client) {
    idleBeside(node).push(client);
  }

  private Deque<CapstanClient> idleBeside(String node) {
    return idle.computeIfAbsent(node, added -> new ArrayDeque<>());
  }

  @Override
  public synchronized void close() {
    all.forEach(CapstanClient::close);
  }
}
