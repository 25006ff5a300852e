package io.capstan.server.cluster.load;

import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MetadataTransition;
import io.capstan.server.storage.RowStore;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.raft.host.RaftHost;
import io.capstan.v1.LoadFile;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The deletion of the files of loads that have ended. Thread-safe. */
public final class LoadCleanup {
  private static final Logger LOG = LoggerFactory.getLogger(LoadCleanup.class);

  private final String self;
  private final Supplier<ClusterState> cluster;
  private final ShardLoader loader;
  private final RaftHost raft;
  private final IntPredicate receivesSnapshot;
  private final Executor blocking;
  private final AtomicBoolean running = new AtomicBoolean();

  public LoadCleanup(
      String self,
      Supplier<ClusterState> cluster,
      ShardLoader loader,
      RaftHost raft,
      IntPredicate receivesSnapshot,
      Executor blocking) {
    this.self = self;
    this.cluster = cluster;
    this.loader = loader;
    this.raft = raft;
    this.receivesSnapshot = receivesSnapshot;
    this.blocking = blocking;
  }

  /**
   * Starts a cleanup if there are any files. Called periodically, once the Raft groups are open.
   */
  public void start() {
    if (!loader.files().directories().isEmpty() && running.compareAndSet(false, true)) {
      blocking.execute(this::run);
    }
  }

  private void run() {
    try {
      RowStore store = loader.store().get();
      List<LoadFile> ended = loader.files().directories().stream().filter(this::isUnused).toList();
      if (ended.stream().anyMatch(LoadFile::hasShard)) {
        // A crash must not replay the load. This fails if the store was reopened meanwhile.
        store.flush();
      }
      ended.forEach(loader.files()::delete);
    } catch (StoreException | IllegalStateException e) {
      LOG.debug("Cannot delete the files of a finished restore; will retry", e);
    } finally {
      running.set(false);
    }
  }

  private boolean isUnused(LoadFile directory) {
    ClusterState state = cluster.get();
    if (state.epoch() < directory.getLoad()
        || state.metadata().getKeyspacesList().stream()
            .anyMatch(each -> each.getLoad().getId() == directory.getLoad())) {
      return false;
    }
    if (!directory.hasShard()) {
      return true;
    }
    int shard = directory.getShard();
    if (raft.group(MetadataTransition.shardLineage(state.clusterId(), shard)).isEmpty()) {
      return state.isRetired(shard) || !ClusterState.participates(state.shard(shard), self);
    }
    // A snapshot can be older than the replica, which then applies the same entries again.
    return !receivesSnapshot.test(shard)
        && loader
            .shards()
            .find(shard)
            .filter(local -> local.log().group().running() && local.applier().hasEnded(directory))
            .isPresent();
  }
}
