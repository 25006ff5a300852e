package io.capstan.server.observability.metrics;

import io.capstan.server.docs.GeneratedPage;
import io.capstan.server.observability.metrics.Metric.Labels;
import java.util.Locale;
import org.junit.jupiter.api.Test;

class MetricsPageTest {
  private static final String INTRODUCTION =
      """
      # Metrics

      `GET /metrics` on the admin port returns the node's metrics in the Prometheus text format.
      Metric names have the form `capstan_<area>_<what>_<unit>`.

      Some metrics have labels:

      - `operation`: the kind of operation, such as `get` or `put`.
      - `level`: the consistency level of a read, such as `strong`; `none` for reads without one, and for writes.
      - `keyspace`: the name of the keyspace, for the first 64 keyspaces that a node serves. All
        others share the value `other`. Operations without a keyspace have the value `none`.
      - `shard`: the ID of a STRONG shard. A series ends when the node no longer has a replica of the shard.
      - `peer`: the ID of the other node, for anti-entropy metrics.
      - `method`, `code`: the method of the etcd API, such as `Range`, and the gRPC status code, such as `OK`.
      - `api`, `outcome`, `code`: the front end, the [outcome](../operations/monitoring.md#request-outcomes) of a client's
        request, and its [error code](errors.md) or `OK`.
      - `release`, `version`, `commit`: the build, as in `kv version --json`.

      A timer is a Prometheus histogram, with buckets, `_count` and `_sum`. A summary has `_count`
      and `_sum`. Both also have a gauge `…_max`, the largest value of the last few minutes.

      | metric | kind | labels | description |
      | --- | --- | --- | --- |
      """;

  @Test
  void thePageListsEveryMetric() {
    StringBuilder page = new StringBuilder(INTRODUCTION);
    for (Metric metric : Metric.values()) {
      page.append(line(metric));
    }
    GeneratedPage.check("metrics.md", page.toString(), MetricsPageTest.class);
  }

  private static String line(Metric metric) {
    return "| `%s` | %s | %s | %s |\n"
        .formatted(
            metric.fullName(),
            metric.kind().name().toLowerCase(Locale.ROOT),
            labels(metric.labels()),
            metric.doc());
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
