package bench.report;

import bench.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The machine-readable report: one JSON object per summary, then one per comparison. */
final class JsonReport {
  private JsonReport() {}

  static List<String> of(List<Summary> summaries) {
    return Stream.concat(
            summaries.stream().map(JsonReport::summary),
            Comparison.among(summaries).stream().map(JsonReport::comparison))
        .toList();
  }

  private static String summary(Summary summary) {
    Map<String, Object> fields = identify("summary", summary);
    fields.put("runs", summary.samples().size());
    if (summary.benchmarkCase().hasThroughput()) {
      addOperations(fields, summary);
    }
    summary.overall("removed_s").ifPresent(rate -> fields.put("removed_s", rate));
    for (Cost cost : Cost.values()) {
      summary.cost(cost).ifPresent(spread -> addSpread(fields, cost.field(), spread));
    }
    fields.put("errors", summary.total("errors"));
    fields.put("misses", summary.total("misses"));
    return Json.write(fields);
  }

  private static void addOperations(Map<String, Object> fields, Summary summary) {
    addSpread(fields, "ops_s", summary.throughput());
    for (String field : List.of("p50_us", "p99_us")) {
      summary.median(field).ifPresent(micros -> fields.put(field, micros));
    }
    for (String field : List.of("server_cpu", "client_cpu")) {
      summary.microsPerOperation(field).ifPresent(micros -> fields.put(field + "_us_op", micros));
    }
  }

  private static void addSpread(Map<String, Object> fields, String name, Spread spread) {
    fields.put(name, spread.median());
    fields.put(name + "_min", spread.min());
    fields.put(name + "_max", spread.max());
  }

  private static String comparison(Comparison comparison) {
    Map<String, Object> fields = identify("ratio", comparison.subject());
    Sample.Series reference = comparison.reference().series();
    fields.put("reference", comparison.isOfCommits() ? reference.build() : reference.label());
    comparison.ratio().ifPresent(ratio -> fields.put("ratio", ratio));
    comparison.ratiosByRound().ifPresent(ratios -> fields.put("ratio_min", ratios.min()));
    comparison.ratiosByRound().ifPresent(ratios -> fields.put("ratio_max", ratios.max()));
    comparison.pairedRatio().ifPresent(ratio -> addSpread(fields, "paired_ratio", ratio));
    comparison.serverCpuRatio().ifPresent(ratio -> fields.put("server_cpu_ratio", ratio));
    for (Cost cost : Cost.values()) {
      comparison.costRatio(cost).ifPresent(ratio -> fields.put(cost.field() + "_ratio", ratio));
    }
    return Json.write(fields);
  }

  private static Map<String, Object> identify(String type, Summary summary) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put("type", type);
    fields.put("label", summary.series().label());
    if (!summary.series().side().isEmpty()) {
      fields.put("side", summary.series().side());
      fields.put("build", summary.series().build());
    }
    fields.put("mix", summary.benchmarkCase().mix());
    if (!summary.benchmarkCase().hasThroughput()) {
      return fields;
    }
    fields.put("c", summary.benchmarkCase().inFlight());
    fields.put("value", summary.benchmarkCase().valueBytes());
    fields.put("dist", summary.benchmarkCase().distribution());
    if (summary.benchmarkCase().sustained()) {
      fields.put("sustained", true);
    }
    if (summary.benchmarkCase().rate() > 0) {
      fields.put("rate", summary.benchmarkCase().rate());
    }
    if (summary.benchmarkCase().p99LimitMillis() > 0) {
      fields.put("p99_limit_ms", summary.benchmarkCase().p99LimitMillis());
    }
    return fields;
  }
}
