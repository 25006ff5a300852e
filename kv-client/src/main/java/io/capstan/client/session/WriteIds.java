package io.capstan.client.session;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.OpenSessionResult;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Allocates the request ids for all writes of one client, per shard. Thread-safe. */
public final class WriteIds {
  private final Opener opener;
  private final Map<Integer, ShardIds> byShard = new ConcurrentHashMap<>();

  /** The source of sessions. */
  public interface Opener {
    /** Opens a session for writes that wait at most {@code waitNanos}, or fails in bounded time. */
    CompletableFuture<OpenSessionResult> open(int shard, long waitNanos);
  }

  public WriteIds(Opener opener) {
    this.opener = opener;
  }

  /** Returns an id, or null if the write must wait for one. */
  public @Nullable WriteId tryAcquire(int shard) {
    ShardIds ids = byShard.get(shard);
    return ids == null ? null : ids.tryAcquire();
  }

  /** Grants an id now or later; the waiter may be called before this returns. */
  public void acquire(int shard, IdWaiter waiter) {
    of(shard).acquire(waiter);
  }

  public void cancel(int shard, IdWaiter waiter) {
    of(shard).cancel(waiter);
  }

  /** Forgets the sessions of removed shards. Ids that they have issued remain usable. */
  public void retain(ShardLayout layout) {
    byShard.keySet().removeIf(shard -> layout.find(shard) == null);
  }

  private ShardIds of(int shard) {
    return byShard.computeIfAbsent(shard, s -> new ShardIds(nanos -> opener.open(s, nanos)));
  }
}
