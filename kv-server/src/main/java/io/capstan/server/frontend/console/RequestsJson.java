package io.capstan.server.frontend.console;

import io.capstan.server.observability.metrics.FinerBuckets;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.RequestTotals;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The JSON writer for each node's request counts, by keyspace and latency. */
final class RequestsJson {
  private RequestsJson() {}

  static void write(JsonWriter json, ClusterAnswers answers) {
    var responding =
        answers.members().stream().filter(member -> member.status().isPresent()).toList();
    json.objects(
        "nodes",
        responding,
        (item, member) -> samples(item.field("id", member.id()), member.status().orElseThrow()));
  }

  /** Writes a node's samples, oldest first, as the {@code requests} field of the current object. */
  static void samples(JsonWriter json, GetNodeStatusResponse status) {
    json.objects(
        "requests",
        status.getRequestsList(),
        (item, sample) ->
            item.field("uptime_millis", sample.getUptimeMillis())
                .objects("keyspaces", sample.getTotalsList(), RequestsJson::totals));
  }

  private static void totals(JsonWriter json, RequestTotals totals) {
    json.field("keyspace", totals.getKeyspace())
        .field("requests", totals.getRequests())
        .array(
            "within_micros",
            histogram(totals).entrySet().stream()
                .map(within -> List.of(within.getKey(), within.getValue()))
                .toList())
        .fieldIf(totals.hasErrors(), "errors", totals.getErrors());
  }

  /**
   * Returns the cumulative counts by bound. The page adds the nodes' histograms by position, so the
   * bounds that an earlier release lacks are interpolated, up to its last one.
   */
  private static SortedMap<Long, Long> histogram(RequestTotals totals) {
    TreeMap<Long, Long> reported = new TreeMap<>();
    Stream.concat(totals.getWithinList().stream(), totals.getFinerList().stream())
        .forEach(within -> reported.put(within.getMicros(), within.getRequests()));
    TreeMap<Long, Long> all = new TreeMap<>(reported);
    for (long bound : FinerBuckets.BOUNDS_MICROS) {
      var lower = reported.lowerEntry(bound);
      var upper = reported.higherEntry(bound);
      if (lower != null && upper != null) {
        double part = (double) (bound - lower.getKey()) / (upper.getKey() - lower.getKey());
        all.putIfAbsent(
            bound, lower.getValue() + (long) (part * (upper.getValue() - lower.getValue())));
      }
    }
    return all;
  }
}
