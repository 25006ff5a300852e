package io.capstan.jepsen.network.proxy;

import io.capstan.jepsen.network.Disturbance;
import io.capstan.jepsen.network.Disturbance.Cut;
import io.capstan.jepsen.network.Disturbance.Delay;
import io.capstan.runtime.Ticker;
import io.grpc.netty.shaded.io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/**
 * The fault state and delivery queue of one link. Bytes are delivered in order: immediately, after
 * a delay, or when the link heals. Message-level faults are decided by {@link Fates}. Confined to
 * the network's event loop, except for the constructor.
 */
final class LinkGate {
  private static final Delay NONE = new Delay(Duration.ZERO, Duration.ZERO);

  private final EventLoop eventLoop;
  private final Ticker ticker;
  private final RandomGenerator random;
  private final Fates fates;
  private final Queue<Piece> waiting = new ArrayDeque<>();
  private final List<Runnable> watchers = new ArrayList<>();
  private boolean open = true;
  private Delay delay = NONE;

  private record Piece(long dueNanos, Runnable delivery) {}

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

  Fates fates() {
    return fates;
  }

  /** Registers a callback that runs whenever the link is cut or healed. */
  void watch(Runnable watcher) {
    watchers.add(watcher);
  }

  /** Queues a delivery, which runs when it is due and after all earlier deliveries. */
  void pass(Runnable delivery) {
    waiting.add(new Piece(dueNanos(), delivery));
    if (waiting.size() == 1) {
      deliver();
    }
  }

  private long dueNanos() {
    return ticker.nanos() + delay.delay().toNanos() + jitterNanos();
  }

  private long jitterNanos() {
    long bound = delay.jitter().toNanos();
    return bound == 0 ? 0 : random.nextLong(bound);
  }

  private void deliver() {
    while (open && !waiting.isEmpty()) {
      long early = waiting.element().dueNanos() - ticker.nanos();
      if (early > 0) {
        Sockets.logFailure(eventLoop.schedule(this::deliver, early, TimeUnit.NANOSECONDS));
        return;
      }
      waiting.remove().delivery().run();
    }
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

  /** Removes all faults and runs the queued deliveries immediately. */
  void heal() {
    open = true;
    delay = NONE;
    fates.heal();
    for (Piece next = waiting.poll(); next != null; next = waiting.poll()) {
      next.delivery().run();
    }
    watchers.forEach(Runnable::run);
  }
}
