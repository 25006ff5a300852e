package io.capstan.server.sharding;

import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.ShardChange;
import io.capstan.server.membership.ClusterState;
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
    EarlierClients known = cluster.get().metadata().getShardPolicy().getEarlierClients();
    if (!request.getKnowsSplits() && known == EarlierClients.EARLIER_CLIENTS_NONE) {
      unrecorded = clock.instant();
      flush();
    }
  }

  /** Proposes the unrecorded sighting, if there is one. Called periodically to retry failures. */
  public void flush() {
    Instant seen = unrecorded;
    if (seen == null || !proposing.compareAndSet(false, true)) {
      return;
    }
    var change = ShardChange.newBuilder().setEarlierClientMillis(seen.toEpochMilli());
    var unused =
        CompletableFuture.completedFuture(
                MetadataCommand.newBuilder().setChangeShards(change).build())
            .thenCompose(command -> propose.apply(command).thenRun(this::recorded))
            .whenComplete((done, failure) -> proposing.set(false));
  }

  private void recorded() {
    unrecorded = null;
    LOG.info(
        "A client of release 1 or 2 has connected, so shards will not split automatically; see: kv admin shard policy");
  }
}
