package io.capstan.etcd.lock;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.capstan.client.HistoryOperations;
import io.capstan.etcd.store.GatewayHistory;
import io.capstan.history.ChangeDispatcher;
import io.capstan.history.PendingPage;
import io.capstan.v1.ChangesResult;
import io.capstan.v1.HistoryResult;
import io.capstan.v1.Range;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.Transaction;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The history for one call that waits for changes without a timeout. Thread-safe. */
final class CancelableHistory implements HistoryOperations {
  private final GatewayHistory history;
  private volatile CompletableFuture<?> pending = completedFuture(true);
  private volatile boolean canceled;

  CancelableHistory(GatewayHistory history) {
    this.history = history;
  }

  @Override
  public CompletionStage<HistoryResult> transact(Transaction transaction) {
    return history.transact(transaction);
  }

  @Override
  public CompletionStage<HistoryResult> range(Range range) {
    return history.range(range);
  }

  @Override
  public CompletionStage<ChangesResult> changes(ReadChanges request) {
    PendingPage page =
        history.awaitChanges(
            request.toBuilder().setWaitMillis(ChangeDispatcher.UNTIL_CHANGED).build());
    pending = page;
    if (canceled) {
      page.cancel(false);
    }
    return page;
  }

  /** Cancels the current wait and all later ones. */
  void cancel() {
    canceled = true;
    pending.cancel(false);
  }
}
