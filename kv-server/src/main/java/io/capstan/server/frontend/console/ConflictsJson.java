package io.capstan.server.frontend.console;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.console.NodeReports.From;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.util.JsonWriter;
import io.capstan.v1.Conflict;
import io.capstan.v1.ConflictingWrite;
import io.capstan.v1.ListConflictsRequest;
import io.capstan.v1.ListConflictsResponse;
import io.capstan.version.Stamp;
import io.capstan.version.Version;
import java.util.Map;
import java.util.TreeMap;

/** The first lost writes of a keyspace in key order, merged from the nodes' conflict journals. */
record ConflictsJson(NodeReports<ListConflictsResponse> reports) implements JsonWriter.Fields {
  private static final int CONFLICTS_MAX = 100;
  private static final int VALUE_BYTES_MAX = 200;

  static ListConflictsRequest request(String keyspace) {
    return ListConflictsRequest.newBuilder()
        .setKeyspace(keyspace)
        .setLimit(CONFLICTS_MAX)
        .setValueBytesMax(VALUE_BYTES_MAX)
        .build();
  }

  @Override
  public void writeTo(JsonWriter json) {
    Map<ByteString, Conflict> merged =
        new TreeMap<>(ByteString.unsignedLexicographicalComparator());
    for (From<Conflict> each : reports.all(ListConflictsResponse::getConflictsList)) {
      merged.merge(each.item().getPosition(), each.item(), ConflictsJson::withNewerRow);
    }
    boolean more =
        merged.size() > CONFLICTS_MAX
            || reports.byNode().values().stream().anyMatch(page -> !page.getNext().isEmpty());
    json.include(reports::writeMissing)
        .field("more", more)
        .objects(
            "conflicts",
            merged.values().stream().limit(CONFLICTS_MAX).toList(),
            ConflictsJson::conflict);
  }

  private static Conflict withNewerRow(Conflict one, Conflict other) {
    if (!one.hasPresent() || !other.hasPresent()) {
      return one.hasPresent() ? one : other;
    }
    return stamp(one.getPresent()).compareTo(stamp(other.getPresent())) >= 0 ? one : other;
  }

  private static void conflict(JsonWriter json, Conflict conflict) {
    json.base64("key_base64", conflict.getKey().toByteArray())
        .object("lost", item -> write(item, conflict.getLost()));
    if (conflict.hasPresent()) {
      json.object("present", item -> write(item, conflict.getPresent()));
    }
  }

  private static void write(JsonWriter json, ConflictingWrite write) {
    Json.version(json, write.getVersion());
    json.field("time_millis", stamp(write).time().millis())
        .field("deleted", write.getDeleted())
        .field("value_bytes", write.getValueBytes())
        .base64("value_base64", write.getValue().toByteArray());
  }

  private static Stamp stamp(ConflictingWrite write) {
    return (Stamp) Version.parse(write.getVersion().toByteArray());
  }
}
