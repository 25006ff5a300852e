package io.capstan.server.frontend.console;

import io.capstan.server.frontend.console.NodeReports.From;
import io.capstan.util.JsonWriter;
import io.capstan.v1.HeldSnapshot;
import io.capstan.v1.HeldSnapshots;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The held snapshots, each assembled from the parts that the nodes keep, for administrators. */
record SnapshotsJson(NodeReports<HeldSnapshots> reports) implements JsonWriter.Fields {
  @Override
  public void writeTo(JsonWriter json) {
    Map<Long, List<From<HeldSnapshot>>> byId =
        reports.all(HeldSnapshots::getSnapshotsList).stream()
            .collect(Collectors.groupingBy(part -> part.item().getId()));
    json.include(reports::writeMissing)
        .objects("snapshots", List.copyOf(byId.values()), SnapshotsJson::snapshot);
  }

  private static void snapshot(JsonWriter json, List<From<HeldSnapshot>> found) {
    List<HeldSnapshot> parts = found.stream().map(From::item).toList();
    json.field("id", "%016x".formatted(parts.get(0).getId()))
        .array(
            "keyspaces",
            parts.stream().flatMap(part -> part.getKeyspacesList().stream()).distinct().toList())
        .field(
            "owner",
            parts.stream().map(HeldSnapshot::getOwner).max(Comparator.naturalOrder()).orElse(""))
        .field("age_millis", parts.stream().mapToLong(HeldSnapshot::getAgeMillis).max().orElse(0))
        .field("left_millis", parts.stream().mapToLong(HeldSnapshot::getLeftMillis).min().orElse(0))
        .array("nodes", found.stream().map(From::node).toList());
  }
}
