package io.capstan.client.shell.local;

import static java.util.stream.Collectors.joining;

import io.capstan.client.shell.output.Table;
import io.capstan.util.JsonWriter;
import java.io.PrintStream;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The simulated regions of a local cluster, with their distances and the ways to connect. */
record RegionTable(LocalCluster cluster, RegionLayout layout, boolean running, Set<String> cut) {
  static RegionTable of(LocalCluster cluster, RegionNetwork network) {
    return new RegionTable(
        cluster, cluster.regions().orElseThrow(), network.isRunning(), network.cut());
  }

  void print(PrintStream out) {
    var table = new Table("REGION", "STATE", "NODES", "ROUND TRIPS", "PROXY", "HTTP");
    for (String region : layout.regions()) {
      table.row(
          region,
          state(region),
          String.join(" ", layout.nodesIn(region)),
          roundTripMillis(region).entrySet().stream()
              .map(to -> to.getKey() + " " + to.getValue() + " ms")
              .collect(joining(", ")),
          cluster.proxy(region),
          cluster.nodesIn(region).get(0).adminAddress());
    }
    table.print(out);
  }

  /** Prints the ways to run a client in a region, with the last region as the example. */
  void printHints(PrintStream out) {
    String region = layout.regions().get(layout.regions().size() - 1);
    out.printf(
        "A client in %s has that region's delays and cuts if it connects like this:%n", region);
    out.printf("  kv      kv get greeting --region %s%n", region);
    out.printf(
        "  Java    java %s, with seeds(\"%s\").region(\"%s\")%n",
        cluster.proxyOption(region), seeds(region).get(0), region);
    out.printf("  others  only to the nodes in %s, which forward requests%n", region);
    out.printf("Cut it off with kv region cut %s, and reconnect it with kv region heal.%n", region);
  }

  void writeTo(JsonWriter json) {
    json.objects(
        "regions",
        layout.regions(),
        (item, region) ->
            item.field("region", region)
                .field("state", state(region))
                .array("nodes", layout.nodesIn(region))
                .array("seeds", seeds(region))
                .array(
                    "http", cluster.nodesIn(region).stream().map(LocalNode::adminAddress).toList())
                .field("proxy", cluster.proxy(region))
                .map("round_trip_millis", roundTripMillis(region)));
  }

  private String state(String region) {
    if (!running) {
      return "down";
    }
    return cut.contains(region) ? "cut" : "connected";
  }

  private List<String> seeds(String region) {
    return cluster.nodesIn(region).stream().map(LocalNode::address).toList();
  }

  private Map<String, Long> roundTripMillis(String from) {
    Map<String, Long> millis = new LinkedHashMap<>();
    layout.regions().forEach(to -> millis.put(to, layout.roundTrip(from, to).toMillis()));
    millis.remove(from);
    return millis;
  }
}
