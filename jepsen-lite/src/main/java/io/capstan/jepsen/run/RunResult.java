package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.Verdict;
import io.capstan.jepsen.checker.run.ServiceStats;
import io.capstan.jepsen.history.Operation;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis.LinkTimes;
import io.capstan.jepsen.workload.Judgement;
import io.capstan.jepsen.workload.Lane;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * The result of a run, with all data that a report needs.
 *
 * @param verdict the safety verdict, which is the worst of all lanes
 * @param liveness whether the store stayed available
 * @param plan the plan of the run
 * @param version the human-readable version of Capstan, and of the store under test if known
 * @param begun the wall-clock start time
 * @param nodes the node ids, in order
 * @param injections the faults, in injection order
 * @param links the observations for each affected link
 * @param lanes the lane results, in plan order
 */
public record RunResult(
    Verdict verdict,
    LivenessResult liveness,
    Plan plan,
    String version,
    Instant begun,
    List<String> nodes,
    List<Injection> injections,
    List<LinkTimes> links,
    List<LaneResult> lanes) {
  public RunResult {
    nodes = List.copyOf(nodes);
    injections = List.copyOf(injections);
    links = List.copyOf(links);
    lanes = List.copyOf(lanes);
  }

  /** Returns true if the run is safe, and only stalls keep its liveness from being VALID. */
  public boolean deservesRerun() {
    return verdict.isValid() && liveness.finding().stalled();
  }

  /**
   * The result of one lane, which is one row of the report card.
   *
   * @param verdict the worst verdict among the lane's guarantees; UNKNOWN if there was too little
   *     activity
   * @param sufficiency whether there was enough activity for a verdict
   * @param operations all operations, in invocation order
   * @param service statistics by period and partition side: {@code healthy}, {@code minority},
   *     {@code majority}, or {@code fault} (a fault that does not split the cluster)
   */
  public record LaneResult(
      Lane lane,
      Verdict verdict,
      Verdict sufficiency,
      Judgement judgement,
      List<Operation> operations,
      Map<String, ServiceStats> service) {
    public LaneResult {
      operations = List.copyOf(operations);
      service = Map.copyOf(service);
    }
  }
}
