package io.capstan.server.cluster.resharding;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ShardChange;
import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The detector of clients of releases 1 and 2, which suspend the shard policy. Thread-safe.
 *
 * <p>Those clients fetch the cluster view when they start, and possibly never again. A sighting is
 * therefore stored in the metadata, and does not expire.
 */
public final class EarlierClientDetector {
  private static final Logger LOG = LoggerFactory.getLogger(EarlierClientDetector.class);

  private final Supplier<ClusterState> cluster;
  private final Function<MetadataCommand, CompletionStage<?>> propose;
  private final InstantSource clock;
  private final AtomicBoolean proposing = new AtomicBoolean();
  private volatile @Nullable Instant unrecorded;

  public EarlierClientDetector(
      Supplier<ClusterState> cluster,
      Function<MetadataCommand, CompletionStage<?>> propose,
      InstantSource clock) {
    this.cluster = cluster;
    this.propose = propose;
    this.clock = clock;
  }

  /** Starts recording the request's sender if it predates splits. Never blocks. */
  public void inspect(GetClusterRequest request) {
    if (isFirstSighting(request, cluster.get())) {
      unrecorded = clock.instant();
      flush();
    }
  }

  /**
   * Returns the latest state, once it records the request's sender. No automatic split can then
   * follow a backup's start.
   */
  public CompletionStage<ClusterState> inspectLatest(
      GetClusterRequest request, Supplier<CompletionStage<ClusterState>> latest) {
    return latest
        .get()
        .thenCompose(state ->
            isFirstSighting(request, state)
                ? store(clock.instant()).thenCompose(stored -> latest.get())
                : CompletableFuture.completedFuture(state));
  }

  private static boolean isFirstSighting(GetClusterRequest request, ClusterState state) {
    return !request.getKnowsSplits()
        && state.metadata().getShardPolicy().getEarlierClients()
            == EarlierClients.EARLIER_CLIENTS_NONE;
  }

  /** Proposes the unrecorded sighting, if there is one. Called periodically to retry failures. */
  public void flush() {
    Instant seen = unrecorded;
    if (seen == null || !proposing.compareAndSet(false, true)) {
      return;
    }
    Futures.onCompletion(
        CompletableFuture.completedFuture(seen).thenCompose(this::store),
        (done, failure) -> {
          proposing.set(false);
          if (failure != null) {
            LOG.debug("Cannot record the earlier client yet; will retry", failure);
          }
        });
  }

  private CompletionStage<Void> store(Instant seen) {
    var change = ShardChange.newBuilder().setEarlierClientMillis(seen.toEpochMilli());
    return propose
        .apply(MetadataCommand.newBuilder().setChangeShards(change).build())
        .thenRun(this::recorded);
  }

  private void recorded() {
    unrecorded = null;
    LOG.info(
        "A client of release 1 or 2 has connected, so shards will not split automatically; see: kv admin shard policy");
  }
}
