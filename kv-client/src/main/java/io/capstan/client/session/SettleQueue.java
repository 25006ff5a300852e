package io.capstan.client.session;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The keys of a session's unsettled rows, oldest first. Keys become due for settling when the queue
 * is more than half full, but only if the session reads at level SESSION, because no other level
 * uses its floors. A few keys can also be claimed for settling at once. Thread-safe.
 */
public final class SettleQueue {
  static final int DUE_ABOVE = UnsettledRows.ROWS_MAX / 2;

  private final int claimsMax;

  // Guarded by this.
  private final Set<QueuedKey> claimed = new HashSet<>();
  private final Set<QueuedKey> keys = new LinkedHashSet<>();
  private long latestEpoch;
  private volatile boolean enabled;

  SettleQueue(int claimsMax) {
    this.claimsMax = claimsMax;
  }

  /** A key of an EVENTUAL keyspace. */
  public record QueuedKey(String keyspace, int incarnation, ByteString bytes) {}

  /** Records that the session reads at level SESSION. */
  public void enable() {
    if (!enabled) { // a volatile write costs far more than a read
      enabled = true;
    }
  }

  boolean isEnabled() {
    return enabled;
  }

  /** Records the epoch of a view that contains the keyspace of the keys added next. */
  public synchronized void sawEpoch(long epoch) {
    latestEpoch = Math.max(latestEpoch, epoch);
  }

  /** Returns whether a queued keyspace missing from a view of this epoch must have been dropped. */
  public synchronized boolean isLatest(long epoch) {
    return epoch >= latestEpoch;
  }

  /** Appends a key unless it is already queued. A full queue drops its oldest key. */
  public synchronized void add(QueuedKey key) {
    if (keys.add(key) && keys.size() > UnsettledRows.ROWS_MAX) {
      var unused = removeOldest();
    }
  }

  /** Removes and returns the oldest key, if one is due. */
  public synchronized Optional<QueuedKey> takeDue() {
    return enabled && keys.size() > DUE_ABOVE ? Optional.of(removeOldest()) : Optional.empty();
  }

  /** Returns true if the caller should settle the key at once, and then {@link #release} it. */
  public synchronized boolean claim(QueuedKey key) {
    return claimed.size() < claimsMax && claimed.add(key);
  }

  public synchronized void release(QueuedKey key) {
    claimed.remove(key);
  }

  private QueuedKey removeOldest() {
    Iterator<QueuedKey> oldestFirst = keys.iterator();
    QueuedKey oldest = oldestFirst.next();
    oldestFirst.remove();
    return oldest;
  }
}
