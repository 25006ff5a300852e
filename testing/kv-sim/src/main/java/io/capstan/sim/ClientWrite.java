package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.sim.environment.ClockSpan;
import io.capstan.version.Stamp;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** A client's write and its outcome. */
final class ClientWrite {
  private final int key;
  private final Stamp stamp;
  private final Optional<ByteString> value;
  private final long expiryMillis;
  private final Set<String> storedBy = new HashSet<>();
  private final Set<String> lostBy = new HashSet<>();
  private Fate fate = Fate.UNDER_WAY;
  private long answer = Long.MAX_VALUE;
  private boolean wasRead;

  /** The outcome that was reported to the client. */
  enum Fate {
    UNDER_WAY,
    STORED,
    REFUSED,
    UNKNOWN
  }

  /**
   * Creates an in-flight write.
   *
   * @param value the value, or empty for a delete
   * @param ttlMillis the TTL, or 0 for no expiry
   */
  ClientWrite(int key, Stamp stamp, Optional<ByteString> value, long ttlMillis) {
    this.key = key;
    this.stamp = stamp;
    this.value = value;
    this.expiryMillis = ttlMillis == 0 ? Long.MAX_VALUE : stamp.time().millis() + ttlMillis;
  }

  int key() {
    return key;
  }

  Stamp stamp() {
    return stamp;
  }

  boolean isRefused() {
    return fate == Fate.REFUSED;
  }

  boolean wasRead() {
    return wasRead;
  }

  void read() {
    wasRead = true;
  }

  /**
   * Records the outcome that was reported to the client.
   *
   * @param number the position of this response among the responses to all writes
   * @param replicas the replicas that had stored the write at that time
   */
  void ended(Fate outcome, long number, Collection<String> replicas) {
    fate = outcome;
    answer = number;
    storedBy.addAll(replicas);
  }

  /** Records that a replica has lost this write, if it had it. */
  void lostBy(String node) {
    lostBy.add(node);
  }

  /**
   * Returns true if this write or a later one must exist on some replica.
   *
   * @param answers the number of writes that had completed when the read or check started
   */
  boolean isKept(long answers) {
    return fate == Fate.STORED && answer <= answers && !lostBy.containsAll(storedBy);
  }

  /** Returns true if tombstone GC up to this time may have removed the write from all disks. */
  boolean mayBeGone(long purgedMillis) {
    long from = value.isEmpty() ? stamp.time().millis() : expiryMillis;
    return !isRefused() && from < purgedMillis;
  }

  boolean expiresBefore(long millis) {
    return expiryMillis < millis;
  }

  /** Returns true if a read result, empty for not found, is consistent with this write. */
  boolean reads(Optional<ByteString> found, ClockSpan clock) {
    return found.isPresent()
        ? found.equals(value) && clock.fromMillis() < expiryMillis
        : value.isEmpty() || clock.toMillis() >= expiryMillis;
  }

  @Override
  public String toString() {
    return stamp
        + (value.isEmpty() ? ", a delete" : "")
        + (expiryMillis == Long.MAX_VALUE ? "" : ", which expires at " + expiryMillis);
  }
}
