package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.workload.Lane;
import java.time.Instant;
import java.util.List;

/**
 * The data needed to check a run, in addition to its plan and history.
 *
 * @param version the Capstan version, for the report
 * @param begun the wall-clock start time
 * @param enough the minimum activity required on each lane
 * @param lanes the lanes, with the guarantees to check
 * @param nodes the node ids, in order
 * @param outcomes the fault outcomes, in order
 * @param quietNanos the time after which no writes were sent
 * @param settled whether the replicas converged in time
 */
public record Facts(
    String version,
    Instant begun,
    Sufficiency enough,
    List<Lane> lanes,
    List<String> nodes,
    List<Nemesis.Outcome> outcomes,
    long quietNanos,
    boolean settled) {
  public Facts {
    lanes = List.copyOf(lanes);
    nodes = List.copyOf(nodes);
    outcomes = List.copyOf(outcomes);
  }

  public static Facts of(
      String version, Instant begun, Sufficiency enough, List<Lane> lanes, Run.Recorded recorded) {
    return new Facts(
        version,
        begun,
        enough,
        lanes,
        recorded.nodes(),
        recorded.outcomes(),
        recorded.quietNanos(),
        recorded.settled());
  }

  public Run.Recorded recorded(List<Event> events) {
    return new Run.Recorded(events, outcomes, quietNanos, settled, nodes);
  }
}
