package io.capstan.sim;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.sim.environment.ClockSpan;
import io.capstan.sim.environment.Network;
import io.capstan.sim.environment.SimulatedClock;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One client request. After a timeout or a retryable failure it is retried on another node, until
 * its deadline passes. Every attempt sends an identical request.
 */
final class SimulatedCall {
  private static final long LIMIT_NANOS = Duration.ofSeconds(2).toNanos();

  /** The node's deadline, shorter than the attempt timeout so that the node has time to respond. */
  private static final long DEADLINE_NANOS = Duration.ofMillis(400).toNanos();

  private static final long ATTEMPT_NANOS = Duration.ofMillis(500).toNanos();

  /** The time for which other nodes are preferred after a node has timed out. */
  private static final long AVOIDED_NANOS = Duration.ofSeconds(4).toNanos();

  /** The maximum backoff after the first attempt. It grows linearly with each attempt. */
  private static final int PAUSE_NANOS = 50_000_000;

  private static final int PAUSES_MAX = 10;

  private final String client;
  private final Map<String, Long> avoided;
  private final SimulatedCluster cluster;
  private final RandomGenerator random;
  private final OperationHeader header;
  private final Operation operation;
  private final End end;
  private final Runnable onClockSkew;
  private final List<String> nodes;
  private final long endNanos;
  private int attempts;
  private int awaitedAttempt; // the attempt whose response is awaited, or 0 if none
  private boolean mayHaveHappened;

  /** A node's response, and the range of the node's clock during the attempt. */
  record Answer(OperationResponse response, ClockSpan clock) {}

  interface End {
    /**
     * Called when the request completes.
     *
     * @param answer the response, or null if the request failed
     * @param mayHaveHappened whether the request may have taken effect despite failing
     */
    void with(@Nullable Answer answer, boolean mayHaveHappened);
  }

  /**
   * Creates a request without sending it.
   *
   * @param avoided the nodes that this client tries last, each with the time until which that
   *     applies
   * @param holders the key's replicas according to this client
   */
  SimulatedCall(
      String client,
      Map<String, Long> avoided,
      SimulatedCluster cluster,
      RandomGenerator random,
      List<String> holders,
      OperationHeader header,
      Operation operation,
      Runnable onClockSkew,
      End end) {
    this.onClockSkew = onClockSkew;
    this.client = client;
    this.avoided = avoided;
    this.cluster = cluster;
    this.random = random;
    this.header = header;
    this.operation = operation;
    this.end = end;
    this.endNanos = cluster.events().nowNanos() + LIMIT_NANOS;
    this.nodes = new ArrayList<>(holders);
    for (int i = nodes.size() - 1; i > 0; i--) {
      nodes.set(i, nodes.set(random.nextInt(i + 1), nodes.get(i)));
    }
    long now = cluster.events().nowNanos();
    // Some requests reach a coordinator in another region, as retries do.
    if (!header.getRegion().isEmpty() && random.nextInt(8) > 0) {
      nodes.sort(Comparator.comparingLong(node -> Regions.delayNanos(client, node)));
    }
    nodes.sort(Comparator.comparing(node -> avoided.getOrDefault(node, 0L) > now));
  }

  void attempt() {
    long now = cluster.events().nowNanos();
    if (now >= endNanos) {
      awaitedAttempt = 0;
      end.with(null, mayHaveHappened);
      return;
    }
    String node = nodes.get(attempts % nodes.size());
    int attempt = ++attempts;
    awaitedAttempt = attempt;
    if (attempt > 1 && (operation.hasPut() || operation.hasDelete())) {
      cluster.coverage().saw(Mechanism.WRITE_RETRIED);
    }
    OperationRequest request =
        new OperationRequest(
            RequestContext.getDefaultInstance(), header, operation, "", now + DEADLINE_NANOS);
    SimulatedClock.Reading sent = cluster.node(node).clock().read();
    Network network = cluster.network();
    network.sendOnce(
        client,
        node,
        () ->
            cluster
                .node(node)
                .execute(
                    request,
                    response ->
                        network.sendOnce(
                            node, client, () -> answered(attempt, node, sent, response))));
    cluster.events().after(ATTEMPT_NANOS, () -> onTimeout(attempt, node));
  }

  private void onTimeout(int attempt, String node) {
    if (attempt == awaitedAttempt) {
      avoided.put(node, cluster.events().nowNanos() + AVOIDED_NANOS);
      mayHaveHappened = true;
      attempt();
    }
  }

  private void answered(
      int attempt, String node, SimulatedClock.Reading sent, OperationResponse response) {
    if (attempt != awaitedAttempt) {
      return;
    }
    awaitedAttempt = 0;
    if (!response.outcome().hasError()) {
      Answer answer = new Answer(response, cluster.node(node).clock().since(sent));
      end.with(answer, mayHaveHappened);
      return;
    }
    Failure failure = CapstanException.from(response.outcome().getError()).failure();
    recordFailure(node, failure, response);
    mayHaveHappened |= !failure.definite();
    String holder = response.outcome().getError().getTryNode();
    if (!holder.isEmpty() && !nodes.contains(holder)) {
      nodes.add(holder);
    }
    if (failure.retryable() || !failure.definite()) {
      int pause = PAUSE_NANOS * Math.min(attempts, PAUSES_MAX);
      cluster.events().after(random.nextInt(pause), this::attempt);
    } else {
      end.with(null, mayHaveHappened);
    }
  }

  private void recordFailure(String node, Failure failure, OperationResponse response) {
    switch (failure) {
      case INTERNAL ->
          cluster.judge().violated(node + " failed: " + response.outcome().getError().getMessage());
      case NOT_CAUGHT_UP -> cluster.coverage().saw(Mechanism.FLOOR);
      case CLOCK_SKEW -> {
        cluster.coverage().saw(Mechanism.CLOCK_GUARD);
        onClockSkew.run();
      }
      default -> {}
    }
  }
}
