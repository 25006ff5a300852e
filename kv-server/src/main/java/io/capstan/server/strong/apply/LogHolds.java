package io.capstan.server.strong.apply;

import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Log retention holds for replicas that are installing a snapshot from this node (raft-log.md R14).
 * Without a hold, the log could be purged during the transfer and the replica would immediately
 * need another snapshot.
 *
 * <p>A hold starts at the snapshot's index and advances with the replica until it has caught up. It
 * has no time limit while the replica makes progress. Thread-safe.
 */
public final class LogHolds {
  /** The timeout of a hold that makes no progress. Installing a large snapshot can take minutes. */
  static final Duration STALLED_MAX = Duration.ofMinutes(10);

  /** The progress of replicas through a shard's log, as this node knows it. */
  public interface Progress {
    /** Returns the last index that the node's replica has committed, or -1 if that is unknown. */
    long committed(int shard, String node);

    /** Returns the index at which the replica is caught up, or the maximum until it is a voter. */
    long goal(int shard, String node);
  }

  /**
   * The key of a hold. The receiver is empty if it keeps its log or runs release 2; such a hold
   * ends only by timeout.
   */
  private record Key(int shard, String receiver) {}

  /** One hold, with the {@link Progress#goal} of the previous check. */
  private record Hold(long index, long goal, long activeNanos) {}

  private final Ticker ticker;
  private final Map<Key, Hold> holds = new HashMap<>();

  public LogHolds(Ticker ticker) {
    this.ticker = ticker;
  }

  /**
   * Takes a snapshot and holds the log from its index, atomically with respect to {@link #lowest}.
   *
   * @param snapshot takes the snapshot and returns its index
   */
  public synchronized void begin(int shard, String receiver, LongSupplier snapshot) {
    hold(shard, receiver, snapshot.getAsLong());
  }

  /** Holds the log from the index of an existing snapshot, which may be on another node. */
  public synchronized void hold(int shard, String receiver, long index) {
    Key key = new Key(shard, receiver);
    Hold other = receiver.isEmpty() ? holds.get(key) : null;
    long lowest = other == null ? index : Math.min(index, other.index());
    holds.put(key, new Hold(lowest, Long.MAX_VALUE, ticker.nanos()));
  }

  /** Ends the hold of a receiver that is not a replica, such as a backup. */
  public synchronized void release(int shard, String receiver) {
    holds.remove(new Key(shard, receiver));
  }

  public synchronized boolean isEmpty() {
    return holds.isEmpty();
  }

  /** Records that the receiver has fetched another part of its snapshot. */
  public synchronized void renew(int shard, String receiver) {
    holds.computeIfPresent(
        new Key(shard, receiver),
        (key, hold) -> new Hold(hold.index(), hold.goal(), ticker.nanos()));
  }

  /** Advances or releases each hold according to its replica's progress. Called at intervals. */
  public synchronized void follow(Progress progress) {
    long now = ticker.nanos();
    for (Map.Entry<Key, Hold> each : Map.copyOf(holds).entrySet()) {
      Key key = each.getKey();
      Hold hold = each.getValue();
      long reached = progress.committed(key.shard(), key.receiver());
      boolean advanced = reached > hold.index();
      boolean stalled = !advanced && now - hold.activeNanos() > STALLED_MAX.toNanos();
      if (stalled || reached >= hold.goal()) {
        holds.remove(key);
      } else if (advanced) {
        holds.put(key, new Hold(reached, progress.goal(key.shard(), key.receiver()), now));
      }
    }
  }

  /** Returns the lowest held index of a shard, or {@link Long#MAX_VALUE} if nothing is held. */
  public synchronized long lowest(int shard) {
    return holds.entrySet().stream()
        .filter(each -> each.getKey().shard() == shard)
        .mapToLong(each -> each.getValue().index())
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
