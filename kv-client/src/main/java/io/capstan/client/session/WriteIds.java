package io.capstan.client.session;

import io.capstan.ring.ShardLayout;
import io.capstan.v1.OpenSessionResult;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/** Allocates the request ids for all writes of one client, per shard. Thread-safe. */
public final class WriteIds {
  private final IntFunction<CompletableFuture<OpenSessionResult>> opener;
  private final Map<Integer, ShardIds> byShard = new ConcurrentHashMap<>();

  /** Creates an allocator. {@code opener} must open a shard's session or fail in bounded time. */
  public WriteIds(IntFunction<CompletableFuture<OpenSessionResult>> opener) {
    this.opener = opener;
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
    return byShard.computeIfAbsent(shard, s -> new ShardIds(() -> opener.apply(s)));
  }
}
