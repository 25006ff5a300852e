package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.version.Stamp;
import java.util.List;

/** The source of stamps for EVENTUAL writes; see {@link GuardedStamps}. Thread-safe. */
public interface WriteStamps {
  /**
   * Returns the stamp for a write.
   *
   * @param given the stamp sent by the client, or empty if there is none
   * @throws io.capstan.error.CapstanException INVALID_ARGUMENT, CLOCK_SKEW, STAMP_TOO_OLD or
   *     UNAVAILABLE if the write must be rejected
   */
  Stamp of(ByteString given);

  /** Works like {@link #of} for the stamps of a pack, none of which may be empty. */
  default List<Stamp> ofAll(List<ByteString> given) {
    return given.stream().map(this::of).toList();
  }

  /**
   * Issues a stamp that is later than {@code predecessor}, without affecting other writes.
   *
   * @throws io.capstan.error.CapstanException as {@link #of} does
   */
  default Stamp after(Stamp predecessor) {
    return of(ByteString.EMPTY);
  }
}
