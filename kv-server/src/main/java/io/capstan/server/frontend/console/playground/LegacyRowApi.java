package io.capstan.server.frontend.console.playground;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.server.coordinator.gateway.LocalOperations;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.frontend.rest.call.Backend;
import io.capstan.server.frontend.rest.call.Json;
import io.capstan.server.frontend.rest.call.Replicas;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.security.Caller;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;

/**
 * The adapter from {@code POST /api/playground} to the gateway, for programs written before the
 * HTTP API. It returns this node's own responses. Thread-safe.
 */
record LegacyRowApi(String self, Backend backend, LocalOperations operations) {
  /** The request timeout: long enough for a leader election, short enough for interactive use. */
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  /** The heap per byte of a value, which may need an escape of six bytes in three copies. */
  private static final long REPLY_EXPANSION = 18;

  /** Executes a request, or throws if it is malformed or not permitted. */
  CompletionStage<Reply> answer(
      Caller caller, LegacyRowRequest rowRequest, ClientRequest counted, LongPredicate reserve) {
    counted.describe(
        rowRequest.operation().getKindCase(),
        rowRequest.header().toBuilder().setNoForwarding(true).build());
    ClusterState state = backend.gateway().cluster();
    SessionToken seen = state.session(rowRequest.session());
    long began = backend.ticker().nanos();
    OperationRequest request =
        new OperationRequest(
            RequestContext.getDefaultInstance(),
            rowRequest.header(),
            rowRequest.operation(),
            caller.name(),
            began + DEADLINE.toNanos());
    // This route has an error status only for requests that fail this check.
    operations.check(caller, request);
    return backend
        .gateway()
        .executeLocally(caller, request.header(), request.operation(), DEADLINE)
        .thenApply(done -> {
          if (done.outcome().hasError()) {
            counted.answered(Failure.of(done.outcome().getError().getCode()));
          }
          if (!reserve.test(REPLY_EXPANSION * done.outcome().getGet().getValue().size())) {
            throw CapstanException.of(
                Failure.OVERLOADED, "too many large responses are in flight; try again");
          }
          return Reply.of(answer(state, rowRequest, seen, began, done)::write);
        });
  }

  private LegacyRowResponse answer(
      ClusterState state,
      LegacyRowRequest rowRequest,
      SessionToken seen,
      long began,
      OperationResponse done) {
    Optional<Keyspace> keyspace =
        Optional.of(rowRequest.header().getKeyspace())
            .filter(state::hasKeyspace)
            .map(name -> state.keyspace(name, 0));
    return new LegacyRowResponse(
        self,
        keyspace.map(found -> Json.word(found.getMode())).orElse(""),
        keyspace.map(found -> Replicas.of(state, found, rowRequest.key())).orElse(List.of()),
        (backend.ticker().nanos() - began) / 1_000,
        ByteString.copyFrom(seen.merge(state.session(done.header().getSession())).toBytes()),
        done);
  }
}
