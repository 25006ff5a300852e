package io.capstan.jepsen.store;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * A store's coordination API (leases, locks and watches), as used by one client process through one
 * node. Methods block for the response, and throw the store's own exception if there is none. Not
 * thread-safe.
 */
public interface Coordinator {
  /** A row and the revision that last modified it. */
  record Row(String key, String value, long revision) {}

  /** A handle to an active watch. */
  interface Watching {
    /** Returns true if the watch has failed and will deliver no more events. */
    boolean hasFailed();

    void cancel();
  }

  /** Performs a linearizable read. */
  Optional<Row> get(String key);

  /** Writes a row attached to the given lease, or to none if {@code lease} is 0. */
  void put(String key, String value, long lease);

  /** Grants a lease and returns its id. If {@code id} is 0, the store chooses the id. */
  long grant(long id, Duration time);

  /** Renews a lease. Returns false if it has expired or been revoked. */
  boolean renew(long lease);

  /** Revokes a lease. Does nothing if the lease no longer exists. */
  void revoke(long lease);

  /** Blocks until the lock is acquired, and returns its fencing token. */
  long lock(String name, long lease);

  /** Returns the fencing token of the lock's current holder, if any. */
  OptionalLong holder(String name);

  /**
   * Watches puts to keys with the given prefix.
   *
   * @param listener receives all puts of one or more revisions; never called concurrently
   */
  Watching watch(String prefix, long fromRevision, Consumer<List<Row>> listener);
}
