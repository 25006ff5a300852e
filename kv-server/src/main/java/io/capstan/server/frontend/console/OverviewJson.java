package io.capstan.server.frontend.console;

import io.capstan.diagnosis.Diagnosis;
import io.capstan.diagnosis.Timeline;
import io.capstan.util.JsonWriter;
import io.capstan.v1.ResourceSample;
import java.util.Locale;
import java.util.TreeMap;

/** The JSON writer for the cluster's problems, its timeline, and each node's use of its machine. */
final class OverviewJson {
  private OverviewJson() {}

  static void write(JsonWriter json, ClusterAnswers answers) {
    Diagnosis diagnosis = answers.diagnosis();
    json.objects(
            "problems",
            diagnosis.problems(),
            (item, problem) ->
                item.field("severity", problem.severity().name().toLowerCase(Locale.ROOT))
                    .field("text", problem.text())
                    .field("remedy", problem.remedy()))
        .array("not_checked", diagnosis.notChecked())
        .objects(
            "events",
            Timeline.of(answers.statuses()),
            (item, event) ->
                item.field("id", event.getId())
                    .field("time_millis", event.getTimeMillis())
                    .field("kind", event.getKind())
                    .field("text", event.getText()))
        .objects(
            "nodes",
            answers.statuses(),
            (item, status) ->
                item.field("id", status.getNodeId())
                    .objects("samples", status.getResourcesList(), OverviewJson::sample));
  }

  /** Omits the values that are unknown. */
  static void sample(JsonWriter json, ResourceSample sample) {
    json.field("uptime_millis", sample.getUptimeMillis())
        .fieldIf(sample.hasProcessCpu(), "process_cpu", sample.getProcessCpu())
        .fieldIf(sample.hasMachineCpu(), "machine_cpu", sample.getMachineCpu())
        .field("heap_bytes", sample.getHeapBytes())
        .field("heap_max_bytes", sample.getHeapMaxBytes())
        .fieldIf(sample.getHeapLiveBytes() > 0, "heap_live_bytes", sample.getHeapLiveBytes())
        .fieldIf(sample.getResidentBytes() > 0, "resident_bytes", sample.getResidentBytes())
        .fieldIf(sample.hasSyncMicros(), "sync_micros", sample.getSyncMicros())
        .fieldIf(
            sample.hasEventualSyncMicros(), "eventual_sync_micros", sample.getEventualSyncMicros())
        .map("round_trip_micros", new TreeMap<>(sample.getRoundTripMicrosMap()));
  }
}
