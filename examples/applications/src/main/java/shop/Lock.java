package shop;

import io.capstan.Capstan;
import io.capstan.Conditional;
import io.capstan.Keyspace;
import io.capstan.Version;
import java.time.Duration;
import java.util.Optional;

/**
 * A lock that a process holds for as long as it renews it. The holder sends the fencing token with
 * each write, and the protected resource rejects tokens lower than the highest one it has seen. A
 * holder that was paused for too long therefore does no harm.
 */
public final class Lock implements AutoCloseable {
  private static final Duration TTL = Duration.ofSeconds(10);

  private final Keyspace<String, String> locks;
  private final String name;
  private final String owner;
  private final long fence;
  private Version held;

  private Lock(Keyspace<String, String> locks, String name, String owner, Version taken) {
    this.locks = locks;
    this.name = name;
    this.owner = owner;
    this.fence = taken.number();
    this.held = taken;
  }

  /** Acquires the lock, or returns empty if another process holds it. */
  public static Optional<Lock> take(Capstan client, String name, String owner) {
    Keyspace<String, String> locks = client.keyspace("strong");
    Conditional<String> taken = locks.putIfAbsent("lock:" + name, owner, TTL);
    return taken.applied()
        ? taken.version().map(version -> new Lock(locks, "lock:" + name, owner, version))
        : Optional.empty();
  }

  public long fence() {
    return fence;
  }

  /**
   * Renews the lock; call this every few seconds. Returns false if the lock is lost, in which case
   * the work must stop.
   */
  public synchronized boolean renew() {
    Conditional<String> renewed = locks.replace(name, held, owner, TTL);
    held = renewed.applied() ? renewed.version().orElse(held) : held;
    return renewed.applied();
  }

  @Override
  public synchronized void close() {
    locks.delete(name, held);
  }
}
