package io.capstan.jepsen.store;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * What a store offers for coordination, as one process beside one node uses it. Methods wait for
 * the answer, and throw the store's own exception without one.
 *
 * <p>Thread safety: for one thread.
 */
public interface Coordinator {
  /** A row, and the revision that wrote it last. */
  record Row(String key, String value, long revision) {}

  /** A watch. */
  interface Watching {
    /** Whether it has failed, and tells nothing more. */
    boolean hasFailed();

    void cancel();
  }

  /** A linearizable read. */
  Optional<Row> get(String key);

  /** With the lease 0 the row has none. */
  void put(String key, String value, long lease);

  /** With the id 0 the store chooses one. Answers with the id. */
  long grant(long id, Duration time);

  /** False: the lease has ended. */
  boolean renew(long lease);

  /** Does nothing to one that has ended. */
  void revoke(long lease);

  /** Waits for a lock, and answers with its fencing token. */
  long lock(String name, long lease);

  /** The token of who holds a lock. */
  OptionalLong holder(String name);

  /**
   * Watches the puts of some keys.
   *
   * @param told is called by one thread at a time, with all puts of one or more revisions
   */
  Watching watch(String prefix, long fromRevision, Consumer<List<Row>> told);
}
