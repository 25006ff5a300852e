package io.capstan.server.frontend.console;

import com.google.protobuf.ByteString;
import io.capstan.server.frontend.console.NodeReports.From;
import io.capstan.util.JsonWriter;
import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.HotKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The most requested keys with their rates on each node. A key is shown only to its readers. */
record HotKeysJson(NodeReports<GetNodeStatusResponse> reports, Viewer viewer)
    implements JsonWriter.Fields {
  private record Key(String keyspace, ByteString key) {}

  @Override
  public void writeTo(JsonWriter json) {
    Map<Key, Map<String, Long>> rates = new LinkedHashMap<>();
    for (From<HotKey> hot : reports.all(GetNodeStatusResponse::getHotKeysList)) {
      rates
          .computeIfAbsent(
              new Key(hot.item().getKeyspace(), hot.item().getKey()), key -> new TreeMap<>())
          .put(hot.node(), hot.item().getRequestsPerSecond());
    }
    json.include(reports::writeMissing)
        .objects(
            "keys",
            List.copyOf(rates.entrySet()),
            (item, each) -> key(item, each.getKey(), each.getValue()));
  }

  private void key(JsonWriter json, Key key, Map<String, Long> rates) {
    json.field("keyspace", key.keyspace()).map("requests_per_second", rates);
    viewer.writeKey(json, key.keyspace(), key.key());
  }
}
