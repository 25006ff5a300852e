package io.capstan.server.coordinator.eventual;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Stamper;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/**
 * A source of write stamps that checks for clock skew. It uses the client's stamp, which stays the
 * same across retries, or issues one if the client sent none (quorums.md Q1). Thread-safe.
 */
public final class GuardedStamps implements WriteStamps {
  private final ClockSkew skew;
  private final Stamper stamper;

  public GuardedStamps(ClockSkew skew, Stamper stamper) {
    this.skew = skew;
    this.stamper = stamper;
  }

  @Override
  public Stamp after(Stamp predecessor) {
    return issue(nowMillis -> stamper.nextAfter(predecessor, nowMillis));
  }

  /** Issues a stamp, and resets the stamper if a clock that was ahead has left it in the future. */
  private Stamp issue(LongFunction<Stamp> next) {
    long nowMillis = skew.nowMillis();
    Stamp stamp = next.apply(nowMillis);
    if (!skew.isTooFarAhead(stamp, nowMillis)) {
      return stamp;
    }
    stamper.rejected(stamp);
    return next.apply(nowMillis);
  }

  @Override
  public Stamp of(ByteString given) {
    if (given.isEmpty()) {
      return issue(stamper::next);
    }
    Stamp stamp = parse(given);
    skew.check(stamp, skew.nowMillis());
    return stamp;
  }

  @Override
  public List<Stamp> ofAll(List<ByteString> given) {
    long nowMillis = skew.nowMillis();
    List<Stamp> stamps = new ArrayList<>(given.size());
    for (ByteString each : given) {
      Stamp stamp = parse(each);
      skew.check(stamp, nowMillis);
      stamps.add(stamp);
    }
    return stamps;
  }

  private static Stamp parse(ByteString given) {
    try {
      if (Version.parse(given.toByteArray()) instanceof Stamp stamp) {

        return stamp;
      }
    } catch (IllegalArgumentException e) {
      throw CapstanException.of(Failure.INVALID_ARGUMENT, "the stamp is " + e.getMessage());
    }
    throw CapstanException.of(Failure.INVALID_ARGUMENT, "the stamp is a version of a STRONG row");
  }
}
