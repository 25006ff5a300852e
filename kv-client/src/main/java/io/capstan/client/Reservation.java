package io.capstan.client;

import io.capstan.client.transaction.Grant;
import java.time.Duration;

/**
 * A turn to read and write contended rows. It is <b>not a lock</b>: it can end at any time without
 * notice, so the write must still check the versions that were read. Thread-safe.
 */
public final class Reservation {
  /**
   * The terms of a request for a reservation.
   *
   * @param age the time since the caller's first attempt; older callers go first
   * @param lease the time needed until the write, excluding round trips between regions; a node
   *     grants between 250 ms and 2 s
   * @param blocksWrites whether writes without a reservation wait too, for up to a second
   */
  public record Terms(Duration age, Duration lease, boolean blocksWrites) {}

  private final Grant grant;

  Reservation(Grant grant) {
    this.grant = grant;
  }

  /** Returns true if the request had to wait for another reservation. */
  public boolean wasContended() {
    return grant.wasContended();
  }

  /** Returns a view whose write of the reserved row uses this reservation, and ends it. */
  public AsyncKeyspace bind(AsyncKeyspace keyspace) {
    return keyspace.withReservation(grant.id());
  }

  /** Ends the reservation without a write, in the background. */
  public void cancel() {
    grant.cancel();
  }
}
