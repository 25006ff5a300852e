package io.capstan.client.shell.local;

import io.capstan.client.shell.admin.ClusterSurvey;
import io.capstan.client.shell.admin.index.IndexText;
import io.capstan.client.shell.local.Finding.Grade;
import io.capstan.diagnosis.Diagnosis;
import io.capstan.diagnosis.Observations;
import io.capstan.diagnosis.Problem;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.IndexStatus;
import io.capstan.v1.Node;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The findings of {@code kv doctor} about a running cluster. */
final class ClusterFindings {
  private ClusterFindings() {}

  /**
   * Returns the problems, the checks that were not possible, and a summary.
   *
   * @param processes what is wrong with local processes, by node id. It explains why a member does
   *     not respond, and so replaces that problem
   */
  static List<Finding> of(ClusterSurvey.Result survey, Map<String, Finding> processes) {
    Diagnosis diagnosis = Diagnosis.of(survey.observations());
    List<Finding> findings = new ArrayList<>();
    for (Problem problem : diagnosis.problems()) {
      boolean isSilent =
          survey.observations().statuses().stream()
              .noneMatch(status -> status.getNodeId().equals(problem.check()));
      Finding found =
          new Finding(problem.check(), grade(problem), problem.text(), problem.remedy());
      Finding process = isSilent ? processes.get(problem.check()) : null;
      findings.add(process == null ? found : withSilence(process, survey.observations()));
    }
    survey.indexes().forEach(index -> addIndex(findings, index));
    Stream.concat(diagnosis.notChecked().stream(), survey.notChecked().stream())
        .forEach(text -> findings.add(new Finding("not checked", Grade.SKIPPED, text, "")));
    findings.add(summary(survey.observations()));
    return findings;
  }

  /** Adds an unfinished build, or omitted rows. Other checks explain a shard without a leader. */
  private static void addIndex(List<Finding> findings, IndexStatus index) {
    String check = "indexes";
    if (index.getReadyShards() + index.getSilentShardsCount() < index.getShards()) {
      findings.add(
          new Finding(
              check,
              Grade.NOTE,
              "index %s of %s refuses queries: %s"
                  .formatted(
                      index.getDefinition().getName(), index.getKeyspace(), IndexText.state(index)),
              "its rows should grow in kv index list; if they do not, see the logs of the shards' leaders"));
    }
    IndexText.warnings(index).forEach(text -> findings.add(Finding.warn(check, text, "")));
  }

  private static Finding withSilence(Finding process, Observations observed) {
    String silence = observed.silenceOf(process.check()).map(text -> ". " + text).orElse("");
    return new Finding(
        process.check(), process.grade(), process.found() + silence, process.advice());
  }

  static boolean isMember(ClusterSurvey.Result survey, String node) {
    return survey.observations().cluster().getNodesList().stream()
        .map(Node::getId)
        .anyMatch(node::equals);
  }

  private static Grade grade(Problem problem) {
    return switch (problem.severity()) {
      case CRITICAL -> Grade.FAIL;
      case WARNING -> Grade.WARN;
      case NOTICE -> Grade.NOTE;
    };
  }

  private static Finding summary(Observations observed) {
    int members = observed.cluster().getNodesCount();
    long ready = observed.statuses().stream().filter(GetNodeStatusResponse::getReady).count();
    if (ready < members) {
      return Finding.fail("cluster", "%d of %d nodes are ready".formatted(ready, members), "");
    }
    return Finding.ok(
        "cluster", members == 1 ? "the only node is ready" : "all " + members + " nodes are ready");
  }
}
