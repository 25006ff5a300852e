package io.capstan.etcd.lock;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.HistoryOperations;
import io.capstan.client.recipes.WaitQueue;
import io.capstan.etcd.store.Store;
import io.capstan.runtime.Futures;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The wait queues of locks and elections, which use the same keys as etcd's own recipes. */
final class WaitQueues {
  /** The lease TTL for a request that specifies no lease, as in etcd. */
  private static final Duration LEASE = Duration.ofSeconds(60);

  private WaitQueues() {}

  static WaitQueue queue(Store store, ByteString name) {
    return queue(store, store.coordination(), name);
  }

  private static WaitQueue queue(Store store, HistoryOperations history, ByteString name) {
    return new WaitQueue(
        new QueueHistory(history, store.budget()), store.keys().prefix().concat(name));
  }

  /**
   * Joins a queue and completes when the caller is at its head.
   *
   * @param cancelled completes when the client cancels the call
   */
  static CompletionStage<WaitQueue.Members> await(
      Store store, ByteString name, long lease, ByteString value, CompletionStage<?> cancelled) {
    CompletionStage<Long> held =
        lease != 0
            ? completedFuture(lease)
            : store
                .coordination()
                .grant(0, LEASE)
                .thenApply(made -> made.getLease().getLease().getId());
    return held.thenCompose(id -> {
      CancelableHistory history = new CancelableHistory(store.coordination());
      CompletableFuture<WaitQueue.Members> turn = queue(store, history, name).awaitTurn(id, value);
      Futures.onCompletion(
          cancelled,
          (gone, thrown) -> {
            turn.cancel(false);
            history.cancel();
          });
      return turn;
    });
  }
}
