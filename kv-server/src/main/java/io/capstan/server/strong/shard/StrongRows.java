package io.capstan.server.strong.shard;

import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The holder of this node's STRONG row store, which can be reopened while the node runs.
 *
 * <p>Reopening discards unflushed writes, which are then replayed from the Raft logs. A user of the
 * closed store must therefore not switch to the new one, whose rows may be older. Thread-safe.
 */
public final class StrongRows implements Supplier<RowStore>, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StrongRows.class);

  private final Supplier<RowStore> open;
  private volatile RowStore store;

  public StrongRows(Supplier<RowStore> open) {
    this.open = open;
    this.store = open.get();
  }

  /** Returns the most recently opened store. */
  @Override
  public RowStore get() {
    return store;
  }

  /**
   * Closes and reopens the store.
   *
   * @throws StoreException if the store cannot be opened; the previous one is closed regardless
   */
  public synchronized void reopen() {
    close();
    store = open.get();
  }

  @Override
  public synchronized void close() {
    try {
      store.close();
    } catch (StoreException e) {
      LOG.warn("Cannot flush the latest rows; they will be replayed from the Raft logs", e);
    }
  }
}
