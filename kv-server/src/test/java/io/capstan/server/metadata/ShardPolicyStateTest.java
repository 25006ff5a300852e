package io.capstan.server.metadata;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.log.v1.MetadataResult;
import io.capstan.runtime.Timers;
import io.capstan.server.cluster.resharding.EarlierClientDetector;
import io.capstan.server.cluster.resharding.ShardChanges;
import io.capstan.server.testing.Await;
import io.capstan.v1.ChangeShardsRequest;
import io.capstan.v1.ChangeShardsResponse;
import io.capstan.v1.GetClusterRequest;
import io.capstan.v1.ShardPolicyState;
import io.capstan.v1.ShardPolicyState.Activation;
import io.capstan.v1.ShardPolicyState.EarlierClients;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/** The replicated state of the shard policy, as operators and clients change it. */
class ShardPolicyStateTest {
  private static final GetClusterRequest OF_RELEASE_2 = GetClusterRequest.getDefaultInstance();

  private final MembershipView view = new MembershipView();
  private final FakePeers peers = new FakePeers();
  private final MetadataGroup group =
      new MetadataGroup(view, peers, Await.LONGEST, Timers.system());
  private final ShardChanges changes = new ShardChanges(view, group, peers, Runnable::run);
  private final EarlierClientDetector detector =
      new EarlierClientDetector(view, group::propose, InstantSource.fixed(Instant.ofEpochMilli(7)));
  private boolean available = true;

  @Test
  void anUpgradedClusterSplitsOnlyAfterOptingInWithoutEarlierClients() {
    form(0, 1);
    assertEquals(Failure.VERSION_UNSUPPORTED, Await.code(set(Activation.ACTIVATION_ON)));
    Await.result(group.propose(MetadataCommand.newBuilder().setRaiseFormat(9).build()));
    assertHeld();
    Await.result(set(Activation.ACTIVATION_ON));
    assertHeld();
    Await.result(set(EarlierClients.EARLIER_CLIENTS_NONE));
    assertSplits();
  }

  @Test
  void aDetectedOldClientSuspendsThePolicyUnlessIgnored() {
    form(9, 1);
    available = false;
    detector.inspect(OF_RELEASE_2);
    available = true;
    detector.flush();
    assertEquals(7, policy().getSeenMillis());
    assertHeld();
    Await.result(set(EarlierClients.EARLIER_CLIENTS_NONE));
    detector.flush();
    assertEquals(EarlierClients.EARLIER_CLIENTS_NONE, policy().getEarlierClients());
    detector.inspect(OF_RELEASE_2);
    assertHeld();
    Await.result(set(EarlierClients.EARLIER_CLIENTS_IGNORED));
    detector.inspect(OF_RELEASE_2);
    assertSplits();
  }

  @Test
  void anEarlierBackupToolReadsAnEpochThatAlreadySuspendsThePolicy() {
    form(9, 1);
    ClusterState read = Await.result(detector.inspectLatest(OF_RELEASE_2, group::latest));
    assertHeld();
    assertEquals(view.get().epoch(), read.epoch());
  }

  @Test
  void anInitialShardCountIsKept() {
    form(9, 4);
    assertHeld();
  }

  @Test
  void aRequestedShardCountIsKeptEvenIfNothingMoves() {
    form(9, 1);
    assertEquals(0, Await.result(changes.change(rebalance(1))).getMigrationsCount());
    assertHeld();
  }

  @Test
  void aManualSplitTurnsThePolicyOffButItsPlanDoesNot() {
    form(9, 1);
    var split =
        ChangeShardsRequest.newBuilder().setSplit(ChangeShardsRequest.Split.getDefaultInstance());
    Await.result(changes.change(split.setPlanOnly(true).build()));
    assertEquals(Activation.ACTIVATION_ON, policy().getActivation());
    Await.result(changes.change(split.setPlanOnly(false).build()));
    assertEquals(Activation.ACTIVATION_MANUAL, policy().getActivation());
  }

  @Test
  void aPlainRebalanceLeavesThePolicyOnButCancelingDoesNot() {
    form(9, 1);
    Await.result(changes.change(rebalance(0)));
    assertEquals(Activation.ACTIVATION_ON, policy().getActivation());
    Await.result(changes.change(ChangeShardsRequest.newBuilder().setCancel(true).build()));
    assertEquals(Activation.ACTIVATION_MANUAL, policy().getActivation());
  }

  @Test
  void observedStatesCannotBeRequested() {
    form(9, 1);
    assertEquals(Failure.INVALID_ARGUMENT, Await.code(set(Activation.ACTIVATION_MANUAL)));
    assertEquals(Failure.INVALID_ARGUMENT, Await.code(set(EarlierClients.EARLIER_CLIENTS_SEEN)));
  }

  private void form(int format, int shards) {
    MetadataCommand.Builder command = Clusters.bootstrap().toBuilder();
    command.getBootstrapBuilder().setFormat(format).setStrongShards(shards);
    view.advance(MetadataTransition.apply(view.get().metadata(), command.build()).getMetadata());
    view.get().nodes().forEach(node -> peers.greets(node.getAddress(), node, List.of()));
    group.open(new ImmediateLog());
  }

  private ShardPolicyState policy() {
    return view.get().metadata().getShardPolicy();
  }

  private void assertHeld() {
    assertEquals(Failure.UNAVAILABLE, Await.code(changes.changeAutomatically(rebalance(2))));
    assertEquals(List.of(), view.get().migrations());
  }

  private void assertSplits() {
    assertEquals(1, Await.result(changes.changeAutomatically(rebalance(2))).getMigrationsCount());
    assertEquals(Activation.ACTIVATION_ON, policy().getActivation());
  }

  private CompletionStage<ChangeShardsResponse> set(Activation activation) {
    var request = ChangeShardsRequest.newBuilder();
    request.getPolicyBuilder().setActivation(activation);
    return changes.change(request.build());
  }

  private CompletionStage<ChangeShardsResponse> set(EarlierClients clients) {
    var request = ChangeShardsRequest.newBuilder();
    request.getPolicyBuilder().setEarlierClients(clients);
    return changes.change(request.build());
  }

  private static ChangeShardsRequest rebalance(int shards) {
    var request = ChangeShardsRequest.newBuilder();
    request.getRebalanceBuilder().setShards(shards);
    return request.build();
  }

  private final class ImmediateLog implements MetadataGroup.Log {
    @Override
    public CompletionStage<Object> submit(byte[] entry) {
      if (!available) {
        return CompletableFuture.failedFuture(
            CapstanException.of(Failure.UNAVAILABLE, "no majority"));
      }
      MetadataCommand command =
          assertDoesNotThrow(() -> MetadataCommand.parser().parseFrom(entry, 1, entry.length - 1));
      MetadataResult result = MetadataTransition.apply(view.get().metadata(), command);
      view.advance(result.getMetadata());
      return CompletableFuture.completedFuture(result);
    }

    @Override
    public String leader() {
      return "n1";
    }
  }
}
