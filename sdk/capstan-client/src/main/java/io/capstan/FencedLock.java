package io.capstan;

import com.google.protobuf.ByteString;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * A lock across processes, which is given in the order of the requests. It is not reentrant: a
 * thread that asks twice waits for itself.
 *
 * <pre>{@code
 * try (Hold hold = keyspace.lock("billing", Duration.ofSeconds(10)).acquire()) {
 *   storage.write(invoice, hold.token());
 * }
 * }</pre>
 *
 * <p>Thread safety: immutable.
 */
public final class FencedLock {
  private final Recipe recipe;
  private final Duration ttl;

  FencedLock(Caller caller, String name, Duration ttl) {
    this.recipe = new Recipe(caller, name, "lock");
    this.ttl = ttl;
  }

  /**
   * Waits for the lock, however long others hold it.
   *
   * @throws UnavailableException when the cluster is lost meanwhile; ask again
   */
  public Hold acquire() {
    return tryAcquire(ChronoUnit.FOREVER.getDuration()).orElseThrow();
  }

  /**
   * The same for a time.
   *
   * @param wait zero: only if it is free
   * @return empty: others hold it, or came first
   */
  public Optional<Hold> tryAcquire(Duration wait) {
    return Hold.await(recipe, ByteString.EMPTY, ttl, wait);
  }
}
