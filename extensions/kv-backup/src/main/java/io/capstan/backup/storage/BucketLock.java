package io.capstan.backup.storage;

import io.capstan.client.shell.CommandFailed;
import io.capstan.runtime.Clocks;
import io.capstan.runtime.Poll;
import io.capstan.runtime.Randoms;
import io.capstan.runtime.Threads;
import io.capstan.runtime.Ticker;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A lock on a bucket prefix, held as a lease so that a killed process cannot keep it.
 *
 * <p>A process writes its own object to {@code locks/} and then lists that folder. It has the lock
 * if it sees no conflicting object; of two contenders, at least one sees the other. The holder
 * rewrites its object periodically. Ages are differences between the service's timestamps, so the
 * clocks of the clients need not agree.
 *
 * <p>{@link LockMode#ADD} has two objects, because earlier releases ignore the name "adding".
 * Thread-safe once acquired.
 */
final class BucketLock implements AutoCloseable {
  static final String FOLDER = "locks/";

  /** The age at which other processes ignore a lock object. */
  static final Duration EXPIRY = Duration.ofSeconds(45);

  /**
   * The age at which the holder stops making changes. The time until {@link #EXPIRY} covers a
   * deletion in flight ({@link Bucket#SHORT_TIMEOUT}) and the rounding of timestamps.
   */
  static final Duration VALIDITY = Duration.ofSeconds(30);

  private static final long RENEWAL_SECONDS = 5;
  private static final int PAUSE_MILLIS = 1_000;
  private static final int ATTEMPTS = 60;
  private static final Pattern NAME = Pattern.compile("(shared|adding|exclusive)-\\p{XDigit}{16}");

  private final Bucket bucket;
  private final Time time;
  private final RandomGenerator random = Randoms.system();
  private final ScheduledExecutorService renewer = Threads.scheduler("backup-lock");
  private List<String> names = List.of();

  /** The start of the last successful write of the lock object; null unless the lock is held. */
  private volatile @Nullable Moment renewed;

  /** The local clocks, and a way to sleep. */
  record Time(Ticker ticker, InstantSource clock, Consumer<Duration> sleep) {
    static Time system() {
      return new Time(
          Ticker.system(), Clocks.system(), pause -> new Poll(Ticker.system(), pause).pause());
    }
  }

  /** A reading of both clocks, because the monotonic one stops while the machine is suspended. */
  private record Moment(long nanos, Instant wall) {}

  BucketLock(Bucket bucket, Time time) {
    this.bucket = bucket;
    this.time = time;
    var unused =
        renewer.scheduleWithFixedDelay(
            this::renew, RENEWAL_SECONDS, RENEWAL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Acquires the lock, waiting for abandoned locks to expire. Returns false as soon as a
   * conflicting lock is renewed, because its holder is alive.
   */
  boolean acquire(LockMode mode, Consumer<String> notices) {
    Map<String, Instant> firstSeen = new HashMap<>();
    for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
      List<Bucket.Entry> conflicts = tryAcquire(mode);
      if (conflicts.isEmpty()) {
        return true;
      }
      conflicts.forEach(other -> firstSeen.putIfAbsent(other.name(), other.modified()));
      if (conflicts.stream()
          .anyMatch(other -> !other.modified().equals(firstSeen.get(other.name())))) {
        break;
      }
      if (attempt == 1) {
        notices.accept(
            "%s is locked; waiting up to %d s in case the holder was killed"
                .formatted(bucket, EXPIRY.toSeconds()));
      }
      time.sleep().accept(Duration.ofMillis(random.nextInt(PAUSE_MILLIS, 2 * PAUSE_MILLIS)));
    }
    return false;
  }

  /** Returns the locks that conflict, or an empty list if this lock is now held. */
  private synchronized List<Bucket.Entry> tryAcquire(LockMode mode) {
    // Each attempt has a new name, so that other contenders do not take it for a renewal.
    String suffix = "-%016x".formatted(random.nextLong());
    List<String> candidates = kinds(mode).stream().map(kind -> kind + suffix).toList();
    Moment start = now();
    release(); // another mode, a lapsed lease, or an attempt that an outage interrupted
    for (int i = 0; i < candidates.size(); i++) {
      bucket.touch(FOLDER + candidates.get(i));
      names = candidates.subList(0, i + 1);
    }
    List<Bucket.Entry> conflicts =
        otherLiveLocks().stream().filter(other -> mode.conflictsWith(modeOf(other))).toList();
    if (conflicts.isEmpty()) {
      renewed = start;
    } else {
      release();
    }
    return conflicts;
  }

  private static List<String> kinds(LockMode mode) {
    return switch (mode) {
      case READ -> List.of("shared");
      case ADD -> List.of("shared", "adding");
      case DELETE -> List.of("exclusive");
    };
  }

  private static LockMode modeOf(Bucket.Entry lock) {
    if (lock.name().startsWith("shared")) {
      return LockMode.READ;
    }
    return lock.name().startsWith("adding") ? LockMode.ADD : LockMode.DELETE;
  }

  /** Lists the unexpired locks of other processes, and removes the expired ones. */
  private List<Bucket.Entry> otherLiveLocks() {
    List<Bucket.Entry> all = bucket.list(FOLDER);
    Bucket.Entry own =
        all.stream()
            .filter(entry -> entry.name().equals(names.get(names.size() - 1)))
            .findFirst()
            .orElseThrow(this::notListed);
    List<Bucket.Entry> live = new ArrayList<>();
    for (Bucket.Entry other : all) {
      if (names.contains(other.name()) || !NAME.matcher(other.name()).matches()) {
        continue;
      }
      if (other.modified().plus(EXPIRY).isAfter(own.modified())) {
        live.add(other);
      } else {
        remove(other.name());
      }
    }
    return live;
  }

  private CommandFailed notListed() {
    return CommandFailed.unavailable(
        bucket + " does not list the lock that was just written",
        "backups need a service whose listings are strongly consistent");
  }

  /**
   * Extends the lease. A lapsed lease stays lost, because another process may have had the lock.
   */
  synchronized void renew() {
    Moment start = now();
    try {
      for (String name : names) {
        if (isHeld()) {
          bucket.touch(FOLDER + name);
        }
      }
      renewed = isHeld() ? start : null;
    } catch (CommandFailed | OutageException e) {
      // The next renewal tries again, and requireHeld reports a lapse.
    }
  }

  boolean isHeld() {
    Moment last = renewed;
    Moment now = now();
    return last != null
        && now.nanos() - last.nanos() < VALIDITY.toNanos()
        && now.wall().isBefore(last.wall().plus(VALIDITY));
  }

  /** Fails unless the lease will outlast a short request that starts now. */
  void requireHeld() {
    if (!isHeld()) {
      throw CommandFailed.unavailable(
          "the lock on %s was lost: it could not be renewed for %d s"
              .formatted(bucket, VALIDITY.toSeconds()),
          "check the connection to the service, then run the same command again");
    }
  }

  private Moment now() {
    return new Moment(time.ticker().nanos(), time.clock().instant());
  }

  private void remove(String lock) {
    try {
      bucket.delete(FOLDER + lock);
    } catch (CommandFailed | OutageException e) {
      // The lock expires instead.
    }
  }

  @Override
  public synchronized void close() {
    renewer.shutdownNow();
    release();
  }

  private void release() {
    renewed = null;
    names.forEach(this::remove);
    names = List.of();
  }
}
