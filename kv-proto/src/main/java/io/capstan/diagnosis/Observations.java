package io.capstan.diagnosis;

import io.capstan.v1.GetClusterResponse;
import io.capstan.v1.GetNodeStatusRequest;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HeldSnapshot;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * The input of a {@link Diagnosis}.
 *
 * @param statuses the responses of the members. A member without one counts as not responding
 * @param nowMillis the observer's wall clock
 * @param snapshots the nodes' parts of the held snapshots
 */
public record Observations(
    GetClusterResponse cluster,
    Collection<GetNodeStatusResponse> statuses,
    long nowMillis,
    List<HeldSnapshot> snapshots,
    List<Consumer> consumers) {
  /**
   * The request for the statuses, which every user may send. Checks whose data was not requested
   * find nothing. A diagnosis also uses {@code probe}, {@code hot_keys} and {@code settings}.
   */
  public static final GetNodeStatusRequest REQUEST =
      GetNodeStatusRequest.newBuilder()
          .setResources(true)
          .setEvents(true)
          .setSlowRequests(true)
          .setSpace(true)
          .setLimitedOnly(true)
          .setConversionsOf("")
          .build();

  /**
   * A named consumer of a change feed.
   *
   * @param state as in {@code kv consumer list}
   * @param lagMillis the age of the oldest unhandled change, or 0 if it is unknown
   */
  public record Consumer(String keyspace, String name, String state, long lagMillis) {}

  public Observations(
      GetClusterResponse cluster, Collection<GetNodeStatusResponse> statuses, long nowMillis) {
    this(cluster, statuses, nowMillis, List.of(), List.of());
  }

  /** Returns a sentence that says for how long no node has heard from a node, if that is known. */
  public Optional<String> silenceOf(String node) {
    return statuses.stream()
        .filter(Examination::hasDiagnostics)
        .map(status -> status.getSilentMillisOrDefault(node, 0))
        .min(Long::compare)
        .filter(least -> least > 0)
        .map(least ->
            "The nodes that respond have not heard from it for %s.".formatted(Words.millis(least)));
  }
}
