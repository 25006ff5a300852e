package io.capstan.etcd;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.capstan.client.recipes.WaitQueue;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** Waits for a lock or an election, with the rows that etcd's own recipes use. */
final class Turns {
  /** Of the lease for a request that names none, as in etcd. */
  private static final Duration LEASE = Duration.ofSeconds(60);

  private Turns() {}

  static WaitQueue queue(Store store, ByteString name) {
    return new WaitQueue(store.history(), store.keys().prefix().concat(name));
  }

  /**
   * Waits to be first.
   *
   * @param gone ends when the caller goes away
   */
  static CompletionStage<WaitQueue.Members> await(
      Store store, ByteString name, long lease, ByteString value, CompletionStage<?> gone) {
    CompletionStage<Long> held =
        lease != 0
            ? completedFuture(lease)
            : store.history().grant(0, LEASE).thenApply(made -> made.getLease().getLease().getId());
    return held.thenCompose(
        id -> {
          CompletableFuture<WaitQueue.Members> turn = queue(store, name).awaitTurn(id, value);
          var unused = gone.thenRun(() -> turn.cancel(false));
          return turn;
        });
  }
}
