package io.capstan.server.cluster.recovery.online;

import static io.capstan.server.cluster.recovery.online.RecoveryEnvironment.await;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.peer.v1.RecoveryStep;
import io.capstan.peer.v1.SurvivorReport;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.MembershipView;
import io.capstan.server.strong.raft.transport.RaftPeerSpec;
import io.capstan.v1.Node;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** One run's calls to the members that are not lost. Every call blocks. Confined to one thread. */
final class Survivors {
  static final String ALL_REJOINED =
      "if all lost nodes have rejoined with empty disks, stop one of them and name only that one";

  private final RecoveryEnvironment environment;
  private final Set<String> lost;
  private long ballot;

  /** Treats the named nodes as lost, and those that were declared lost earlier. */
  Survivors(RecoveryEnvironment environment, List<String> named) {
    this.environment = environment;
    this.lost = new TreeSet<>(named);
    MembershipView view = environment.view();
    view.get().nodes().stream().map(Node::getId).filter(view::isFencedNode).forEach(lost::add);
  }

  Set<String> lost() {
    return lost;
  }

  /**
   * Surveys the survivors, and throws unless exactly the lost nodes are silent. Changes nothing.
   */
  Survey verify() {
    if (remaining(environment.view().get()).isEmpty()) {
      throw invalid("all members are named as lost");
    }
    Survey survey = survey(lost);
    ClusterState state = survey.newest();
    survey
        .reports()
        .forEach((node, report) -> {
          if (report.getRespondingCount() > 0) {
            String named = report.getResponding(0);
            boolean rejoined = state.node(named).filter(Node::getRejoined).isPresent();
            throw invalid(
                "node %s is not lost: it responds to %s%s"
                    .formatted(named, node, rejoined ? "; " + ALL_REJOINED : ""));
          }
          for (String disk : report.getFence().getLostDisksList()) {
            if (state.isMember(disk) && !lost.contains(RaftPeerSpec.nodeIdOf(disk))) {
              throw invalid(
                  "an earlier recovery has declared node %s lost; name it too"
                      .formatted(RaftPeerSpec.nodeIdOf(disk)));
            }
          }
        });
    return survey;
  }

  private static CapstanException invalid(String message) {
    return CapstanException.of(Failure.INVALID_ARGUMENT, message);
  }

  /** Makes all survivors reject the lost disks, and the steps of earlier runs. */
  void fence(Survey survey) {
    ballot =
        1
            + survey.reports().values().stream()
                .mapToLong(report -> report.getFence().getBallot())
                .max()
                .orElseThrow();
    var disks = RecoveryStep.Names.newBuilder();
    survey.newest().nodes().stream()
        .filter(node -> lost.contains(node.getId()))
        .map(ClusterState::peerId)
        .forEach(disks::addNames);
    // In order, so that one of two concurrent runs gets every grant.
    survey.nodes().forEach(node -> call(node, RecoveryStep.newBuilder().setFence(disks)));
  }

  Survey survey() {
    return survey(Set.of());
  }

  private Survey survey(Set<String> probed) {
    var survey =
        new Survey(
            callAll(node ->
                RecoveryStep.newBuilder()
                    .setSurvey(RecoveryStep.Names.newBuilder().addAllNames(probed))));
    if (!survey.nodes().containsAll(remaining(survey.newest()))) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not learned of the latest members yet");
    }
    return survey;
  }

  void seal(List<Long> lineages) {
    callAll(node ->
        RecoveryStep.newBuilder()
            .setSeal(RecoveryStep.Groups.newBuilder().addAllLineages(lineages)));
  }

  private List<String> remaining(ClusterState state) {
    return state.nodes().stream().map(Node::getId).filter(node -> !lost.contains(node)).toList();
  }

  /** Sends each survivor its step, in parallel. */
  SortedMap<String, SurvivorReport> callAll(Function<String, RecoveryStep.Builder> steps) {
    Map<String, CompletionStage<SurvivorReport>> calls = new TreeMap<>();
    remaining(environment.view().get())
        .forEach(node -> calls.put(node, send(node, steps.apply(node))));
    SortedMap<String, SurvivorReport> reports = new TreeMap<>();
    calls.forEach((node, call) -> reports.put(node, await(call)));
    return reports;
  }

  SurvivorReport call(String node, RecoveryStep.Builder step) {
    return await(send(node, step));
  }

  private CompletionStage<SurvivorReport> send(String node, RecoveryStep.Builder step) {
    String problem =
        step.hasSurvey()
            ? "does not report its replicas; start it, or name it as lost too"
            : "did not complete a step";
    return environment
        .survivors()
        .apply(
            node, step.setClusterId(environment.view().get().clusterId()).setBallot(ballot).build())
        .exceptionally(failure -> {
          throw CapstanException.of(
              Failure.UNAVAILABLE,
              "node %s %s (%s)"
                  .formatted(node, problem, CapstanException.from(failure).error().getMessage()));
        });
  }
}
