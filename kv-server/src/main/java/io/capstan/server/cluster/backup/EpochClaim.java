package io.capstan.server.cluster.backup;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ShareCheckpointRequest;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The vote that gives a node the right to run an epoch's only {@link CheckpointRound}. Each member
 * grants an epoch once, also across restarts, and any two majorities share a member.
 */
final class EpochClaim {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private enum Vote {
    GRANTED,
    REFUSED,
    NONE
  }

  /** The first epoch in which this process saw that the upgrade from release 3 is finished. */
  private final AtomicLong upgradedEpoch = new AtomicLong(Long.MAX_VALUE);

  private final Timers timers;

  EpochClaim(MembershipView view, Timers timers) {
    this.timers = timers;
    view.listen(state -> {
      if (state.supports(Feature.SHARED_CHECKPOINTS)) {
        upgradedEpoch.accumulateAndGet(state.epoch(), Math::min);
      }
    });
  }

  /**
   * Returns true if no member refuses. Fails unless a majority of the metadata group has voted. The
   * other members are asked too, because that group may have moved since an earlier claim.
   *
   * <p>If the epoch precedes the end of the upgrade, silence counts as a refusal: that member may
   * have given the backup a checkpoint without a claim.
   */
  CompletionStage<Boolean> request(
      ClusterState state, long epoch, CheckpointRound.Members members) {
    Map<String, CompletableFuture<Vote>> votes = new HashMap<>();
    state.nodes().forEach(node -> votes.put(node.getId(), vote(node.getId(), members)));
    return CompletableFuture.allOf(votes.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> {
          boolean silence = votes.values().removeIf(vote -> vote.join() == Vote.NONE);
          List<String> group = state.metadataGroup().getReplicasList();
          if (group.stream().filter(votes::containsKey).count() <= group.size() / 2) {
            throw CapstanException.of(Failure.UNAVAILABLE, "no majority of " + group + " responds");
          }
          return (!silence || epoch >= upgradedEpoch.get())
              && votes.values().stream().allMatch(vote -> vote.join() == Vote.GRANTED);
        });
  }

  private CompletableFuture<Vote> vote(String node, CheckpointRound.Members members) {
    CompletableFuture<Vote> vote =
        members
            .send(node, ShareCheckpointRequest.newBuilder().setClaim(true))
            .thenApply(granted -> Vote.GRANTED)
            .exceptionally(failure -> CheckpointRound.endsRound(failure) ? Vote.REFUSED : Vote.NONE)
            .toCompletableFuture();
    return timers.completeAfter(TIMEOUT, vote, Vote.NONE);
  }
}
