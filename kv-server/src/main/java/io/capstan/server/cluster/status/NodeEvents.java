package io.capstan.server.cluster.status;

import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.strong.log.ReplicaEvents;

/** An adapter from replica events to the metrics, the readiness check and snapshot transfers. */
public record NodeEvents(Metrics metrics, Readiness readiness, Runnable beginSnapshots)
    implements ReplicaEvents {
  @Override
  public void availabilityChanged() {
    readiness.recheck();
  }

  @Override
  public void snapshotNeeded() {
    beginSnapshots.run();
  }

  @Override
  public void entrySubmitted(int commands, int bytes) {
    metrics.batchSubmitted(commands, bytes);
  }

  @Override
  public void readsConfirmed(int reads) {
    metrics.readRoundDone(reads);
  }

  @Override
  public void readsNotConfirmed(int reads) {
    metrics.readRoundFailed(reads);
  }

  @Override
  public void logSynced(long nanos) {
    metrics.raftLogSynced(nanos);
  }
}
