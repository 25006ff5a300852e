package io.capstan.server.metadata;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.JoinRequest;
import io.capstan.peer.v1.JoinResponse;
import io.capstan.runtime.Futures;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The procedure by which a node joins a running cluster through one of the seeds.
 *
 * <p>Joining is idempotent: a repeated request finds that the node is already a member, or has
 * moved to another address.
 */
public final class Joining {
  private static final Logger LOG = LoggerFactory.getLogger(Joining.class);
  private static final long PAUSE_SECONDS = 1;
  private static final int ATTEMPTS_BETWEEN_REPORTS = 10;

  private final JoinRequest request;
  private final PeerClient peers;

  public Joining(String clusterId, Node self, PeerClient peers) {
    this(
        JoinRequest.newBuilder()
            .setClusterId(clusterId)
            .setNode(self.toBuilder().clearRegion())
            .setRegion(self.getRegion())
            .build(),
        peers);
  }

  private Joining(JoinRequest request, PeerClient peers) {
    this.request = request;
    this.peers = peers;
  }

  /** Returns the variant for a member that lost its disk. Opting in needs no operator's consent. */
  public Joining asRejoin(boolean optedIn) {
    return new Joining(request.toBuilder().setRejoin(optedIn).build(), peers);
  }

  /** Returns whether the members include this node's disk as the replacement of a lost one. */
  public static boolean hasRejoined(List<Node> members, Node self) {
    return members.stream()
        .anyMatch(member ->
            member.getRejoined() && member.getIncarnation().equals(self.getIncarnation()));
  }

  /**
   * Tries each seed once, in order, until one adds this node.
   *
   * @param seeds addresses as {@code host:port}
   * @return the members; fails with the last seed's error, or immediately with a rejection that
   *     every seed would repeat
   */
  public CompletionStage<List<Node>> run(List<String> seeds) {
    return trySeed(seeds, 0);
  }

  /**
   * Retries transient failures indefinitely, because the whole cluster may be starting. Each
   * attempt calls {@code seeds} again, on {@code blocking}.
   */
  public CompletionStage<List<Node>> runUntilReached(
      Supplier<List<String>> seeds, ScheduledExecutorService scheduler, Executor blocking) {
    CompletableFuture<List<Node>> joined = new CompletableFuture<>();
    Executor later =
        task -> {
          if (!scheduler.isShutdown()) {
            var unused =
                scheduler.schedule(() -> blocking.execute(task), PAUSE_SECONDS, TimeUnit.SECONDS);
          }
        };
    blocking.execute(() -> attempt(seeds, later, joined, 0));
    return joined;
  }

  private void attempt(
      Supplier<List<String>> source,
      Executor later,
      CompletableFuture<List<Node>> joined,
      int attempts) {
    List<String> seeds = source.get();
    Futures.onCompletion(
        run(seeds),
        (members, failure) -> {
          if (failure == null) {
            joined.complete(members);
          } else if (isTransient(CapstanException.from(failure).failure())) {
            if (attempts % ATTEMPTS_BETWEEN_REPORTS == 0) {
              LOG.warn(
                  "Waiting to join the cluster through {}: {}",
                  seeds,
                  CapstanException.from(failure).error().getMessage());
            }
            later.execute(() -> attempt(source, later, joined, attempts + 1));
          } else {
            joined.completeExceptionally(failure);
          }
        });
  }

  private CompletionStage<List<Node>> trySeed(List<String> seeds, int at) {
    String seed = seeds.get(at);
    return peers
        .join(seed, request)
        .thenApply(JoinResponse::getMembersList)
        .handle((members, failure) -> next(seeds, at, members, failure))
        .thenCompose(Function.identity());
  }

  private CompletionStage<List<Node>> next(
      List<String> seeds, int at, List<Node> members, Throwable failure) {
    if (failure == null) {
      return CompletableFuture.completedFuture(members);
    }
    CapstanException refusal = CapstanException.from(failure);
    LOG.debug("seed {} did not add this node: {}", seeds.get(at), refusal.getMessage());
    boolean permanent = !isTransient(refusal.failure()) && refusal.failure() != Failure.INTERNAL;
    if (permanent || at + 1 == seeds.size()) {
      return CompletableFuture.failedFuture(
          CapstanException.of(
              refusal.failure(),
              "seed %s did not add this node: %s"
                  .formatted(seeds.get(at), refusal.error().getMessage())));
    }
    return trySeed(seeds, at + 1);
  }

  /** Returns true if a retry may help. Joining is idempotent, so unknown outcomes qualify. */
  static boolean isTransient(Failure failure) {
    return failure.retryable()
        || failure == Failure.OUTCOME_UNKNOWN
        || failure == Failure.DEADLINE_EXCEEDED;
  }
}
