package io.capstan.server.frontend.console;

import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.RequestTotals;
import java.util.List;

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
            totals.getWithinList().stream()
                .map(within -> List.of(within.getMicros(), within.getRequests()))
                .toList())
        .fieldIf(totals.hasErrors(), "errors", totals.getErrors());
  }
}
