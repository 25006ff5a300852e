package io.capstan.server.frontend.console;

import io.capstan.server.frontend.console.NodeReports.From;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.Level;
import io.capstan.v1.SlowRequest;
import io.capstan.v1.StageTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The latest slow requests of all nodes, newest first, as a viewer may see them. */
record SlowJson(NodeReports<GetNodeStatusResponse> reports, Viewer viewer, long nowMillis)
    implements JsonWriter.Fields {
  private static final int REQUESTS_MAX = 1_000;

  @Override
  public void writeTo(JsonWriter json) {
    Map<String, Long> thresholds = new TreeMap<>();
    reports.byNode().forEach((node, status) -> thresholds.put(node, status.getSlowRequestMicros()));
    List<From<SlowRequest>> newest =
        reports.all(status -> viewer.visible(status.getSlowRequestsList())).stream()
            .sorted(Comparator.comparingLong(each -> -each.item().getTimeMillis()))
            .limit(REQUESTS_MAX)
            .toList();
    json.include(reports::writeMissing)
        .field("now_millis", nowMillis)
        .map("threshold_micros", thresholds)
        .objects("requests", newest, (item, each) -> request(item, each.node(), each.item()));
  }

  private static void request(JsonWriter json, String node, SlowRequest request) {
    json.field("node", node)
        .field("time_millis", request.getTimeMillis())
        .field("operation", request.getOperation())
        .array("keyspaces", request.getKeyspacesList())
        .fieldIf(
            request.getLevel() != Level.LEVEL_UNSPECIFIED, "level", Json.word(request.getLevel()))
        .field("user", request.getUser())
        .field("rows", request.getRows())
        .field("bytes", request.getBytes())
        .field("micros", request.getMicros())
        .field("error", request.getError())
        .objects("stages", request.getStagesList(), SlowJson::stage);
    if (request.hasKey()) {
      json.base64("key_base64", request.getKey().toByteArray());
    }
  }

  private static void stage(JsonWriter json, StageTime stage) {
    json.field("stage", Json.word(stage.getStage()))
        .field("micros", stage.getMicros())
        .field("waited_for", stage.getWaitedFor());
  }
}
