package io.capstan.client.session;

import com.google.protobuf.ByteString;
import io.capstan.runtime.Stamper;
import io.capstan.version.Stamp;
import java.time.InstantSource;

/**
 * Generates the stamps (HLC timestamps) of a client's writes in EVENTUAL keyspaces. Each is later
 * than every stamp that the write's session has seen (quorums.md Q1, Q7). Thread-safe.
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
    long nowMillis = clock.millis();
    Stamp latest = session.latestStamp().orElse(null);
    Stamp stamp = latest == null ? stamper.next(nowMillis) : stamper.nextAfter(latest, nowMillis);
    return ByteString.copyFrom(stamp.toBytes());
  }

  /** Records an acknowledged write, so that later writes of all sessions are ordered after it. */
  public void accepted(Stamp stamp) {
    stamper.seen(stamp);
  }

  /** Records a stamp that nodes rejected for clock skew, and that none accepted. */
  public void rejected(Stamp stamp) {
    stamper.rejected(stamp);
  }

  /** Returns how far the session's latest stamp is ahead of the wall clock, or 0 if it is not. */
  public long millisAhead(HeldToken session) {
    long latestMillis = session.latestStamp().map(stamp -> stamp.time().millis()).orElse(0L);
    return Math.max(0, latestMillis - clock.millis());
  }
}
