package io.capstan.server.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.Destination;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.v1.Error;
import io.capstan.v1.Level;
import io.capstan.v1.Operation;
import io.capstan.v1.Shard;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The attempts of one request, until a node serves it or the time for retries ends.
 *
 * <p>A round tries each candidate node once. A write is sent again only if every earlier attempt
 * definitely had no effect, or if it has an idempotency key or a request id. After an attempt with
 * an unknown outcome, only a recorded error is reported as definite (protocols.md R7).
 *
 * <p>Thread safety: each attempt starts after the previous one has completed.
 */
final class RoutedCall {
  private static final long FIRST_PAUSE_MILLIS = 10;
  private static final long PAUSE_MILLIS_MAX = 100;

  /** The refusals that another node, or the same node after an election, may not repeat. */
  private static final Set<Failure> TRY_ELSEWHERE =
      Set.of(
          Failure.NOT_LEADER,
          Failure.NOT_A_REPLICA,
          Failure.EPOCH_STALE,
          Failure.UNAVAILABLE,
          Failure.NOT_CAUGHT_UP,
          Failure.BOUND_NOT_MET,
          Failure.REPLICA_FAILED);

  /**
   * The collaborators that all calls share.
   *
   * @param retryNanos the maximum time for retries, which should cover an election
   */
  record Environment(
      Supplier<ClusterState> cluster,
      Dispatcher nodes,
      long retryNanos,
      Ticker ticker,
      ScheduledExecutorService timers) {}

  private final Environment environment;
  private final Caller caller;
  private final long retryUntilNanos;
  private final CompletableFuture<Response> result = new CompletableFuture<>();
  private final List<String> tried = new ArrayList<>(1);
  private Request request;
  private long pauseMillis = FIRST_PAUSE_MILLIS;
  private boolean mayHaveHappened;
  private boolean awaitedKeyspace;
  private @Nullable Error lastError;

  private RoutedCall(Environment environment, Caller caller, Request request) {
    this.environment = environment;
    this.caller = caller;
    this.request = request;
    long now = environment.ticker().nanos();
    // A refusal must reach the caller before its deadline, or the caller could not rely on it.
    this.retryUntilNanos =
        now + Math.min(environment.retryNanos(), (request.deadlineNanos() - now) / 4 * 3);
  }

  /** Executes a checked request. The stage never fails. */
  static CompletionStage<Response> start(Environment environment, Caller caller, Request request) {
    RoutedCall call = new RoutedCall(environment, caller, request);
    call.attempt("");
    return call.result;
  }

  /** Tries the node that the last refusal suggested, or else the best remaining one. */
  private void attempt(String suggested) {
    try {
      Dispatcher nodes = environment.nodes();
      ClusterState state = environment.cluster().get();
      Destination destination = locate(state);
      if (destination == null || !mayForward(state)) {
        send(nodes.self(), destination, this::finishLocal);
        return;
      }
      boolean follow = !suggested.isEmpty() && nodes.isUsable(suggested, tried);
      String node = follow ? suggested : nodes.choose(destination, tried);
      if (node == null) {
        endRound(destination);
      } else {
        tried.add(node);
        send(node, destination, response -> answered(node, destination, response));
      }
    } catch (RuntimeException failure) {
      finish(Gateway.refused(failure));
    }
  }

  /** Returns null for a request that the local coordinator will reject, and count as rejected. */
  private @Nullable Destination locate(ClusterState state) {
    try {
      return Destination.of(state, request);
    } catch (CapstanException unroutable) {
      return null;
    }
  }

  private boolean mayForward(ClusterState state) {
    return !request.header().getNoForwarding()
        && (state.supports(Feature.FORWARDING) || suitsOlderNodes());
  }

  /**
   * Returns true for anonymous reads and etcd writes. Nodes of earlier releases would ignore the
   * caller's identity, an idempotency key, and a write's session token.
   */
  private boolean suitsOlderNodes() {
    Operation operation = request.operation();
    return caller.proof() == Caller.Proof.NOT_NEEDED
        && !operation.hasTransact()
        && (!Coordinator.isWrite(operation)
            || operation.hasOpenSession()
            || (operation.hasHistoryWrite() && !hasKey()));
  }

  /** Returns true if a second attempt is harmless. A session that is opened twice just expires. */
  private boolean isDeduplicated() {
    return hasKey()
        || request.header().getRequestId().getSession() != 0
        || request.operation().hasOpenSession();
  }

  private boolean hasKey() {
    return !request.header().getIdempotencyKey().isEmpty();
  }

  private void send(String node, @Nullable Destination destination, Consumer<Response> then) {
    Request sent =
        destination == null
            ? request
            : Gateway.derive(request, destination.header(), request.operation());
    var unused =
        environment
            .nodes()
            .send(node, caller, sent, environment.ticker().nanos())
            .whenComplete(
                (response, failure) ->
                    then.accept(failure == null ? response : Gateway.refused(failure)));
  }

  /** Restores the requested level in the receipt of a read that was relayed as STRONG. */
  private Response withLevelAsked(Destination destination, Response response) {
    Level asked = request.header().getLevel();
    if (!response.header().hasReceipt() || destination.header().getLevel() == asked) {
      return response;
    }
    var header = response.header().toBuilder();
    header.getReceiptBuilder().setLevelAsked(asked);
    return new Response(header.build(), response.outcome());
  }

  /**
   * Retries once if the keyspace is unknown: it may just have been created through another node.
   */
  private void finishLocal(Response response) {
    boolean unknown = response.outcome().getError().getCode() == Failure.KEYSPACE_UNKNOWN.proto();
    if (unknown && !awaitedKeyspace && hasTime(PAUSE_MILLIS_MAX)) {
      awaitedKeyspace = true;
      nextRoundAfter(PAUSE_MILLIS_MAX);
    } else {
      finish(request.header().getNoForwarding() ? response : withUpgradeAdvice(response));
    }
  }

  private Response withUpgradeAdvice(Response response) {
    Error error = response.outcome().getError();
    if (error.getTryNode().isEmpty() || environment.cluster().get().supports(Feature.FORWARDING)) {
      return response;
    }
    String advice =
        "; use node %s, or enable forwarding with kv admin upgrade --finish"
            .formatted(error.getTryNode());
    return Response.refused(error.toBuilder().setMessage(error.getMessage() + advice).build());
  }

  private void answered(String node, Destination destination, Response response) {
    if (!response.outcome().hasError()) {
      Shard shard = destination.shard();
      if (shard != null && destination.needsLeader()) {
        environment.nodes().noteLeader(shard, node);
      }
      result.complete(withLevelAsked(destination, response));
      return;
    }
    Error error = response.outcome().getError();
    Failure failure = Failure.of(error.getCode());
    boolean isWrite = Coordinator.isWrite(request.operation());
    boolean repeatable = failure == Failure.OUTCOME_UNKNOWN && (!isWrite || isDeduplicated());
    if (isWrite && !failure.definite()) {
      mayHaveHappened = true;
      pinKeyspace(destination);
    } else if (failure.recorded()) {
      mayHaveHappened = false;
    }
    lastError = error;
    if (!repeatable && !TRY_ELSEWHERE.contains(failure)) {
      finish(response);
    } else if (hasTime(0)) {
      attempt(error.getTryNode());
    } else {
      giveUp(destination);
    }
  }

  /** Keeps a retry out of a recreated keyspace, which would not know the idempotency key. */
  private void pinKeyspace(Destination destination) {
    var header =
        request.header().toBuilder()
            .setKeyspaceIncarnation(destination.keyspace().getIncarnation());
    request = Gateway.derive(request, header.build(), request.operation());
  }

  private void endRound(Destination destination) {
    // EVENTUAL keyspaces have no election to wait for, but at most a reconnect.
    boolean mayImprove =
        destination.shard() != null || (tried.isEmpty() && pauseMillis < PAUSE_MILLIS_MAX);
    long millis = pauseMillis;
    pauseMillis = Math.min(2 * millis, PAUSE_MILLIS_MAX);
    if (mayImprove && hasTime(millis)) {
      nextRoundAfter(millis);
    } else {
      giveUp(destination);
    }
  }

  private boolean hasTime(long millis) {
    return retryUntilNanos - environment.ticker().nanos() > TimeUnit.MILLISECONDS.toNanos(millis);
  }

  private void nextRoundAfter(long millis) {
    tried.clear();
    var unused = environment.timers().schedule(() -> attempt(""), millis, TimeUnit.MILLISECONDS);
  }

  /** Reports the last error, in terms that make sense to a caller that does not route. */
  private void giveUp(Destination destination) {
    Error last = lastError;
    Failure failure = last == null ? Failure.NOT_A_REPLICA : Failure.of(last.getCode());
    if (last == null || failure == Failure.NOT_LEADER || failure == Failure.NOT_A_REPLICA) {
      String missing = failure == Failure.NOT_LEADER ? "leader" : "replica";
      finishUnavailable(
          "node %s can reach no %s among %s; try again or use another node, and check kv status"
              .formatted(environment.nodes().self(), missing, destination.replicas()));
    } else if (failure == Failure.OUTCOME_UNKNOWN && !mayHaveHappened) {
      finishUnavailable(last.getMessage()); // a read has no effect
    } else {
      finish(Response.refused(last));
    }
  }

  private void finishUnavailable(String message) {
    finish(Gateway.refused(CapstanException.of(Failure.UNAVAILABLE, message)));
  }

  private void finish(Response response) {
    result.complete(mayHaveHappened ? response.afterEarlierAttempt() : response);
  }
}
