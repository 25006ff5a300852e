package io.capstan.server.observability.metrics;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.mapping;

import io.capstan.server.observability.metrics.Metric.Labels;
import io.capstan.testing.GeneratedPage;
import io.capstan.testing.Markdown;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag(GeneratedPage.TAG)
class MetricsPageTest {
  private static final String INTRODUCTION =
      """
      # Metrics

      Every node serves its own metrics in the Prometheus text format, on its admin port:

      ```sh
      curl http://127.0.0.1:7600/metrics
      ```

      This page lists them all, grouped by area: a name has the form `capstan_<area>_<what>_<unit>`. To learn which ones to watch,
      read [Monitoring](../operations/monitoring.md), which also has ready-made alerts. The [glossary](glossary.md) defines terms
      such as *shard*, *slice* and *hint*.

      ## Kinds of metric

      - A *counter* only increases, from 0 when the node starts.
      - A *gauge* is a current value. If its name ends in `_boolean`, the value is 0 or 1.
      - A *timer* is a Prometheus histogram of durations, with buckets, `_count` and `_sum`.
      - A *summary* has only `_count` and `_sum`.

      Timers and summaries also have a gauge with the suffix `_max`, which is the largest value of the last few minutes.

      ## Labels

      - `operation`: the kind of operation, such as `get` or `put`.
      - `level`: the consistency level of a read, such as `strong`. It is `none` for writes, and for reads without a level.
      - `keyspace`: the name of the keyspace, for the first 64 keyspaces that a node serves. All others share the value `other`.
        Operations without a keyspace have the value `none`.
      - `shard`: the ID of a STRONG shard. A series ends when the node no longer has a replica of the shard.
      - `peer`: the ID of the node with which this node compares its EVENTUAL rows.
      - `api`: the API through which a client's request arrived.
      - `outcome`: the [outcome](../operations/monitoring.md#request-outcomes) of a client's request.
      - `code`: the request's [error code](errors.md), or `OK`. In the metrics of the etcd API, it is the gRPC status code.
      - `method`: the method of the etcd API, such as `Range`.
      - `from`, `to`: the two regions that a measurement is between.
      - `release`, `version`, `commit`: the build, as in `kv version --json`.

      """;

  @Test
  void thePageListsEveryMetric() {
    Map<String, String> areas =
        Stream.of(Metric.values())
            .collect(
                groupingBy(
                    metric -> metric.fullName().split("_", -1)[1],
                    TreeMap::new,
                    mapping(MetricsPageTest::item, joining())));
    StringBuilder page = new StringBuilder(INTRODUCTION);
    areas.forEach((area, items) ->
        page.append(Markdown.heading(2, "capstan_" + area)).append(Markdown.paragraph(items)));
    GeneratedPage.check("metrics.md", page.toString());
  }

  private static String item(Metric metric) {
    String labels = labels(metric.labels()).replaceAll("\\w+", "`$0`");
    return Markdown.item(
        "`%s` (%s%s)"
            .formatted(
                metric.fullName(),
                metric.kind().name().toLowerCase(Locale.ROOT),
                labels.isEmpty() ? "" : " by " + labels),
        Markdown.sentence(metric.doc()));
  }

  private static String labels(Labels labels) {
    return switch (labels) {
      case NONE -> "";
      case REQUEST -> "operation, level, keyspace";
      case OUTCOME -> "api, keyspace, outcome, code";
      case KEYSPACE -> "keyspace";
      case SHARD -> "shard";
      case BUILD -> "release, version, commit";
      case REGIONS -> "from, to";
      case TRAFFIC -> "from, to, kind";
      case PEER -> "peer";
      case METHOD -> "method";
      case METHOD_AND_CODE -> "method, code";
    };
  }
}
