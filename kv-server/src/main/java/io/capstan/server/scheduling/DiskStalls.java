package io.capstan.server.scheduling;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A node's monitor of the age of its oldest unfinished disk write or sync.
 *
 * <p>The disk is <em>stalled</em> from the moment an operation has taken {@link #LIMIT} until all
 * have been quick for a while. A stalled node <em>steps aside</em> if healthier nodes can serve
 * without it.
 *
 * <p>Operations are sampled, so writers read no clock and a pause of the process is not mistaken
 * for a stall. Thread-safe, but only one thread may call {@link #sample}.
 */
public final class DiskStalls {
  public static final Duration LIMIT = Duration.ofSeconds(2);

  /** The value of a watched source that has no unfinished operation. */
  public static final long IDLE = Long.MIN_VALUE;

  /** The most that one sample adds to an age. A longer gap is a pause of the process. */
  private static final long STEP_NANOS_MAX = TimeUnit.MILLISECONDS.toNanos(500);

  /** The time for which a finished operation determines the latency. */
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(3);

  /** The quiet time that ends a stall. It doubles with each relapse, which prevents flapping. */
  private static final long QUIET_NANOS_MIN = TimeUnit.SECONDS.toNanos(5);

  private static final long QUIET_NANOS_MAX = TimeUnit.SECONDS.toNanos(40);

  private final List<Watch> watches = new CopyOnWriteArrayList<>();
  private volatile long latencyNanos;
  private volatile boolean stalled;
  private volatile boolean steppedAside;

  // Confined to the sampling thread.
  private long latencyAgeNanos;
  private long quietNanos;
  private long requiredQuietNanos = QUIET_NANOS_MIN;
  private long healthyNanos = QUIET_NANOS_MAX;

  /** The registration of a source of disk operations. */
  public final class Watch implements AutoCloseable {
    private final LongSupplier source;
    private long operation = IDLE;
    private long ageNanos;

    private Watch(LongSupplier source) {
      this.source = source;
    }

    private long age(long stepNanos) {
      long current = source.getAsLong();
      ageNanos = current != IDLE && current == operation ? ageNanos + stepNanos : 0;
      operation = current;
      return ageNanos;
    }

    @Override
    public void close() {
      watches.remove(this);
    }
  }

  /** A reporter of disk operations that run one at a time. */
  public static final class Writer {
    private long count;
    private volatile long operation = IDLE;

    private Writer() {}

    public void begin() {
      operation = ++count;
    }

    /** Ends the operation, whether it succeeded or failed. */
    public void end() {
      operation = IDLE;
    }
  }

  /** Registers a writer for the life of the node. */
  public Writer writer() {
    Writer writer = new Writer();
    var unused = watch(() -> writer.operation);
    return writer;
  }

  /**
   * Registers a source that identifies its oldest unfinished operation, or returns {@link #IDLE}.
   */
  public Watch watch(LongSupplier source) {
    Watch watch = new Watch(source);
    watches.add(watch);
    return watch;
  }

  /** Examines all sources, given the time since the last call. */
  public void sample(long elapsedNanos) {
    long step = Math.min(elapsedNanos, STEP_NANOS_MAX);
    long oldest = 0;
    for (Watch watch : watches) {
      oldest = Math.max(oldest, watch.age(step));
    }
    latencyAgeNanos += step;
    if (oldest >= latencyNanos || latencyAgeNanos > MEMORY_NANOS) {
      latencyNanos = oldest;
      latencyAgeNanos = 0;
    }
    updateState(oldest, step);
  }

  private void updateState(long oldestNanos, long stepNanos) {
    quietNanos = oldestNanos < LIMIT.toNanos() / 2 ? quietNanos + stepNanos : 0;
    if (stalled) {
      stalled = quietNanos < requiredQuietNanos;
    } else if (oldestNanos >= LIMIT.toNanos()) {
      boolean relapse = healthyNanos < 2 * requiredQuietNanos;
      requiredQuietNanos =
          relapse ? Math.min(2 * requiredQuietNanos, QUIET_NANOS_MAX) : QUIET_NANOS_MIN;
      healthyNanos = 0;
      stalled = true;
    } else {
      healthyNanos += stepNanos;
    }
  }

  /**
   * Returns the age of the slowest current or recent operation. It is at least {@link #LIMIT}
   * during a stall, and zero if no operation outlasted a sample.
   */
  public Duration latency() {
    return Duration.ofNanos(Math.max(latencyNanos, stalled ? LIMIT.toNanos() : 0));
  }

  /** Returns true if recent operations were quick, even if the stall has not ended yet. */
  public boolean isQuick() {
    return latencyNanos < LIMIT.toNanos() / 2;
  }

  public boolean isStalled() {
    return stalled;
  }

  /** Returns true if the node must refuse replica writes and report that it is not ready. */
  public boolean hasSteppedAside() {
    return steppedAside;
  }

  public void setSteppedAside(boolean aside) {
    steppedAside = aside;
  }

  /** Returns the error message of a node that has stepped aside. */
  public String refusal() {
    return "the disk of this node is stalled (a write took at least %d s); use another node until it recovers"
        .formatted(latency().toSeconds());
  }
}
