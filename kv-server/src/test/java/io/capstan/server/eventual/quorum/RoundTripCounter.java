package io.capstan.server.eventual.quorum;

import io.capstan.runtime.Blocking;
import io.capstan.server.eventual.merkle.SliceSum;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * A count of the sequential round trips for digests. A response arrives only once the caller waits
 * for it, together with all others in flight. Confined to one thread.
 */
public final class RoundTripCounter {
  private final List<Runnable> inFlight = new ArrayList<>();
  private int count;

  public int count() {
    return count;
  }

  /** Returns a view of a replica whose digests take a round trip. */
  public Replica remote(Replica replica) {
    return new ForwardingReplica(replica) {
      @Override
      public CompletionStage<SliceSum> sum(int keyspaceIncarnation, int slice) {
        CompletableFuture<Void> arrival = new CompletableFuture<>();
        inFlight.add(() -> arrival.complete(null));
        return arrival.thenCompose(arrived -> replica.sum(keyspaceIncarnation, slice));
      }
    };
  }

  /** Returns the timeout with which the caller must wait. */
  public PeerTimeout timeout() {
    return new PeerTimeout(Duration.ofSeconds(10), this::await);
  }

  private <T> T await(CompletableFuture<T> future, Duration limit)
      throws ExecutionException, TimeoutException, InterruptedException {
    if (!future.isDone() && !inFlight.isEmpty()) {
      count++;
      inFlight.forEach(Runnable::run);
      inFlight.clear();
    }
    return Blocking.THREAD.await(future, limit);
  }
}
