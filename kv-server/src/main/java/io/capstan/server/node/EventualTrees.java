package io.capstan.server.node;

import io.capstan.runtime.Futures;
import io.capstan.server.eventual.antientropy.Rebuild;
import io.capstan.server.eventual.merkle.KeyspaceSlice;
import io.capstan.server.eventual.merkle.MerkleTrees;
import io.capstan.server.eventual.merkle.Scrubber;
import io.capstan.server.storage.RowStore;
import io.capstan.server.strong.log.ReplicaRuntime;
import java.util.List;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** The wiring of the background scans of Merkle trees, and of their file. */
record EventualTrees(EventualReplicas replicas, ScheduledFuture<?> ticks) implements AutoCloseable {
  static EventualTrees start(EventualReplicas replicas, ReplicaRuntime runtime) {
    MerkleTrees trees = replicas.writer.trees();
    trees.setBudget(replicas.storage.ioBudget());
    if (!replicas.storage.hasLostRows()) {
      trees.restore(replicas.storage.trees(), replicas.threads.bookkeeping());
    }
    replicas.view.listen(state -> trees.wantScan());
    Scrubber scrubber =
        new Scrubber(
            trees,
            () -> scannable(replicas),
            // A request for the digest fetches corrupt rows from the other replicas.
            slice ->
                Futures.ignoreFailure(
                    replicas.byNode.local().sum(slice.keyspaceIncarnation(), slice.slice())),
            replicas.storage.ioBudget(),
            runtime.ticker(),
            replicas.threads.scrubbing());
    return new EventualTrees(
        replicas, runtime.timers().scheduleWithFixedDelay(scrubber::tick, 1, 1, TimeUnit.SECONDS));
  }

  private static List<KeyspaceSlice> scannable(EventualReplicas replicas) {
    return replicas.own.isReachable()
        ? replicas.slices.held().orElse(List.of()).stream().map(Rebuild.Held::slice).toList()
        : List.of();
  }

  /** Closes the row store, and saves the trees unless the store or the writer has failed. */
  void closeStoreAndSave() {
    RowStore store = replicas.storage.rows();
    store.close();
    if (store.damage().isEmpty() && replicas.writer.failure().isEmpty()) {
      replicas.writer.trees().save(replicas.storage.trees());
    }
  }

  @Override
  public void close() {
    ticks.cancel(false);
  }
}
