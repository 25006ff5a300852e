package io.capstan.server.observability.metrics;

import io.capstan.error.Failure;
import io.capstan.v1.Operation.KindCase;
import io.capstan.v1.OperationHeader;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The counters of the outcomes that clients receive. Front ends record each request once; the
 * attempts and forwarded hops behind a request are not recorded. Thread-safe.
 */
public final class ClientMeters {
  private record Series(FrontEnd frontEnd, String keyspace, ClientOutcome outcome, String code) {}

  private final MeterRegistry registry;
  private final KeyspaceLabels labels;
  private final RequestMeters operations;
  private final Predicate<String> keyspaceExists;
  private final Counter memoryPauses;
  private final Map<Series, Counter> counters = new ConcurrentHashMap<>();
  // A shortcut by keyspace label for the most frequent series, which avoids allocating its key.
  private final Map<String, Counter> pipelineSuccesses = new ConcurrentHashMap<>();
  private final Set<FrameOutcomes> openFrames = ConcurrentHashMap.newKeySet();

  ClientMeters(
      MeterRegistry registry,
      KeyspaceLabels labels,
      RequestMeters operations,
      Counter memoryPauses,
      Predicate<String> keyspaceExists) {
    this.registry = registry;
    this.labels = labels;
    this.operations = operations;
    this.memoryPauses = memoryPauses;
    this.keyspaceExists = keyspaceExists;
  }

  /** Starts tracking a request that has its own call or HTTP exchange. */
  public ClientRequest begin(FrontEnd frontEnd, ClientRequest.Kind kind) {
    return new ClientRequest(this, frontEnd, kind);
  }

  void watchPausedForMemory() {
    memoryPauses.increment();
  }

  void opened(FrameOutcomes frame) {
    openFrames.add(frame);
  }

  void closed(FrameOutcomes frame) {
    openFrames.remove(frame);
  }

  /** Counts the pipelined operations that are unanswered after their deadlines. */
  void recordOverdue() {
    openFrames.forEach(FrameOutcomes::recordOverdue);
  }

  /** Counts requests with the same outcome. {@code failure} is null if they succeeded. */
  void record(
      FrontEnd frontEnd,
      KindCase operation,
      OperationHeader header,
      @Nullable Failure failure,
      int count) {
    // Unknown keyspace names would exhaust the labels.
    String keyspace = keyspaceExists.test(header.getKeyspace()) ? header.getKeyspace() : "";
    ClientOutcome outcome = ClientOutcome.of(frontEnd, header, failure);
    counter(frontEnd, labels.of(keyspace), outcome, failure).increment(count);
    if (failure != null && outcome != ClientOutcome.REDIRECTED) {
      operations.of(operation, header.getLevel(), keyspace).failed(failure, outcome, count);
    }
  }

  private Counter counter(
      FrontEnd frontEnd, String keyspace, ClientOutcome outcome, @Nullable Failure failure) {
    boolean hasShortcut = frontEnd == FrontEnd.PIPELINE && failure == null;
    Counter counter = hasShortcut ? pipelineSuccesses.get(keyspace) : null;
    if (counter == null) {
      String code = failure == null ? "OK" : failure.name();
      counter =
          counters.computeIfAbsent(new Series(frontEnd, keyspace, outcome, code), this::register);
      if (hasShortcut) {
        pipelineSuccesses.put(keyspace, counter);
      }
    }
    return counter;
  }

  private Counter register(Series series) {
    return Counter.builder(Metric.CLIENT_REQUESTS.fullName())
        .description(Metric.CLIENT_REQUESTS.doc())
        .tag("api", series.frontEnd().name().toLowerCase(Locale.ROOT))
        .tag("keyspace", series.keyspace())
        .tag("outcome", series.outcome().name().toLowerCase(Locale.ROOT))
        .tag("code", series.code())
        .register(registry);
  }
}
