package io.capstan.sim;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.ReplicaAnswer;
import io.capstan.peer.v1.ReplicaRequest;
import io.capstan.server.transport.ReplicaPeers;
import io.capstan.sim.environment.Events;
import io.capstan.sim.environment.Network;
import io.capstan.sim.environment.SimulatedProcess;
import io.capstan.sim.environment.SimulatedProcess.Occasion;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** One process's simulated connections to the replicas on other nodes. */
final class SimulatedPeers implements ReplicaPeers {
  private static final long CALL_NANOS = Duration.ofSeconds(2).toNanos();

  private final String self;
  private final SimulatedProcess process;
  private final SimulatedCluster cluster;
  private final Map<String, Integer> writes;

  /** The pending requests in deadline order. */
  private final Queue<Unanswered> unanswered = new ArrayDeque<>();

  private boolean timeoutScheduled;

  private record Unanswered(
      long untilNanos, String nodeId, CompletableFuture<ReplicaAnswer> answer) {}

  SimulatedPeers(
      String self,
      SimulatedProcess process,
      SimulatedCluster cluster,
      Map<String, Integer> writes) {
    this.writes = writes;
    this.self = self;
    this.process = process;
    this.cluster = cluster;
  }

  @Override
  public boolean isReachable(String nodeId) {
    return cluster.node(nodeId).isUp() && cluster.network().seemsReachable(self, nodeId);
  }

  @Override
  public CompletionStage<ReplicaAnswer> replicate(String nodeId, ReplicaRequest.Builder request) {
    if (!isReachable(nodeId)) {
      return CompletableFuture.failedFuture(lost("no stream to the replicas of " + nodeId));
    }
    ReplicaRequest sent = request.build();
    recordMechanism(sent);
    if (sent.hasMutation() || sent.hasMutations()) {
      writes.merge(nodeId, 1, Integer::sum);
    }
    Occasion occasion = sent.hasRead() ? Occasion.READ : Occasion.WORK;
    CompletableFuture<ReplicaAnswer> answer = new CompletableFuture<>();
    Network network = cluster.network();
    network.send(
        self,
        nodeId,
        () ->
            cluster
                .node(nodeId)
                .answer(
                    sent,
                    done -> {
                      ConfirmationCheck.check(cluster, nodeId, sent, done);
                      network.send(
                          nodeId, self, () -> process.run(occasion, () -> complete(answer, done)));
                    }));
    unanswered.add(new Unanswered(cluster.events().nowNanos() + CALL_NANOS, nodeId, answer));
    scheduleTimeout();
    return answer;
  }

  /** Schedules a single timeout event for all pending requests, because most complete quickly. */
  private void scheduleTimeout() {
    Unanswered first = unanswered.peek();
    if (first != null && !timeoutScheduled) {
      timeoutScheduled = true;
      Events events = cluster.events();
      events.after(
          first.untilNanos() - events.nowNanos(), () -> process.run(this::expireUnanswered));
    }
  }

  private void expireUnanswered() {
    timeoutScheduled = false;
    List<Unanswered> over = new ArrayList<>();
    for (Unanswered first = unanswered.peek();
        first != null
            && (first.answer().isDone() || first.untilNanos() <= cluster.events().nowNanos());
        first = unanswered.peek()) {
      over.add(unanswered.remove());
    }
    scheduleTimeout();
    over.forEach(each -> expire(each.answer(), each.nodeId()));
  }

  /**
   * Records the mechanism that sent a request. Anti-entropy requests tree parts or pages only after
   * it has found differing digests.
   */
  private void recordMechanism(ReplicaRequest sent) {
    Coverage coverage = cluster.coverage();
    switch (sent.getKindCase()) {
      case TREE, PAGE -> {
        if (process.occasion() == Occasion.COMPARISON) {
          coverage.saw(Mechanism.COMPARISON);
        }
      }
      case REMOVABLE -> coverage.saw(Mechanism.PURGE_ROUND);
      case READ -> {
        if (process.occasion() == Occasion.TIMER) {
          coverage.saw(Mechanism.READ_HEDGED);
        }
      }
      case MUTATION -> {
        if (process.occasion() == Occasion.READ) {
          coverage.saw(Mechanism.READ_REPAIR);
        }
      }
      default -> {}
    }
  }

  private static void complete(CompletableFuture<ReplicaAnswer> answer, ReplicaAnswer done) {
    if (done.hasError()) {
      answer.completeExceptionally(CapstanException.from(done.getError()));
    } else {
      answer.complete(done);
    }
  }

  private static void expire(CompletableFuture<ReplicaAnswer> answer, String nodeId) {
    if (!answer.isDone()) {
      answer.completeExceptionally(lost(nodeId + " has stopped answering"));
    }
  }

  private static CapstanException lost(String why) {
    return CapstanException.of(Failure.UNAVAILABLE, why);
  }

  @Override
  public void close() {
    // There is nothing to close: the connections end with the process.
  }
}
