package io.capstan.server.cluster.recovery.online;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.MetadataCommand;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Futures;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.RecoveryTransition;
import io.capstan.v1.RecoverShardsRequest;
import io.capstan.v1.RecoveryReport;
import io.capstan.v1.RemoveNodeRequest;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** The handler of operators' requests for a recovery, which it runs one at a time. Thread-safe. */
public final class RecoveryRequests {
  private final RecoveryEnvironment environment;
  private final BoundedJobs runs;
  private final AtomicBoolean removing = new AtomicBoolean();

  /** Creates the handler, which blocks the single {@code thread} during a recovery. */
  public RecoveryRequests(RecoveryEnvironment environment, Executor thread) {
    this.environment = environment;
    this.runs = new BoundedJobs(thread);
  }

  /** Runs or previews a recovery. It fails with OUTCOME_UNKNOWN if it may have changed anything. */
  public CompletionStage<RecoveryReport> recover(RecoverShardsRequest request) {
    check(request);
    return runs.submit(() -> {
      var run = new RecoveryRun(environment, request.getLostList());
      return request.getPlanOnly() ? run.preview() : complete(run);
    });
  }

  private void check(RecoverShardsRequest request) {
    ClusterState state = environment.view().get();
    if (!state.formed()) {
      throw CapstanException.of(Failure.UNAVAILABLE, "this node has no cluster yet");
    }
    state.require(Feature.SHARD_RECOVERY);
    if (request.getLostCount() == 0) {
      throw CapstanException.of(
          Failure.INVALID_ARGUMENT, "name the lost nodes; " + Survivors.ALL_REJOINED);
    }
    for (String node : request.getLostList()) {
      if (state.node(node).isEmpty() && !environment.view().isFencedNode(node)) {
        throw CapstanException.of(
            Failure.INVALID_ARGUMENT, ClusterState.unknownNode(node, state.nodes()));
      }
    }
  }

  private static RecoveryReport complete(RecoveryRun run) {
    try {
      return run.run();
    } catch (CapstanException e) {
      throw CapstanException.of(
          Failure.OUTCOME_UNKNOWN,
          "the recovery is incomplete, so run it again: " + e.error().getMessage());
    }
  }

  /** Removes a lost member whose replicas have been replaced. Called periodically; never blocks. */
  public void removeLostMembers() {
    ClusterState state = environment.view().get();
    if (RecoveryTransition.isUnfinished(state.metadata())) {
      return;
    }
    for (String node : state.lostMembers()) {
      if (!state.holdsAnything(node) && removing.compareAndSet(false, true)) {
        var remove =
            MetadataCommand.newBuilder().setRemoveNode(RemoveNodeRequest.newBuilder().setId(node));
        Futures.onCompletion(
            environment.metadata().proposeHere(remove.build()),
            (done, failure) -> removing.set(false));
      }
    }
  }
}
