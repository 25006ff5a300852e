package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.Disturbance.Delay;
import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import io.grpc.netty.shaded.io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The fault state and delivery queue of one link. Bytes are delivered in order: immediately, after
 * a delay, or when the link heals. Message-level faults are decided by {@link Fates}. Confined to
 * the network's event loop, except for the constructor.
 */
final class LinkGate {
  private static final Delay NONE = new Delay(Duration.ZERO, Duration.ZERO);

  /** The rate of a connection with latency, 1 Gbit/s. It only serves to bound memory. */
  private static final int NANOS_PER_BYTE = 8;

  /**
   * The most deliveries in one iteration of the event loop. All links share that thread, so without
   * a limit, the backlog of a healed link would silence the healthy ones.
   */
  static final int BATCH_MAX = 32;

  private final EventLoop eventLoop;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Fates fates;
  private final Queue<Piece> waiting = new ArrayDeque<>();
  private final List<Runnable> watchers = new ArrayList<>();
  private boolean open = true;
  private Delay delay = NONE;
  private long latencyNanos;
  private @Nullable Future<?> timer;

  /** A delivery, with its time of arrival on a healthy link and the delay that a fault adds. */
  private record Piece(long arrivalNanos, long faultNanos, Runnable delivery) {}

  /** Creates an open gate. {@code random} draws jitter and fates, and must not be shared. */
  LinkGate(EventLoop eventLoop, Ticker ticker, RandomGenerator random) {
    this.eventLoop = eventLoop;
    this.ticker = ticker;
    this.random = random;
    this.fates = new Fates(random);
  }

  boolean isOpen() {
    return open;
  }

  /** Sets the one-way latency of the healthy link, to which faults add their delay. */
  void setLatency(Duration latency) {
    latencyNanos = latency.toNanos();
  }

  /** Returns the bandwidth-delay product: the bytes that one connection may have in transit. */
  long transitBytesMax() {
    return open ? latencyNanos / NANOS_PER_BYTE : 0;
  }

  Fates fates() {
    return fates;
  }

  /** Registers a callback that runs whenever the link is cut or healed. */
  void watch(Runnable watcher) {
    watchers.add(watcher);
  }

  /** Queues a delivery, which runs when it is due and after all earlier deliveries. */
  void pass(Runnable delivery) {
    waiting.add(
        new Piece(
            ticker.nanos() + latencyNanos, delay.delay().toNanos() + jitterNanos(), delivery));
    if (waiting.size() == 1) {
      deliver();
    }
  }

  private long jitterNanos() {
    long bound = delay.jitter().toNanos();
    return bound == 0 ? 0 : random.nextLong(bound);
  }

  private void deliver() {
    for (int delivered = 0; open && !waiting.isEmpty(); delivered++) {
      Piece next = waiting.element();
      long early = next.arrivalNanos() + next.faultNanos() - ticker.nanos();
      if (early > 0 || delivered == BATCH_MAX) {
        // Unlike a task that is queued directly, a timer lets the loop serve its sockets first.
        deliverIn(Math.max(0, early));
        return;
      }
      waiting.remove().delivery().run();
    }
  }

  private void deliverIn(long nanos) {
    if (timer != null) {
      timer.cancel(false);
    }
    timer = eventLoop.schedule(this::deliver, nanos, TimeUnit.NANOSECONDS);
    Sockets.logFailure(timer);
  }

  /** Applies a fault until the link heals, replacing any earlier fault of the same type. */
  void disturb(Disturbance how) {
    if (how instanceof Cut) {
      open = false;
      watchers.forEach(Runnable::run);
    } else if (how instanceof Delay by) {
      delay = by;
    } else {
      fates.disturb(how);
    }
  }

  /** Removes all faults, also from queued deliveries. The latency remains. */
  void heal() {
    open = true;
    delay = NONE;
    fates.heal();
    for (int left = waiting.size(); left > 0; left--) {
      Piece next = waiting.remove();
      waiting.add(new Piece(next.arrivalNanos(), 0, next.delivery()));
    }
    deliver();
    watchers.forEach(Runnable::run);
  }
}
