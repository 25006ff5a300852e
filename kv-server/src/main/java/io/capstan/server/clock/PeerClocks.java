package io.capstan.server.clock;

import io.capstan.runtime.Futures;
import io.capstan.runtime.RoundTrips;
import io.capstan.runtime.Ticker;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A monitor of the skew between this node's wall clock and those of the other members.
 *
 * <p>Each member is polled twice per second while the clocks are in use or disagree, and every four
 * seconds otherwise. Its clock was read at some point between request and response, so the smallest
 * offset consistent with that interval is used (Marzullo and Owicki, <em>Maintaining the Time in a
 * Distributed System</em>, 1983), and a slow response is not mistaken for skew. Between polls, the
 * peer's clock is extrapolated with the local ticker, so a jump of the local wall clock is detected
 * immediately, even if no peer is reachable. Thread-safe; never blocks.
 */
public final class PeerClocks implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(PeerClocks.class);
  private static final long INTERVAL_MILLIS = 500;
  private static final long FIRST_TRY_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long FRESH_MILLIS = 5_000;

  /** The age after which the next round renews a reading. Leaves a margin to FRESH_MILLIS. */
  private static final long IDLE_MILLIS = 3_750;

  private static final long AGREEMENT_MILLIS = 100;

  /** The time after which a member counts as silent: an idle interval and a lost poll. */
  public static final long SILENCE_MILLIS = 7_000;

  /**
   * The round trip above which a first poll is repeated in the next round, because it includes the
   * time to connect.
   */
  private static final long FIRST_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  private static final Comparator<Long> NEAREST_FIRST = Comparator.comparingLong(Math::abs);

  private final Supplier<List<String>> others;
  private final Function<String, CompletionStage<Long>> readClock;
  private final InstantSource clock;
  private final Ticker ticker;
  private final long startedNanos;
  private final Map<String, Reading> readings = new ConcurrentHashMap<>();
  private final Set<String> failing = ConcurrentHashMap.newKeySet();
  private final RoundTrips roundTrips = new RoundTrips();
  private final ScheduledFuture<?> rounds;
  private volatile boolean usedSinceRound;

  /**
   * The majority's time at this object's creation, as estimated from the last reading; 0 if
   * unknown.
   */
  private volatile long majorityAtStartMillis;

  private volatile Runnable firstReading = () -> {};

  /** A local wall-clock reading, bracketed by two ticker readings. */
  record Now(long beforeNanos, long millis, long afterNanos) {}

  /** A peer's clock in epoch milliseconds, read between two local ticker values. */
  record Reading(long millis, long askedNanos, long answeredNanos) {
    /** Returns the smallest possible offset from the peer's clock; negative if ours is behind. */
    long aheadMillis(Now now) {
      long difference = now.millis - millis;
      // Allow for truncation: each clock may be almost 1 ms ahead of its reading.
      long least = difference - wholeMillis(now.afterNanos - askedNanos) - 2;
      long most = difference - wholeMillis(now.beforeNanos - answeredNanos) + 1;
      return least > 0 ? least : Math.min(0, most);
    }

    /** Returns whichever of the two readings was requested later. */
    Reading newer(Reading answeredLater) {
      return answeredLater.askedNanos - askedNanos >= 0 ? answeredLater : this;
    }

    /** Returns an upper bound on the reading's age. */
    long ageMillis(Now now) {
      return wholeMillis(now.afterNanos - askedNanos);
    }

    private static long wholeMillis(long nanos) {
      return TimeUnit.NANOSECONDS.toMillis(nanos);
    }
  }

  /**
   * Creates the monitor and starts polling.
   *
   * @param others supplies the other current members
   * @param readClock requests a member's clock in epoch milliseconds; must not block
   * @param clock the local wall clock
   */
  public PeerClocks(
      Supplier<List<String>> others,
      Function<String, CompletionStage<Long>> readClock,
      InstantSource clock,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.others = others;
    this.readClock = readClock;
    this.clock = clock;
    this.ticker = ticker;
    this.startedNanos = ticker.nanos();
    this.rounds =
        timers.scheduleWithFixedDelay(this::round, 0, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the round trips of the polls, by node id. */
  public RoundTrips roundTrips() {
    return roundTrips;
  }

  /** Returns true if a member has answered a poll in the last few seconds. */
  public boolean isResponding(String node) {
    return silenceMillis(node).orElse(Long.MAX_VALUE) < SILENCE_MILLIS;
  }

  /** Returns the time since a member last answered a poll, or empty if it never has. */
  public OptionalLong silenceMillis(String node) {
    Reading reading = readings.get(node);
    return reading == null
        ? OptionalLong.empty()
        : OptionalLong.of(TimeUnit.NANOSECONDS.toMillis(ticker.nanos() - reading.answeredNanos));
  }

  /** Sets the listener that is called when a member's clock becomes known. It must not block. */
  public void onFirstReading(Runnable listener) {
    firstReading = listener;
  }

  /** Records that a request depends on the clocks, so that the next round polls all members. */
  public void recordUse() {
    if (!usedSinceRound) {
      usedSinceRound = true;
    }
  }

  private boolean isDue(String node) {
    Reading reading = readings.get(node);
    Now now = new Now(ticker.nanos(), clock.millis(), ticker.nanos());
    return reading == null
        || reading.ageMillis(now) >= IDLE_MILLIS
        || Math.abs(reading.aheadMillis(now)) > AGREEMENT_MILLIS;
  }

  private void round() {
    updateMajority();
    List<String> nodes = others.get();
    if (!usedSinceRound && nodes.stream().noneMatch(this::isDue)) {
      return;
    }
    usedSinceRound = false;
    roundTrips.retain(nodes);
    for (String node : nodes) {
      try {
        poll(node);
        failing.remove(node);
      } catch (RuntimeException e) {
        // An uncaught exception would cancel the periodic task. Log once until the node can be
        // polled again.
        if (failing.add(node)) {
          LOG.warn("Cannot request the clock of {}", node, e);
        }
      }
    }
  }

  private void poll(String node) {
    long askedNanos = ticker.nanos();
    // A node that does not respond is polled again in a later round.
    Futures.onCompletion(
        readClock.apply(node),
        (millis, unreachable) -> {
          if (unreachable == null) {
            addReading(node, new Reading(millis, askedNanos, ticker.nanos()));
          }
        });
  }

  private void addReading(String node, Reading reading) {
    roundTrips.record(node, reading.answeredNanos - reading.askedNanos);
    boolean first = !readings.containsKey(node);
    readings.merge(node, reading, Reading::newer);
    updateMajority();
    if (first) {
      if (reading.answeredNanos - reading.askedNanos > FIRST_POLL_NANOS) {
        recordUse();
      }
      firstReading.run();
    }
  }

  /**
   * The local time and its offset from the majority of clocks, in milliseconds.
   *
   * @param aheadMillis the offset, negative if the local clock is behind. More than half of the
   *     known clocks, including the local one, are within this distance. If only two clocks are
   *     known and they differ, both nodes report the offset
   * @param readAgoMillis the age of the most recent peer reading, or 0 if there is none
   */
  public record Compared(long nowMillis, long aheadMillis, long readAgoMillis) {}

  /** Returns the local time and its offset from the majority of clocks. */
  public Compared compared() {
    recordUse();
    return peek();
  }

  /** Like {@link #compared}, but does not make the polls more frequent. */
  public Compared peek() {
    Now now = new Now(ticker.nanos(), clock.millis(), ticker.nanos());
    List<Long> nearestFirst = new ArrayList<>();
    long readAgo = 0;
    for (String node : others.get()) {
      Reading reading = readings.get(node);
      if (reading != null) {
        long age = reading.ageMillis(now);
        readAgo = nearestFirst.isEmpty() ? age : Math.min(readAgo, age);
        nearestFirst.add(reading.aheadMillis(now));
      }
    }
    nearestFirst.add(0L);
    nearestFirst.sort(NEAREST_FIRST);
    return new Compared(now.millis, nearestFirst.get(nearestFirst.size() / 2), readAgo);
  }

  /**
   * Returns the latest time that a majority of the known clocks has reached, or empty if no other
   * clock is known. This is the lower median, and a jump of the local clock does not affect it.
   */
  public OptionalLong majorityMillis() {
    long atStart = majorityAtStartMillis;
    return atStart == 0
        ? OptionalLong.empty()
        : OptionalLong.of(atStart + uptimeMillis(ticker.nanos()));
  }

  /**
   * Returns the latest time that another member has reported within the last five seconds, without
   * extrapolation, or empty if none has responded.
   */
  OptionalLong latestPolledMillis() {
    Now now = new Now(ticker.nanos(), clock.millis(), ticker.nanos());
    return others.get().stream()
        .map(readings::get)
        .filter(reading -> reading != null && reading.ageMillis(now) <= FRESH_MILLIS)
        .mapToLong(Reading::millis)
        .max();
  }

  /** Returns whether at least two clocks, and most of the known ones, are close to a time. */
  public boolean mostAgreeOn(long millis, long toleranceMillis) {
    List<Long> times = times(new Now(ticker.nanos(), clock.millis(), ticker.nanos()));
    long close = times.stream().filter(time -> Math.abs(time - millis) <= toleranceMillis).count();
    return close > 1 && 2 * close > times.size();
  }

  /** Returns the current time on each known clock, including the local one, in ascending order. */
  private List<Long> times(Now now) {
    List<Long> times = new ArrayList<>(List.of(now.millis));
    for (String node : others.get()) {
      Reading reading = readings.get(node);
      if (reading != null) {
        times.add(now.millis - reading.aheadMillis(now));
      }
    }
    times.sort(null);
    return times;
  }

  private synchronized void updateMajority() {
    Now now = new Now(ticker.nanos(), clock.millis(), ticker.nanos());
    List<Long> times = times(now);
    majorityAtStartMillis =
        times.size() == 1 ? 0 : times.get((times.size() - 1) / 2) - uptimeMillis(now.afterNanos);
  }

  private long uptimeMillis(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(nanos - startedNanos);
  }

  /**
   * Returns true if all other members' clocks are known or the startup grace period has elapsed.
   */
  public boolean isSettled() {
    return readings.keySet().containsAll(others.get()) || hasTried();
  }

  /**
   * Returns true after the startup grace period, when members yet to respond count as unreachable.
   */
  public boolean hasTried() {
    return ticker.nanos() - startedNanos >= FIRST_TRY_NANOS;
  }

  @Override
  public void close() {
    rounds.cancel(false);
  }
}
