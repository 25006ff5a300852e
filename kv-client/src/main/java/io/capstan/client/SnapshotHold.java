package io.capstan.client;

import com.google.protobuf.ByteString;
import io.capstan.client.retry.Requests;
import io.capstan.client.routing.ClusterView;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.runtime.Futures;
import io.capstan.v1.Transact;
import io.capstan.v1.TransactResult;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * One call that takes a snapshot. Any copy of its request may take one, so all are provisional, and
 * the call confirms only the one that it returns (protocols/snapshots.md R25).
 */
final class SnapshotHold {
  /** The time to release provisional snapshots, which end soon anyway. */
  private static final long ABANDON_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** The time to release a snapshot whose confirmation may have arrived. */
  private static final long RELEASE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final Requests requests;
  private final ShardedReads reads;
  private final Transact.Builder hold;
  private final long deadlineNanos;
  private final long endNanos;

  SnapshotHold(Requests requests, ShardedReads reads, Transact.Builder hold, long deadlineNanos) {
    this.requests = requests;
    this.reads = reads;
    this.hold = hold.clone().setProvisional(true).setHoldId(requests.randomId());
    this.deadlineNanos = deadlineNanos;
    this.endNanos = requests.endAfter(deadlineNanos);
  }

  /** Returns the confirmed snapshot. After a failure, releases what it took in the background. */
  CompletionStage<ByteString> take() {
    return reads
        .read(hold, deadlineNanos)
        .whenComplete((done, failure) -> {
          if (failure != null) {
            abandon();
          }
        })
        .thenCompose(done -> confirm(done.outcome().getTransact()));
  }

  private void abandon() {
    ClusterView view = requests.cachedView();
    if (view != null && Feature.PROVISIONAL_SNAPSHOTS.isIn(view.toProto())) {
      Futures.ignoreFailure(reads.read(release().setHoldId(hold.getHoldId()), ABANDON_NANOS));
    }
  }

  private CompletionStage<ByteString> confirm(TransactResult held) {
    ByteString snapshot = held.getSnapshot();
    if (!held.getProvisional()) {
      return CompletableFuture.completedFuture(snapshot);
    }
    var confirmation = SnapshotRequests.routedLike(hold).setSnapshot(snapshot).setConfirm(true);
    return reads
        .read(confirmation, requests.leftUntil(endNanos))
        .thenApply(done -> done.outcome().getTransact().getSnapshot())
        .exceptionallyCompose(failure -> {
          Futures.ignoreFailure(reads.read(release().setSnapshot(snapshot), RELEASE_NANOS));
          return CompletableFuture.failedFuture(asRetryable(failure));
        });
  }

  private Transact.Builder release() {
    return SnapshotRequests.routedLike(hold).setRelease(true);
  }

  private static Throwable asRetryable(Throwable thrown) {
    return CapstanException.from(thrown).failure() == Failure.SNAPSHOT_EXPIRED
        ? CapstanException.of(
            Failure.UNAVAILABLE, "the snapshot was lost before it was confirmed; try again")
        : thrown;
  }
}
