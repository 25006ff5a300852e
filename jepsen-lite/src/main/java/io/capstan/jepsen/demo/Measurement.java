package io.capstan.jepsen.demo;

import io.capstan.util.JsonWriter;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The latency and staleness of one kind of request while all regions are connected. Only a broken
 * guarantee is a contradiction; slow and failed requests are not.
 *
 * @param latencies the latency of each successful request
 * @param failed the number of requests that failed
 * @param staleness the staleness of each read that could be ordered; empty for puts
 * @param monotonic whether no read returned an older value than the read before it
 */
record Measurement(
    DemoRequest request,
    List<Duration> latencies,
    int failed,
    List<Duration> staleness,
    boolean monotonic)
    implements Observation {
  Measurement {
    latencies = latencies.stream().sorted().toList();
    staleness = List.copyOf(staleness);
  }

  /** Evaluates samples, given in the order sent, against the puts to the row that they read. */
  static Measurement of(DemoRequest request, List<Sample> samples, int failed, WriteHistory puts) {
    List<Sample> reads =
        request.isPut() ? List.of() : samples.stream().filter(puts::canOrder).toList();
    return new Measurement(
        request,
        samples.stream().map(Sample::latency).toList(),
        failed,
        reads.stream().map(puts::staleness).toList(),
        IntStream.range(1, reads.size())
            .allMatch(i -> reads.get(i - 1).sequence() <= reads.get(i).sequence()));
  }

  @Override
  public int act() {
    return Stage.TOGETHER.act();
  }

  /** Returns the median latency, or empty if no request succeeded. */
  Optional<Duration> median() {
    return latencies.stream().skip(latencies.size() / 2).findFirst();
  }

  long staleReads() {
    return staleness.stream().filter(age -> !age.isZero()).count();
  }

  Duration maxStaleness() {
    return staleness.stream().max(Comparator.naturalOrder()).orElse(Duration.ZERO);
  }

  @Override
  public String line() {
    return "%s  %3d served%s%s%s"
        .formatted(
            request.columns(),
            latencies.size(),
            failed == 0 ? "" : ", " + failed + " failed",
            median().map(median -> ", median " + Text.of(median)).orElse(""),
            request.isPut() ? "" : ", " + staleReads() + " stale");
  }

  @Override
  public Optional<String> contradiction() {
    if (request == DemoRequest.STRONG_GET_SESSION && !monotonic) {
      return Optional.of(request + " returned an older value than its session had read before");
    }
    return request
        .stalenessBound()
        .filter(bound -> maxStaleness().compareTo(bound) > 0)
        .map(bound ->
            "%s was %s stale, which breaks its guarantee: %s"
                .formatted(request, Text.of(maxStaleness()), request.guarantee()));
  }

  @Override
  public void writeTo(JsonWriter json) {
    json.field("saw", "measurement")
        .field("keyspace_mode", request.keyspace().modeName())
        .field("request", request.jsonName());
    writeFiguresTo(json);
  }

  void writeFiguresTo(JsonWriter json) {
    json.field("served", latencies.size()).field("failed", failed);
    if (median().isPresent()) {
      json.field("latency_median_micros", TimeUnit.MICROSECONDS.convert(median().get()));
    }
    if (!staleness.isEmpty()) {
      json.field("stale_reads", staleReads())
          .field("staleness_max_micros", TimeUnit.MICROSECONDS.convert(maxStaleness()));
    }
  }
}
