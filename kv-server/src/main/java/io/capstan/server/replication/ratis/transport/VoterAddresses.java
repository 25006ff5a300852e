package io.capstan.server.replication.ratis.transport;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * An address book with the voters' current addresses. A group's log records only the address that
 * each voter had when it was added. Thread-safe.
 */
public final class VoterAddresses {
  private static final AtomicLong INSTANCES = new AtomicLong();

  private final String name = Long.toString(INSTANCES.incrementAndGet());
  private final Function<String, Optional<String>> lookup;
  private final Set<Runnable> listeners = ConcurrentHashMap.newKeySet();

  /**
   * Creates a node's address book.
   *
   * @param lookup maps a peer id to {@code host:port}, or to empty to use the address in the log
   */
  public VoterAddresses(Function<String, Optional<String>> lookup) {
    this.lookup = lookup;
  }

  /** Returns a name that is unique within the process. */
  String name() {
    return name;
  }

  public Optional<String> of(String peerId) {
    return lookup.apply(peerId);
  }

  void listen(Runnable listener) {
    listeners.add(listener);
  }

  void forget(Runnable listener) {
    listeners.remove(listener);
  }

  /** Notifies connections that an address may have changed, so that they resolve it again. */
  public void changed() {
    listeners.forEach(Runnable::run);
  }
}
