package io.capstan.server.cluster.placement;

import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataGroup;
import io.capstan.server.strong.raft.RaftGroup;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.v1.Shard;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The reconciler of this node's Raft groups with the placement in the metadata
 * (protocols/membership.md R16). It opens a metadata replica that is moving to this node, removes
 * replicas of any group that have moved away or was merged into another, and connects to the
 * groups' voters. {@code LocalShards} opens the shards.
 *
 * <p>The local membership view may be stale, and a voting replica must never be removed. The latest
 * metadata is therefore read through the log twice: before closing the replica, because a majority
 * may need it, and again before deleting it. A replica that is later moved back starts empty.
 *
 * <p>Thread safety: {@link #run} is called only on the single thread of {@code background}.
 */
public final class PlacedGroups {
  private static final Logger LOG = LoggerFactory.getLogger(PlacedGroups.class);

  private final String self;
  private final RaftHost host;
  private final MetadataGroup metadata;
  private final LongFunction<Optional<Integer>> shardIds;
  private final LongConsumer beforeClose;
  private final Executor background;
  private final Set<Long> removalsInFlight = ConcurrentHashMap.newKeySet();

  /**
   * Creates the reconciler. {@code shardIds} maps a lineage to its shard, and {@code beforeClose}
   * receives a group's lineage just before it closes.
   */
  public PlacedGroups(
      String self,
      RaftHost host,
      MetadataGroup metadata,
      LongFunction<Optional<Integer>> shardIds,
      LongConsumer beforeClose,
      Executor background) {
    this.self = self;
    this.host = host;
    this.metadata = metadata;
    this.shardIds = shardIds;
    this.beforeClose = beforeClose;
    this.background = background;
  }

  /** Opens and removes replicas as needed. Called periodically, so failures are retried. */
  public void run(ClusterState state) {
    if (!state.formed()) {
      return;
    }
    openMetadata(state);
    host.connect();
    Set<Long> moved = new LinkedHashSet<>();
    for (RaftGroup group : host.groups()) {
      if (isRemovable(state, group.lineage()) && removalsInFlight.add(group.lineage())) {
        moved.add(group.lineage());
      }
    }
    if (!moved.isEmpty()) {
      remove(moved);
    }
  }

  /** Closes the replicas together, because each may block this thread for a second. */
  private void remove(Set<Long> moved) {
    CompletionStage<Map<Long, CompletionStage<Void>>> removals =
        metadata.latest().thenApplyAsync(latest -> removeIfStillMoved(latest, moved), background);
    for (long lineage : moved) {
      Futures.onCompletion(
          removals.thenCompose(
              all -> all.getOrDefault(lineage, CompletableFuture.completedFuture(null))),
          (done, failure) -> {
            removalsInFlight.remove(lineage);
            if (failure != null) {
              LOG.info(
                  "Cannot remove the local replica of group {} yet; will retry", lineage, failure);
            }
          });
    }
  }

  private void openMetadata(ClusterState state) {
    Shard group = state.metadataGroup();
    if (ClusterState.participates(group, self) && state.hasMoved(group.getLineage())) {
      try {
        var unused = host.openToJoin(group.getLineage());
      } catch (IOException | RuntimeException e) {
        LOG.warn("Cannot open the metadata group on this node; will retry", e);
      }
    }
  }

  private boolean isRemovable(ClusterState state, long lineage) {
    boolean movedAway =
        state.hasMoved(lineage) && !ClusterState.participates(state.group(lineage), self);
    return (movedAway || shardIds.apply(lineage).filter(state::isRetired).isPresent())
        && host.group(lineage).isPresent();
  }

  private Map<Long, CompletionStage<Void>> removeIfStillMoved(
      ClusterState latest, Set<Long> moved) {
    Set<Long> closing = new LinkedHashSet<>(moved);
    closing.removeIf(lineage -> !isRemovable(latest, lineage));
    closing.forEach(beforeClose::accept);
    Map<Long, Exception> failures = host.closeToLeave(closing);
    Map<Long, CompletionStage<Void>> removals = new HashMap<>();
    for (long lineage : closing) {
      Exception failure = failures.get(lineage);
      removals.put(
          lineage, failure == null ? recheck(lineage) : CompletableFuture.failedFuture(failure));
    }
    return removals;
  }

  private CompletionStage<Void> recheck(long lineage) {
    return metadata
        .latest()
        .thenAcceptAsync(latest -> leave(latest, lineage), background)
        // A closing host holds its lock while it waits for the thread that fails the read.
        .whenCompleteAsync(
            (done, failure) -> {
              if (failure != null) {
                host.stay(lineage);
              }
            },
            background);
  }

  private void leave(ClusterState latest, long lineage) {
    if (!isRemovable(latest, lineage)) {
      host.stay(lineage);
      return;
    }
    try {
      beforeClose.accept(
          lineage); // Notify again: the shard may have been reattached in the meantime.
      host.leave(lineage);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    LOG.info("Group {} has left this node", lineage);
  }
}
