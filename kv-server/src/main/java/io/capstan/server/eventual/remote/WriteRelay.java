package io.capstan.server.eventual.remote;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.RelayOutcome;
import io.capstan.peer.v1.RelayTargets;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Sweeper;
import io.capstan.runtime.Timers;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;

/**
 * The forwarding of writes from other regions to this node's neighbors (repair.md Q19). The
 * coordinator requests each neighbor's response separately, so a slow one delays no other. Only the
 * links to the neighbors hold the rows, within their own limits. Thread-safe.
 */
public final class WriteRelay {
  private static final int TARGETS_MAX = 64;
  private static final int UNMATCHED_MAX = 16_384;
  private static final int NODE_ID_LENGTH_MAX = 255;
  private static final long SWEEP_MILLIS = 1_000;

  private final BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peers;
  private final Map<Key, Outcome> unmatched = new ConcurrentHashMap<>();
  private final Sweeper sweeper;

  private record Key(long write, String node) {}

  /** A response for which only the write or only the coordinator's request has arrived. */
  private static final class Outcome {
    final CompletableFuture<ReplicaAnswer> response = new CompletableFuture<>();
    final boolean isForwarded;
    // Confined to the sweep.
    boolean isOld;

    Outcome(boolean isForwarded) {
      this.isForwarded = isForwarded;
    }
  }

  /** Creates a relay. {@code peers} must send requests without changing their epoch. */
  public WriteRelay(
      BiFunction<String, ReplicaRequest.Builder, CompletionStage<ReplicaAnswer>> peers,
      Timers timers) {
    this.peers = peers;
    this.sweeper = new Sweeper(timers, SWEEP_MILLIS, () -> !unmatched.isEmpty(), this::sweep);
  }

  /** Sends a write to its other targets, whether or not this node can store it. */
  void forward(ReplicaRequest write) {
    RelayTargets targets = write.getRelay();
    if (!(write.hasMutation() || write.hasMutations()) || targets.getNodesCount() > TARGETS_MAX) {
      throw CapstanException.of(
          Failure.MALFORMED_FRAME,
          "only a write can be relayed, to at most %d nodes".formatted(TARGETS_MAX));
    }
    for (String node : targets.getNodesList()) {
      CompletableFuture<ReplicaAnswer> response = match(new Key(targets.getWrite(), node), true);
      Futures.onCompletion(
          peers.apply(node, write.toBuilder().clearRelay()),
          (answer, failure) -> {
            if (failure == null) {
              response.complete(answer);
            } else {
              response.completeExceptionally(failure);
            }
          });
    }
  }

  /** Returns a target's response, or fails with UNAVAILABLE if the write does not arrive. */
  CompletionStage<ReplicaAnswer> outcome(RelayOutcome wanted) {
    return match(new Key(wanted.getWrite(), wanted.getNode()), false);
  }

  private CompletableFuture<ReplicaAnswer> match(Key key, boolean isForwarded) {
    Outcome first = unmatched.get(key);
    if (first == null) {
      if (unmatched.size() >= UNMATCHED_MAX || key.node().length() > NODE_ID_LENGTH_MAX) {
        return CompletableFuture.failedFuture(unknown());
      }
      first = unmatched.computeIfAbsent(key, unused -> new Outcome(isForwarded));
      sweeper.soon();
    }
    if (first.isForwarded != isForwarded) {
      unmatched.remove(key, first);
    }
    return first.response;
  }

  private void sweep() {
    unmatched.forEach((key, outcome) -> {
      if (outcome.isOld && unmatched.remove(key, outcome)) {
        outcome.response.completeExceptionally(unknown());
      }
      outcome.isOld = true;
    });
  }

  private static CapstanException unknown() {
    return CapstanException.of(Failure.UNAVAILABLE, "the relay does not know the write's outcome");
  }
}
