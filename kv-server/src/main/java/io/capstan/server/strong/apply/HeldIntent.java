package io.capstan.server.strong.apply;

import io.capstan.log.v1.CommitRecord;
import io.capstan.log.v1.Intent;
import io.capstan.log.v1.TransactionCommand;
import io.capstan.server.core.Effect;
import io.capstan.server.core.IntentEffects;
import io.capstan.server.core.ShardTime;
import io.capstan.server.core.transaction.Claim;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * An intent in a {@link LockQueue}, whose lock guards its fields. On a leader, it is first decided,
 * then handed over when its resolution is queued for the log, and finally resolved.
 */
final class HeldIntent {
  final CompletableFuture<Boolean> decided = new CompletableFuture<>();
  final CompletableFuture<Boolean> resolved = new CompletableFuture<>();
  private final CompletableFuture<Boolean> openToWrites = new CompletableFuture<>();
  private final CompletableFuture<Boolean> openToPrepares = new CompletableFuture<>();
  Intent intent;
  Claim claim;
  @Nullable TransactionCommand resolution;
  boolean handedOver;
  boolean overdue;
  boolean awaited;

  HeldIntent(Intent intent) {
    this.intent = intent;
    this.claim = Claim.of(intent);
  }

  CompletableFuture<?> await() {
    awaited = true;
    return overdue ? CompletableFuture.failedFuture(new TimeoutException()) : resolved;
  }

  /** Returns a future for the handover, or for the resolution if a handover has failed. */
  CompletableFuture<?> handover(boolean toPrepare) {
    CompletableFuture<?> open = toPrepare ? openToPrepares : openToWrites;
    return open.isDone() ? resolved : open;
  }

  /** Wakes the writes first: any number of them fit into one entry, but none after a prepare. */
  void wakeWriters() {
    openToWrites.complete(true);
    openToPrepares.complete(true);
  }

  void wakeAll() {
    decided.complete(true);
    resolved.complete(true);
    wakeWriters();
  }

  /** Returns true if the decision alone determines the rows, which sums and expiries prevent. */
  boolean isPredictable() {
    return intent.getLocksList().stream()
        .noneMatch(lock -> lock.hasAddition() || lock.getExpiryMillis() != 0);
  }

  /** Returns the change of a row, if the intent is predictable and known to have committed. */
  Effect committedEffect(Claim.Key key) {
    if (resolution == null || resolution.getResolve() != intent.getIndex() || !isPredictable()) {
      return Effect.NONE;
    }
    CommitRecord commit = CommitRecord.newBuilder().setVersion(resolution.getVersion()).build();
    return intent.getLocksList().stream()
        .filter(lock -> Claim.Key.of(lock).equals(key))
        .findFirst()
        .map(lock -> IntentEffects.of(lock, null, commit, ShardTime.ZERO))
        .orElse(Effect.NONE);
  }
}
