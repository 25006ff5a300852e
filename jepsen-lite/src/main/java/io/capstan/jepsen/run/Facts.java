package io.capstan.jepsen.run;

import io.capstan.jepsen.checker.run.Sufficiency;
import io.capstan.jepsen.history.Event;
import io.capstan.jepsen.nemesis.Injection;
import io.capstan.jepsen.nemesis.Nemesis;
import io.capstan.jepsen.workload.Lane;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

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
 * @param liveness empty for a run of release 3 or earlier
 */
public record Facts(
    String version,
    Instant begun,
    Sufficiency enough,
    List<Lane> lanes,
    List<String> nodes,
    List<Nemesis.Outcome> outcomes,
    long quietNanos,
    boolean settled,
    Optional<LivenessFacts> liveness) {
  public Facts {
    lanes = List.copyOf(lanes);
    nodes = List.copyOf(nodes);
    outcomes = List.copyOf(outcomes);
  }

  public static Facts of(
      String version,
      Instant begun,
      Sufficiency enough,
      List<Lane> lanes,
      Run.Recorded recorded,
      LivenessFacts liveness) {
    return new Facts(
        version,
        begun,
        enough,
        lanes,
        recorded.nodes(),
        recorded.outcomes(),
        recorded.quietNanos(),
        recorded.settled(),
        Optional.of(liveness));
  }

  public Run.Recorded recorded(List<Event> events) {
    return new Run.Recorded(events, outcomes, quietNanos, settled, nodes);
  }

  List<Injection> injections() {
    return outcomes.stream().map(Nemesis.Outcome::injection).toList();
  }
}
