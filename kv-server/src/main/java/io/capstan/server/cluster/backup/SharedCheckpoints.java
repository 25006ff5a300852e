package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.runtime.Ticker;
import io.capstan.v1.BeginCheckpointRequest;
import io.capstan.v1.BeginCheckpointResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * This node's checkpoints from {@link CheckpointRound}s, which it keeps until release 2's backup
 * tool asks for them (protocols/transactions.md R24). Thread-safe; methods may block.
 */
final class SharedCheckpoints {
  /** Covers the two minutes that the tool waits for a node that does not respond, twice. */
  static final Duration LEASE = Duration.ofMinutes(5);

  private static final int KEPT_MAX = 3;

  private record Kept(BeginCheckpointResponse checkpoint, long renewedNanos) {}

  private final StoreCheckpoints store;
  private final Ticker ticker;
  private final Map<Long, Kept> byEpoch = new ConcurrentHashMap<>();
  private final AtomicLong refusedThrough = new AtomicLong();

  SharedCheckpoints(StoreCheckpoints store, Ticker ticker) {
    this.store = store;
    this.ticker = ticker;
  }

  /** Executes one step. The response is empty unless the step takes a checkpoint. */
  BeginCheckpointResponse answer(ShareCheckpointRequest request) {
    long epoch = request.getEpoch();
    switch (request.getStepCase()) {
      case CLAIM -> store.claimedEpoch().raise(epoch);
      case TAKE -> {
        return take(epoch, request.getTake());
      }
      case KEEP -> keep(epoch, request.getKeep());
      case DISCARD -> store.end(request.getDiscard());
      case RENEW -> renew(epoch);
      case STEP_NOT_SET ->
          throw CapstanException.of(Failure.INVALID_ARGUMENT, "the request names no step");
    }
    return BeginCheckpointResponse.getDefaultInstance();
  }

  private BeginCheckpointResponse take(long epoch, BeginCheckpointRequest request) {
    if (epoch != 0 && epoch <= refusedThrough.get()) {
      throw CapstanException.of(
          Failure.EPOCH_STALE, "a concurrent backup has taken a checkpoint without a pause");
    }
    return store.begin(request);
  }

  /** Fails later rounds of an epoch, which would not match a checkpoint taken outside them. */
  void refuseRounds(long epoch) {
    refusedThrough.accumulateAndGet(epoch, Math::max);
  }

  private synchronized void keep(long epoch, BeginCheckpointResponse checkpoint) {
    byEpoch.put(epoch, new Kept(checkpoint, ticker.nanos()));
    if (byEpoch.size() > KEPT_MAX) {
      release(
          Collections.min(
                  byEpoch.entrySet(), Comparator.comparingLong(e -> e.getValue().renewedNanos()))
              .getKey());
    }
  }

  private void renew(long epoch) {
    byEpoch.computeIfPresent(epoch, (key, kept) -> new Kept(kept.checkpoint(), ticker.nanos()));
  }

  /** Returns the checkpoint of the request's epoch, limited to the requested shards. */
  Optional<BeginCheckpointResponse> find(BeginCheckpointRequest request) {
    renew(request.getEpoch());
    return Optional.ofNullable(byEpoch.get(request.getEpoch()))
        .map(Kept::checkpoint)
        .map(all ->
            all.toBuilder()
                .clearShards()
                .addAllShards(
                    all.getShardsList().stream().filter(request.getShardsList()::contains).toList())
                .build());
  }

  /** Returns the epoch for which a checkpoint is kept, if any. */
  Optional<Long> epochOf(long checkpoint) {
    return byEpoch.entrySet().stream()
        .filter(entry -> entry.getValue().checkpoint().getCheckpoint() == checkpoint)
        .map(Map.Entry::getKey)
        .findAny();
  }

  /** Releases the checkpoints whose lease has expired, and keeps the others from becoming idle. */
  synchronized void expire() {
    byEpoch.forEach((epoch, kept) -> {
      if (ticker.nanos() - kept.renewedNanos() > LEASE.toNanos()
          || !store.touch(kept.checkpoint().getCheckpoint())) {
        release(epoch);
      }
    });
  }

  private void release(long epoch) {
    Kept kept = byEpoch.remove(epoch);
    if (kept != null) {
      store.end(kept.checkpoint().getCheckpoint());
    }
  }
}
