package io.capstan.server.strong.scheduling;

import io.capstan.runtime.Ticker;
import io.capstan.server.strong.scheduling.SharedTimeouts.Alarm;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Admission of replication rounds across a node's shards while its CPUs are saturated.
 *
 * <p>A round costs as much as dozens of the requests in it. Independent shards would spend the CPU
 * on many small rounds, so they get permits in arrival order, and their batches grow meanwhile. No
 * shard waits while there is CPU to spare, or for longer than a fixed limit, so a stalled shard
 * cannot block the others. Thread-safe; never blocks.
 */
public final class RoundPermits {
  static final Duration WAIT_MAX = Duration.ofMillis(50);

  private final int roundsMax;
  private final BooleanSupplier saturated;
  private final SharedTimeouts alarms;
  private final Ticker ticker;

  // Guarded by this.
  private final Set<Permit> holders = new HashSet<>();
  private final Set<Permit> waiting = new LinkedHashSet<>();

  /** Creates the admission for at most {@code roundsMax} rounds in flight. */
  RoundPermits(int roundsMax, BooleanSupplier saturated, SharedTimeouts alarms, Ticker ticker) {
    this.roundsMax = roundsMax;
    this.saturated = saturated;
    this.alarms = alarms;
    this.ticker = ticker;
  }

  /** Returns true if the node has no spare CPU time. */
  public boolean isSaturated() {
    return saturated.getAsBoolean();
  }

  /** Creates a shard's permit. {@code granted} runs at the end of each wait, and must not block. */
  public Permit create(Runnable granted) {
    return new Permit(granted);
  }

  /** One shard's permission to have a round in flight. */
  public final class Permit {
    private final Runnable granted;
    private final Alarm timeout;
    private long heldSinceNanos;

    private Permit(Runnable granted) {
      this.granted = granted;
      this.timeout = alarms.create(this::endWait);
    }

    /** Returns true if the shard holds its permit, and otherwise waits in line for it. */
    public boolean acquire() {
      synchronized (RoundPermits.this) {
        if (holders.contains(this)) {
          return true;
        }
        if (!waiting.contains(this) && (holders.size() < roundsMax || !saturated.getAsBoolean())) {
          grant();
          return true;
        }
        waiting.add(this);
        timeout.setNoLaterThan(ticker.nanos() + WAIT_MAX.toNanos());
        return false;
      }
    }

    /** Releases the permit, if the shard holds it. */
    public void release() {
      Permit next;
      synchronized (RoundPermits.this) {
        holders.remove(this);
        if (holders.size() >= roundsMax || waiting.isEmpty()) {
          return;
        }
        next = waiting.iterator().next();
        next.grant();
      }
      next.granted.run();
    }

    private void endWait() {
      synchronized (RoundPermits.this) {
        if (!waiting.contains(this)) {
          return;
        }
        holders.removeIf(holder -> ticker.nanos() - holder.heldSinceNanos >= WAIT_MAX.toNanos());
        grant();
      }
      granted.run();
    }

    private void grant() {
      waiting.remove(this);
      holders.add(this);
      heldSinceNanos = ticker.nanos();
      timeout.cancel();
    }
  }
}
