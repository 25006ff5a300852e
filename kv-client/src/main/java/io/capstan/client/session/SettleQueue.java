package io.capstan.client.session;

import com.google.protobuf.ByteString;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The keys of a session's unsettled rows, oldest first. Keys are due to be settled when the queue
 * is half full, and only if the session reads at level SESSION: no other read needs its floors.
 *
 * <p>Thread safety: safe for use by several threads.
 */
public final class SettleQueue {
  static final int DUE_ABOVE = UnsettledRows.ROWS_MAX / 2;

  // Guarded by this.
  private final Set<QueuedKey> keys = new LinkedHashSet<>();
  private long latestEpoch;
  private volatile boolean enabled;

  /** A key of an EVENTUAL keyspace. */
  public record QueuedKey(String keyspace, int incarnation, ByteString bytes) {}

  /** Notes that the session reads at level SESSION. */
  public void enable() {
    enabled = true;
  }

  /** Notes the epoch of the view in which the next keys have their keyspace. */
  public synchronized void sawEpoch(long epoch) {
    latestEpoch = Math.max(latestEpoch, epoch);
  }

  /** Whether a view of this epoch lacks the keyspace of a key here only if that was dropped. */
  public synchronized boolean isLatest(long epoch) {
    return epoch >= latestEpoch;
  }

  /** Appends a key, unless it is there. A full queue drops its oldest. */
  public synchronized void add(QueuedKey key) {
    if (keys.add(key) && keys.size() > UnsettledRows.ROWS_MAX) {
      var unused = removeOldest();
    }
  }

  /** Removes and returns the oldest key, if one is due. */
  public synchronized Optional<QueuedKey> takeDue() {
    return enabled && keys.size() > DUE_ABOVE ? Optional.of(removeOldest()) : Optional.empty();
  }

  private QueuedKey removeOldest() {
    Iterator<QueuedKey> oldestFirst = keys.iterator();
    QueuedKey oldest = oldestFirst.next();
    oldestFirst.remove();
    return oldest;
  }
}
