package io.capstan;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * A distributed lock with fencing tokens. It is not reentrant: a thread that acquires it twice
 * deadlocks. Only in a keyspace with history is it granted in the order of the requests. Immutable.
 *
 * <pre>{@code
 * try (Hold hold = keyspace.lock("billing", Duration.ofSeconds(10)).acquire()) {
 *   client.transact(tx -> {
 *     tx.require(hold);
 *     tx.put(invoices, id, invoice);
 *   });
 * }
 * }</pre>
 */
public final class FencedLock {
  private final Recipe recipe;
  private final Duration ttl;

  FencedLock(Caller caller, String name, Duration ttl) {
    this.recipe = new Recipe(caller, name, "lock");
    this.ttl = ttl;
  }

  /**
   * Blocks, without a time limit, until the lock is acquired. Close the returned hold to release
   * it.
   *
   * @throws UnavailableException if the cluster becomes unreachable while waiting; the call can be
   *     retried
   */
  public Hold acquire() {
    return tryAcquire(ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /**
   * Blocks until the lock is acquired or {@code wait} elapses.
   *
   * @param wait how long to wait; zero acquires the lock only if it is free
   * @return the hold, or empty if the wait timed out
   */
  public Optional<Hold> tryAcquire(Duration wait) {
    return Hold.await(recipe, ByteString.EMPTY, ttl, wait);
  }
}
