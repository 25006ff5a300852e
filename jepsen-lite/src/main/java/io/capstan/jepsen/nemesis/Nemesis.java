package io.capstan.jepsen.nemesis;

import io.capstan.jepsen.cluster.Await;
import io.capstan.jepsen.network.Link;
import io.capstan.jepsen.network.UnsupportedFaultException;
import io.capstan.jepsen.store.Target;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The fault injector. It injects faults one at a time and verifies that each takes effect and
 * heals. Not thread-safe.
 */
public final class Nemesis {
  /** Timeout for healing. After a long outage, backoff can delay reconnection by seconds. */
  private static final Duration HEALING_MAX = Duration.ofSeconds(30);

  private static final Duration PAUSE = Duration.ofMillis(20);
  private static final int POLLS_PER_LEADER_CHECK = 10;

  private final Faults faults;
  private final Target target;
  private final Ticker ticker;
  private final Consumer<String> progress;

  /**
   * The times at which a fault was observed to take effect and to heal on one link.
   *
   * @param injection the zero-based index of the fault in the run
   */
  public record LinkTimes(
      int injection, Link link, OptionalLong bitNanos, OptionalLong healedNanos) {}

  /** Creates a nemesis that uses the run's clock and reports progress one line at a time. */
  public Nemesis(Faults faults, Target target, Ticker ticker, Consumer<String> progress) {
    this.faults = faults;
    this.target = target;
    this.ticker = ticker;
    this.progress = progress;
  }

  /** An injected fault and the observations for each affected link. */
  public record Outcome(Injection injection, List<LinkTimes> links) {
    public Outcome {
      links = List.copyOf(links);
    }
  }

  /**
   * Blocks until a canary has arrived on every link. Until then, silence does not indicate a cut.
   *
   * @throws IllegalStateException if a link is still silent after 30 seconds
   */
  public void awaitCanaries() {
    var unused =
        new Await(ticker, PAUSE)
            .until(() -> "a canary has arrived on every link", HEALING_MAX, faults::allLinksOpen);
  }

  /**
   * Injects one fault and returns when it has healed or healing has timed out. If injecting or
   * ending the fault fails, for example because a node does not restart, the fault is recorded as
   * not having taken effect or not having healed.
   *
   * @param number the zero-based index of the fault in the run
   * @param on the target nodes or links; if empty, the fault's default targets
   * @param untilNanos when the fault ends, on the run's clock; postponed after a slow injection so
   *     that at least half of the planned duration remains
   * @param enough polled while the fault is in effect. The fault is extended to at most twice its
   *     duration until this returns true and, for a leader fault, until a new leader is observed
   * @throws UnsupportedFaultException if this network or store does not support the fault
   */
  public Outcome run(
      int number, String fault, List<String> on, long untilNanos, BooleanSupplier enough) {
    long length = untilNanos - ticker.nanos(); // Finding the leader can take seconds.
    Watch watch = new Watch(number, fault, faults.action(fault, on));
    if (on.isEmpty() && watch.missesLeader()) {
      // Leader balancing can transfer leadership while the targets are chosen.
      watch = new Watch(number, fault, faults.action(fault, on));
    }
    return run(watch, untilNanos, length, enough);
  }

  /** Runs a fault whose targets are already chosen. */
  Outcome run(int number, String fault, Action action, long untilNanos, BooleanSupplier enough) {
    long length = untilNanos - ticker.nanos();
    return run(new Watch(number, fault, action), untilNanos, length, enough);
  }

  private Outcome run(Watch watch, long untilNanos, long length, BooleanSupplier enough) {
    progress.accept(watch.fault + ": " + watch.action.what());
    watch.inject();
    long end = Math.max(untilNanos, ticker.nanos() + length / 2);
    watch.watchUntil(end, end + length, enough);
    return watch.heal();
  }

  private final class Watch {
    private final int number;
    private final String fault;
    private final Action action;
    private final Optional<String> leaderBefore;
    private Optional<String> leaderAfter = Optional.empty();
    private Map<Link, OptionalLong> tookEffect = new TreeMap<>();
    private OptionalLong effectiveSince = OptionalLong.empty();
    private boolean done;
    private boolean effectiveToTheEnd;
    private long injectedNanos;
    private long endedNanos;

    Watch(int number, String fault, Action action) {
      this.number = number;
      this.fault = fault;
      this.action = action;
      this.leaderBefore = target.leader().or(this::chosenLeader);
    }

    /** Returns the node that this fault targets as leader, in case no node claims leadership. */
    private Optional<String> chosenLeader() {
      Set<String> hit = targets();
      return Faults.hitsLeader(fault) && hit.size() == 1
          ? Optional.of(hit.iterator().next())
          : Optional.empty();
    }

    private Set<String> targets() {
      List<Set<String>> sides = action.sides();
      return sides.isEmpty() ? action.nodes() : sides.get(sides.size() - 1);
    }

    boolean missesLeader() {
      return Faults.hitsLeader(fault) && !leaderBefore.map(targets()::contains).orElse(true);
    }

    private boolean hasSuccessor() {
      return leaderAfter.isPresent() && !leaderAfter.equals(leaderBefore);
    }

    /**
     * Records the current leader. An isolated leader may still claim leadership, and is the only
     * claimant when its successor responds slowly. It must not overwrite the recorded successor.
     */
    private void recordLeader() {
      Optional<String> leader = target.leader();
      boolean deposed = Faults.hitsLeader(fault) && hasSuccessor() && leader.equals(leaderBefore);
      if (leader.isPresent() && !deposed) {
        leaderAfter = leader;
      }
    }

    void inject() {
      injectedNanos = ticker.nanos();
      done = succeeds("injected", action::inject);
    }

    /**
     * Runs one phase of the fault and returns true if it succeeded.
     *
     * @param how a past participle that names the phase in the failure message
     */
    private boolean succeeds(String how, Runnable part) {
      try {
        part.run();
        return true;
      } catch (UnsupportedFaultException refusal) {
        throw refusal;
      } catch (RuntimeException e) {
        progress.accept("%s could not be %s: %s".formatted(fault, how, firstLine(e)));
        return false;
      }
    }

    private static String firstLine(RuntimeException e) {
      return String.valueOf(e.getMessage()).lines().findFirst().orElse("");
    }

    void watchUntil(long untilNanos, long latestNanos, BooleanSupplier enough) {
      int look = 0;
      boolean demonstrated;
      do {
        done = done && succeeds("continued", action::advance);
        if (done && effectiveSince.isEmpty()) {
          checkEffect();
        }
        if (look++ % POLLS_PER_LEADER_CHECK == 0) {
          recordLeader();
        }
        demonstrated =
            effectiveSince.isEmpty()
                || (enough.getAsBoolean() && (!Faults.hitsLeader(fault) || hasSuccessor()));
        long left = (demonstrated ? untilNanos : latestNanos) - ticker.nanos();
        Await.sleep(PAUSE.toNanos() < left ? PAUSE : Duration.ofNanos(Math.max(1, left)));
      } while (ticker.nanos() < (demonstrated ? untilNanos : latestNanos));
      effectiveToTheEnd = done && probe(action::activeSince).isPresent();
    }

    /** Returns the result of a probe, or empty if the probe throws. */
    private OptionalLong probe(Supplier<OptionalLong> look) {
      try {
        return look.get();
      } catch (RuntimeException e) {
        progress.accept("%s: %s".formatted(fault, firstLine(e)));
        return OptionalLong.empty();
      }
    }

    private void checkEffect() {
      effectiveSince = probe(action::activeSince);
      if (effectiveSince.isPresent()) {
        tookEffect = action instanceof LinkAction links ? links.takesEffect() : Map.of();
        progress.accept(
            "%s took effect after %d ms: %s"
                .formatted(
                    fault, millis(effectiveSince.getAsLong() - injectedNanos), action.evidence()));
      }
    }

    Outcome heal() {
      endedNanos = ticker.nanos();
      OptionalLong healed = succeeds("ended", action::end) ? awaitHealing() : OptionalLong.empty();
      progress.accept(
          healed.isPresent()
              ? "%s healed after %d ms".formatted(fault, millis(healed.getAsLong() - endedNanos))
              : fault + " did not heal");
      // A fault whose effect ended early does not count as having taken effect.
      OptionalLong confirmedSince = effectiveToTheEnd ? effectiveSince : OptionalLong.empty();
      Injection injection =
          new Injection(
              fault,
              action.what(),
              action.links(),
              action.nodes(),
              action.sides(),
              injectedNanos,
              confirmedSince,
              endedNanos,
              healed,
              leaderBefore,
              leaderAfter,
              action.evidence());
      return new Outcome(injection, linkTimes());
    }

    private OptionalLong awaitHealing() {
      try {
        new Await(ticker, PAUSE)
            .until(() -> "", HEALING_MAX, () -> probe(action::healedSince).isPresent());
      } catch (IllegalStateException tooLong) {
        return OptionalLong.empty();
      }
      return probe(action::healedSince);
    }

    private List<LinkTimes> linkTimes() {
      List<LinkTimes> times = new ArrayList<>();
      if (action instanceof LinkAction links) {
        links
            .heals()
            .forEach((link, healed) ->
                times.add(
                    new LinkTimes(
                        number,
                        link,
                        tookEffect.getOrDefault(link, OptionalLong.empty()),
                        healed)));
      }
      return times;
    }

    private static long millis(long nanos) {
      return Duration.ofNanos(nanos).toMillis();
    }
  }
}
