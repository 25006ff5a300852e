package io.capstan.jepsen.checker.liveness;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The delays that the machine and the harness's proxies caused during a test, apart from its
 * faults. Only the stalls affect a verdict. CPU pressure does not, because it is always high on a
 * small machine.
 *
 * @param stalls the stalls, which may overlap
 * @param hostLag the longest time by which a heartbeat thread woke up late
 * @param proxyLag the longest time that a task waited for the proxies' thread; empty without
 *     proxies
 * @param pressurePercent the share of the time in which some thread waited for a CPU, if known
 * @param stealPercent the share of the CPU time that the hypervisor withheld, if known
 */
public record Noise(
    List<Stall> stalls,
    Duration hostLag,
    Optional<Duration> proxyLag,
    Optional<Integer> pressurePercent,
    Optional<Integer> stealPercent) {
  /** Copies the stalls, in the order of their starts. */
  public Noise {
    stalls = stalls.stream().sorted(Comparator.comparingLong(Stall::fromNanos)).toList();
  }

  /** Returns the measurements as a phrase. */
  public String summary() {
    return "%d %s; longest lag %d ms on the host%s%s%s"
        .formatted(
            stalls.size(),
            stalls.size() == 1 ? "stall" : "stalls",
            hostLag.toMillis(),
            proxyLag.map(lag -> " and " + lag.toMillis() + " ms in the proxies").orElse(""),
            pressurePercent.map(percent -> "; CPU pressure " + percent + "%").orElse(""),
            stealPercent.map(percent -> "; steal " + percent + "%").orElse(""));
  }
}
