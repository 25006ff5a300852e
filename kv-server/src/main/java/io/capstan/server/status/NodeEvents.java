package io.capstan.server.status;

import io.capstan.server.metrics.Metrics;
import io.capstan.server.replication.ReplicaEvents;

/** An adapter from replica events to the metrics and the readiness check. */
public record NodeEvents(Metrics metrics, Readiness readiness) implements ReplicaEvents {
  @Override
  public void availabilityChanged() {
    readiness.recheck();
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
}
