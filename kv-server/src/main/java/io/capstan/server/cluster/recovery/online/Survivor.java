package io.capstan.server.cluster.recovery.online;

import static io.capstan.server.cluster.recovery.online.RecoveryEnvironment.await;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.ShardRecoveryPlan;
import io.capstan.peer.v1.HelloResponse;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.server.eventual.replica.Completeness;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Hellos;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreException;
import io.capstan.server.strong.raft.storage.LogSegments;
import io.capstan.server.transport.PeerClient;
import io.capstan.v1.Node;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/** The handler of a recovery's steps, which it executes one at a time. Thread-safe. */
public final class Survivor {
  private final MembershipView view;
  private final PeerClient peers;
  private final Fence fence;
  private final SealedGroups groups;
  private final Completeness eventual;
  private final BoundedJobs steps;
  private boolean closed; // Guarded by this.

  public Survivor(
      MembershipView view,
      PeerClient peers,
      Fence fence,
      SealedGroups groups,
      Completeness eventual,
      Executor thread) {
    this.view = view;
    this.peers = peers;
    this.fence = fence;
    this.groups = groups;
    this.eventual = eventual;
    this.steps = new BoundedJobs(thread);
  }

  public CompletionStage<SurvivorReport> answer(RecoveryStep step) {
    return steps.submit(() -> {
      try {
        return execute(step).build();
      } catch (IOException | StoreException e) {
        // The usual advice is to rejoin, which needs a majority.
        String cause = String.valueOf(e.getMessage()).replace(". " + LogSegments.ADVICE, "");
        throw CapstanException.of(
            Failure.UNAVAILABLE,
            "its storage failed; if that persists, stop it and name it as lost too, which gives up its data: "
                + cause);
      } catch (StoreClosedException e) {
        throw CapstanException.of(Failure.UNAVAILABLE, String.valueOf(e.getMessage()));
      }
    });
  }

  private synchronized SurvivorReport.Builder execute(RecoveryStep step) throws IOException {
    if (closed || !view.get().formed() || !groups.areAvailable()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "it is starting or stopping");
    }
    if (!step.hasSurvey() && !step.hasFence()) {
      fence.requireBallot(step.getBallot());
    }
    SurvivorReport.Builder report = SurvivorReport.newBuilder();
    switch (step.getKindCase()) {
      case SURVEY -> survey(step.getSurvey().getNamesList(), report);
      case FENCE -> fence.raise(step.getBallot(), step.getFence().getNamesList());
      case SEAL -> groups.seal(step.getSeal().getLineagesList());
      case REPLAY -> groups.replay(step.getReplay().getLineagesList());
      case REPLAY_METADATA -> report.setMetadata(groups.replayMetadata(step.getReplayMetadata()));
      case INSPECT -> report.addAllTraces(groups.inspect(step.getInspect()));
      case RESTART_METADATA -> groups.restartMetadata(step.getRestartMetadata());
      case RESTART -> groups.restart(stateWith(step.getRestart()), step.getRestart());
      case DISCARD -> groups.discard(step.getDiscard().getGroupsMap());
      case KIND_NOT_SET ->
          throw CapstanException.of(
              Failure.OPERATION_UNSUPPORTED, "the step is unknown to this release");
    }
    return report;
  }

  private void survey(List<String> probed, SurvivorReport.Builder report) throws IOException {
    List<Node> nodes =
        view.members().stream().filter(node -> probed.contains(node.getId())).toList();
    await(Hellos.of(peers, nodes)).values().stream()
        .map(HelloResponse::getNode)
        .filter(node -> view.get().isMember(ClusterState.peerId(node)))
        .forEach(node -> report.addResponding(node.getId()));
    groups.describe(report);
    report.setRebuilding(eventual.loss().isPresent());
    report.setPeerId(fence.peerId()).setFence(fence.promises()).setMetadata(view.get().metadata());
  }

  /**
   * Returns the state with the plan, without which this node could open a shard with its old
   * voters.
   */
  private ClusterState stateWith(ShardRecoveryPlan plan) {
    ClusterState state = view.get();
    if (!state.metadata().getRecoveryPlan().equals(plan)) {
      throw CapstanException.of(Failure.EPOCH_STALE, "its metadata does not have the plan");
    }
    return state;
  }

  /**
   * Waits for the running step, so that none changes the directory after the node has released it.
   */
  public synchronized void close() {
    closed = true;
  }
}
