package io.capstan.diagnosis;

import io.capstan.v1.GetNodeStatusResponse;
import io.capstan.v1.OperationLatency;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The latency of one kind of request in the whole cluster, over about the last minute. Percentiles
 * are the upper bounds of histogram buckets, and so up to 25% too high.
 *
 * @param level as in {@link OperationLatency}
 */
public record LatencyRow(
    String keyspace,
    String operation,
    String level,
    long requests,
    double perSecond,
    long meanMicros,
    long p50Micros,
    long p99Micros) {
  private record Kind(String keyspace, String operation, String level) {}

  private static final Comparator<Kind> ORDER =
      Comparator.comparing(Kind::keyspace)
          .thenComparing(Kind::operation)
          .thenComparing(Kind::level);

  /** Combines the nodes' reports, and sorts the rows by keyspace, operation and level. */
  public static List<LatencyRow> of(Collection<GetNodeStatusResponse> statuses) {
    Map<Kind, Sum> sums = new TreeMap<>(ORDER);
    for (GetNodeStatusResponse status : statuses) {
      for (OperationLatency each : status.getLatencies().getOperationsList()) {
        var kind = new Kind(each.getKeyspace(), each.getOperation(), each.getLevel());
        sums.computeIfAbsent(kind, unused -> new Sum())
            .add(each, status.getLatencies().getWindowMillis());
      }
    }
    return sums.entrySet().stream()
        .filter(each -> each.getValue().requests > 0)
        .map(each -> each.getValue().row(each.getKey()))
        .toList();
  }

  private static final class Sum {
    private final TreeMap<Long, Long> histogram = new TreeMap<>();
    private long requests;
    private long micros;
    private double perSecond;

    void add(OperationLatency latency, long windowMillis) {
      long count = latency.getRequestsMap().values().stream().mapToLong(Long::longValue).sum();
      latency
          .getRequestsMap()
          .forEach((bound, within) -> histogram.merge(bound, within, Long::sum));
      requests += count;
      micros += latency.getTotalMicros();
      perSecond += count * 1e3 / Math.max(1, windowMillis);
    }

    LatencyRow row(Kind kind) {
      return new LatencyRow(
          kind.keyspace(),
          kind.operation(),
          kind.level(),
          requests,
          perSecond,
          micros / requests,
          percentile(50),
          percentile(99));
    }

    private long percentile(int percent) {
      long seen = 0;
      for (Map.Entry<Long, Long> bucket : histogram.entrySet()) {
        seen += bucket.getValue();
        if (100 * seen >= percent * requests) {
          return bucket.getKey();
        }
      }
      return histogram.lastKey();
    }
  }
}
