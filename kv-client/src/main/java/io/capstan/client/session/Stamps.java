package io.capstan.client.session;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Stamper;
import io.capstan.version.Stamp;
import java.time.InstantSource;

/**
 * Generates the stamps (HLC timestamps) of a client's writes in EVENTUAL keyspaces. Each is later
 * than every stamp that the write's session has seen (protocols.md Q1, Q7). Thread-safe.
 */
public final class Stamps {
  private final Stamper stamper;
  private final InstantSource clock;

  public Stamps(Stamper stamper, InstantSource clock) {
    this.stamper = stamper;
    this.clock = clock;
  }

  /** Returns the serialized stamp for a new write in {@code session}. */
  public ByteString next(HeldToken session) {
    session.latestStamp().ifPresent(stamper::seen);
    Stamp stamp = stamper.next(clock.millis());
    return ByteString.copyFrom(stamp.toBytes());
  }
}
