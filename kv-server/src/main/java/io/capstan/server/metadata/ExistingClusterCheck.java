package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.runtime.Futures;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The check before bootstrap that no discovered node already belongs to a cluster.
 *
 * <p>{@link Formation} asks only the initial nodes. If all of them lose their disks after the
 * cluster has grown, they would form a second, empty cluster next to the surviving members.
 *
 * <p>Thread safety: {@link #run} is called once; the calls complete on any thread.
 */
public final class ExistingClusterCheck {
  private static final Logger LOG = LoggerFactory.getLogger(ExistingClusterCheck.class);
  private static final long PAUSE_MILLIS = 500;
  private static final int ATTEMPTS_BETWEEN_REPORTS = 20;

  private final Node self;
  private final Supplier<List<String>> addresses;
  private final PeerClient peers;
  private final ScheduledExecutorService scheduler;
  private final Executor blocking;
  private final CompletableFuture<Void> passed = new CompletableFuture<>();

  /** Creates the check. Each attempt calls {@code addresses} again, on {@code blocking}. */
  public ExistingClusterCheck(
      Node self,
      Supplier<List<String>> addresses,
      PeerClient peers,
      ScheduledExecutorService scheduler,
      Executor blocking) {
    this.self = self;
    this.addresses = addresses;
    this.peers = peers;
    this.scheduler = scheduler;
    this.blocking = blocking;
  }

  /**
   * Calls all addresses until all respond, without a time limit: a silent node may have a cluster.
   *
   * @return a stage that fails like {@link Formation#run} if this node must not bootstrap
   */
  public CompletionStage<Void> run() {
    attempt(0);
    return passed;
  }

  private void attempt(int attempts) {
    Futures.onCompletion(
        CompletableFuture.supplyAsync(addresses, blocking).thenCompose(this::askAll),
        (done, failure) -> {
          if (failure == null) {
            passed.complete(null);
          } else {
            retryOrFail(CapstanException.from(failure), attempts);
          }
        });
  }

  private CompletionStage<Void> askAll(List<String> nodes) {
    return CompletableFuture.allOf(
        nodes.stream()
            .map(peers::hello)
            .map(call -> call.thenAccept(peer -> Formation.checkMayBootstrap(self, peer)))
            .map(CompletionStage::toCompletableFuture)
            .toArray(CompletableFuture<?>[]::new));
  }

  private void retryOrFail(CapstanException failure, int attempts) {
    if (!Joining.isTransient(failure.failure())) {
      passed.completeExceptionally(failure);
      return;
    }
    if (attempts % ATTEMPTS_BETWEEN_REPORTS == 0) {
      LOG.warn(
          "Waiting for all discovered nodes to respond before forming a cluster: {}",
          failure.error().getMessage());
    }
    if (!scheduler.isShutdown()) {
      var unused =
          scheduler.schedule(() -> attempt(attempts + 1), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }
}
