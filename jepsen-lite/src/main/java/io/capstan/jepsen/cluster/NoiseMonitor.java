package io.capstan.jepsen.cluster;

import io.capstan.jepsen.checker.liveness.Noise;
import io.capstan.jepsen.checker.liveness.Stall;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A heartbeat that measures the {@link Noise} of a test. Each beat notes how late it is, and sends
 * a probe through the proxies' event loop. The heartbeat touches neither a node nor a disk, so that
 * no injected fault can delay it. Thread-safe.
 */
public final class NoiseMonitor implements AutoCloseable {
  static final Duration BEAT = Duration.ofMillis(50);

  /** The steal at which a second counts as a stall. */
  private static final int STEAL_PERCENT_MIN = 50;

  /** The lag at which a request, which crosses the proxies several times, risks its timeout. */
  private static final Duration OVERLOAD_LAG = Duration.ofMillis(20);

  private final Ticker ticker;
  private final LongFunction<CpuCounters> counters;
  private final CpuCounters first;
  private volatile boolean closed;

  // Guarded by this.
  private final List<Stall> stalls = new ArrayList<>();
  private final Map<Stall.Source, Long> longestNanos = new EnumMap<>(Stall.Source.class);
  private CpuCounters latest;
  private long beatNanos;
  private @Nullable Executor proxyLoop;
  private @Nullable Probe probe;
  private long lastProxyLagNanos;

  /** A task for the proxies' event loop. It takes no lock, so that it cannot delay the loop. */
  private final class Probe implements Runnable {
    private final long sentNanos = ticker.nanos();
    private volatile OptionalLong ranNanos = OptionalLong.empty();

    @Override
    public void run() {
      ranNanos = OptionalLong.of(ticker.nanos());
    }
  }

  NoiseMonitor(Ticker ticker, LongFunction<CpuCounters> counters) {
    this.ticker = ticker;
    this.counters = counters;
    this.beatNanos = ticker.nanos();
    this.first = counters.apply(beatNanos);
    this.latest = first;
  }

  /** Starts the heartbeat. The ticker must be the clock of the requests. */
  public static NoiseMonitor start(Ticker ticker) {
    NoiseMonitor monitor = new NoiseMonitor(ticker, CpuCounters::read);
    var unused = Threads.start("noise-monitor", monitor::run);
    return monitor;
  }

  private void run() {
    while (!closed) {
      Await.sleep(BEAT);
      beat();
    }
  }

  /** Measures the lag of the proxies' event loop, until that is shut down. */
  public synchronized void watch(Executor loop) {
    proxyLoop = loop;
  }

  /** Returns true while tasks wait so long for the proxies' event loop that links are slow. */
  public synchronized boolean areProxiesOverloaded() {
    long pending = probe == null ? 0 : probe.ranNanos.orElse(ticker.nanos()) - probe.sentNanos;
    return Math.max(pending, lastProxyLagNanos) > OVERLOAD_LAG.toNanos();
  }

  synchronized void beat() {
    long now = ticker.nanos();
    noteLag(Stall.Source.HOST, beatNanos + BEAT.toNanos(), now);
    beatNanos = now;
    if (now - latest.nanos() >= Stall.LENGTH_MIN.toNanos()) {
      noteSteal(counters.apply(now));
    }
    if (probe != null && (closed || probe.ranNanos.isPresent())) {
      long ranNanos = probe.ranNanos.orElse(now);
      noteLag(Stall.Source.PROXY, probe.sentNanos, ranNanos);
      lastProxyLagNanos = ranNanos - probe.sentNanos;
      probe = null;
    }
    if (probe == null && proxyLoop != null && !closed) {
      sendProbe(proxyLoop);
    }
  }

  private void noteSteal(CpuCounters now) {
    if (now.stealPercentSince(latest).orElse(0) >= STEAL_PERCENT_MIN) {
      stalls.add(new Stall(Stall.Source.STEAL, latest.nanos(), now.nanos()));
    }
    latest = now;
  }

  private void sendProbe(Executor loop) {
    try {
      Probe sent = new Probe();
      loop.execute(sent);
      probe = sent;
    } catch (RejectedExecutionException shutDown) {
      proxyLoop = null;
      lastProxyLagNanos = 0;
    }
  }

  private void noteLag(Stall.Source source, long dueNanos, long now) {
    longestNanos.merge(source, Math.max(0, now - dueNanos), Math::max);
    if (now - dueNanos >= Stall.LENGTH_MIN.toNanos()) {
      stalls.add(new Stall(source, dueNanos, now));
    }
  }

  /** Stops the heartbeat and returns the measurements, including a stall that has not ended. */
  public synchronized Noise stop() {
    close();
    beat();
    CpuCounters last = counters.apply(ticker.nanos());
    return new Noise(
        stalls,
        Duration.ofNanos(longestNanos.getOrDefault(Stall.Source.HOST, 0L)),
        Optional.ofNullable(longestNanos.get(Stall.Source.PROXY)).map(Duration::ofNanos),
        last.pressurePercentSince(first),
        last.stealPercentSince(first));
  }

  @Override
  public void close() {
    closed = true;
  }
}
