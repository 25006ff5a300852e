package io.capstan.server.cluster.backup;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ClusterMetadata;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Timers;
import io.capstan.server.metadata.MembershipView;
import io.capstan.v1.BeginCheckpointResponse;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

/** Claims in a cluster of three nodes, some of which do not respond. */
class EpochClaimTest {
  private final MembershipView view = new MembershipView();
  private final EpochClaim claim = new EpochClaim(view, Timers.system());

  @Test
  void aBackupThatStartedBeforeTheUpgradeFinishedNeedsEveryVote() {
    advance(1, Feature.TRANSACTIONS);
    assertFalse(request(1, "n3"));

    advance(2, Feature.SHARED_CHECKPOINTS);
    assertFalse(request(1, "n3"));
    assertTrue(request(1));
  }

  @Test
  void aLaterBackupNeedsAMajority() {
    advance(1, Feature.TRANSACTIONS);
    advance(2, Feature.SHARED_CHECKPOINTS);
    advance(3, Feature.SHARED_CHECKPOINTS);

    assertTrue(request(2, "n3"));
    assertThrows(CompletionException.class, () -> request(2, "n2", "n3"));
  }

  private void advance(long epoch, Feature latest) {
    var cluster = ClusterMetadata.newBuilder().setClusterId("demo").setEpoch(epoch);
    for (String node : List.of("n1", "n2", "n3")) {
      cluster.addNodesBuilder().setId(node);
      cluster.getMetadataGroupBuilder().addReplicas(node);
    }
    view.advance(cluster.setFormat(latest.format()).build());
  }

  private boolean request(long epoch, String... silent) {
    CheckpointRound.Members members =
        (node, step) ->
            List.of(silent).contains(node)
                ? CompletableFuture.failedFuture(CapstanException.of(Failure.UNAVAILABLE, "down"))
                : CompletableFuture.completedFuture(BeginCheckpointResponse.getDefaultInstance());
    return claim.request(view.get(), epoch, members).toCompletableFuture().join();
  }
}
