package io.capstan.server.strong.shard;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.log.v1.Mark;
import io.capstan.runtime.Futures;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.ShardKeys;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.server.strong.apply.Digest;
import io.capstan.server.strong.apply.DigestMarks;
import io.capstan.server.strong.apply.ShardContents;
import io.capstan.server.strong.log.ReplicaRuntime;
import io.capstan.v1.ShardDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The administrative commands on this node's STRONG shards: digest marks, and commands that an
 * operator sends to the leaders. Thread-safe.
 */
public final class ShardCommands {
  private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(10);

  private final Map<Integer, LocalShard> shards;
  private final ReplicaRuntime runtime;

  public ShardCommands(LocalShards shards, ReplicaRuntime runtime) {
    this.shards = shards.byId();
    this.runtime = runtime;
  }

  /**
   * Returns one future per local shard, in shard order, for the digest taken at the mark with the
   * given nonce. Cancel futures that are no longer needed: each shard allows only a few pending
   * digests.
   */
  public List<CompletableFuture<ShardDigest>> digest(long nonce) {
    List<CompletableFuture<ShardDigest>> digests = new ArrayList<>();
    shards.forEach((id, local) -> digests.add(toShardDigest(id, local.marks().arm(nonce))));
    return digests;
  }

  /** Converts a pending digest to a response. Canceling the result frees the digest's slot. */
  private static CompletableFuture<ShardDigest> toShardDigest(
      int shard, CompletableFuture<Digest> armed) {
    CompletableFuture<ShardDigest> response =
        armed.thenApply(digest ->
            ShardDigest.newBuilder()
                .setShard(shard)
                .setLogIndex(digest.position().index())
                .setRows(digest.rows())
                .setSha256(digest.sha256())
                .build());
    Futures.onCompletion(response, (digest, failure) -> armed.cancel(false));
    return response;
  }

  /** Returns the local replica's digest at the latest consistency check mark. */
  Optional<DigestMarks.Compared> compared(int shard) {
    LocalShard local = shards.get(shard);
    return local == null ? Optional.empty() : local.marks().compared();
  }

  /**
   * Writes a mark at which all replicas compute a digest. The result is false if this node does not
   * lead the shard, is still hashing it, or the write fails.
   */
  CompletionStage<Boolean> compare(int shard, long nonce) {
    LocalShard local = shards.get(shard);
    if (local == null || !local.log().group().leads() || local.marks().isComparing()) {
      return CompletableFuture.completedFuture(false);
    }
    Mark mark = Mark.newBuilder().setNonce(nonce).setCompared(true).build();
    return local
        .log()
        .write(Command.newBuilder().setMark(mark).build(), deadline())
        .handle((written, failure) -> failure == null);
  }

  /**
   * Returns true if the shard's key ranges can be listed, which installing a snapshot requires.
   * Reads from disk.
   */
  boolean isReplaceable(int shard) {
    LocalShard local = shards.get(shard);
    if (local == null) {
      return false;
    }
    try (RowStore.View view = local.applier().snapshot()) {
      var unused = ShardContents.prefixes(view, new ShardKeys(shard));
      return true;
    } catch (StoreUnreadableException e) {
      return false;
    }
  }

  /** Writes a mark in every shard that this node leads, and returns the IDs of those shards. */
  public CompletionStage<List<Integer>> mark(long nonce) {
    Command mark = Command.newBuilder().setMark(Mark.newBuilder().setNonce(nonce)).build();
    List<Integer> led = new ArrayList<>();
    List<CompletableFuture<?>> written = new ArrayList<>();
    shards.forEach((id, local) -> {
      if (local.log().group().leads()) {
        led.add(id);
        written.add(local.log().write(mark, deadline()).toCompletableFuture());
      }
    });
    return CompletableFuture.allOf(written.toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> led);
  }

  /**
   * Writes a command that makes the current time permanent to each of the given shards that this
   * node leads, and returns the shards in which the write succeeded.
   *
   * @throws CapstanException UNAVAILABLE while the clocks disagree
   */
  public CompletionStage<List<Integer>> writeWhereLeading(
      Collection<Integer> wanted, Command command) {
    if (!runtime.shardClock().isConfirmed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE,
          "the nodes' clocks do not agree; correct them, or start the nodes that are down");
    }
    List<Integer> done = new CopyOnWriteArrayList<>();
    List<CompletableFuture<?>> writes = new ArrayList<>();
    shards.forEach((id, local) -> {
      if (wanted.contains(id) && local.log().group().leads()) {
        writes.add(
            local
                .log()
                .write(command, deadline())
                .handle((written, failure) -> failure == null && done.add(id))
                .toCompletableFuture());
      }
    });
    return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
        .thenApply(ended -> done);
  }

  private long deadline() {
    return runtime.ticker().nanos() + WRITE_TIMEOUT.toNanos();
  }
}
