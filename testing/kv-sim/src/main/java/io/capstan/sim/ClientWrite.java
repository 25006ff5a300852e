package io.capstan.sim;

import com.google.protobuf.ByteString;
import io.capstan.version.Stamp;
import java.util.Collection;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** One write of a client, and what has become of it. */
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

  /** What its client was told. */
  enum Fate {
    UNDER_WAY,
    STORED,
    REFUSED,
    UNKNOWN
  }

  /**
   * A write that begins.
   *
   * @param value empty: a delete
   * @param ttlMillis 0: it does not expire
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
   * Its client was told what became of it.
   *
   * @param number of the answer, among those to all writes
   * @param replicas that had stored it then
   */
  void ended(Fate told, long number, Collection<String> replicas) {
    fate = told;
    answer = number;
    storedBy.addAll(replicas);
  }

  /** A replica has lost it, if it had it. */
  void lostBy(String node) {
    lostBy.add(node);
  }

  /**
   * Whether it, or a later one, must be somewhere.
   *
   * @param answers how many writes had been answered when somebody began to look
   */
  boolean isKept(long answers) {
    return fate == Fate.STORED && answer <= answers && !lostBy.containsAll(storedBy);
  }

  /** Whether it may be gone from all disks, when deleted rows were removed up to a time. */
  boolean mayBeGone(long purgedMillis) {
    long from = value.isEmpty() ? stamp.time().millis() : expiryMillis;
    return !isRefused() && from < purgedMillis;
  }

  /** Whether this is what a reader may find: empty is nothing. */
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
