package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.SyncDelay;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;

/**
 * A fault that delays syncs. It takes effect once each node has waited for one. Not thread-safe.
 */
final class SyncAction implements Action {
  private final Ticker ticker;
  private final Map<String, SyncDelay> disks;
  private final Duration delay;
  private OptionalLong effectiveSince = OptionalLong.empty();
  private OptionalLong healed = OptionalLong.empty();

  /** Creates the fault for the given disks, by node id. */
  SyncAction(Ticker ticker, Map<String, SyncDelay> disks, Duration delay) {
    this.ticker = ticker;
    this.disks = new TreeMap<>(disks);
    this.delay = delay;
  }

  @Override
  public String what() {
    return String.join(" ", disks.keySet());
  }

  @Override
  public Set<String> nodes() {
    return disks.keySet();
  }

  @Override
  public void inject() {
    disks.values().forEach(disk -> disk.set(delay));
  }

  @Override
  public OptionalLong activeSince() {
    if (effectiveSince.isEmpty() && disks.values().stream().allMatch(SyncDelay::wasHit)) {
      effectiveSince = OptionalLong.of(ticker.nanos());
    }
    return effectiveSince;
  }

  @Override
  public void end() {
    disks.values().forEach(SyncDelay::clear);
    healed = OptionalLong.of(ticker.nanos());
  }

  @Override
  public OptionalLong healedSince() {
    return healed;
  }

  @Override
  public String evidence() {
    return "a sync was delayed on each affected node";
  }
}
