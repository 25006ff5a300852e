package io.capstan.server.admin.playground;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.ring.Token;
import io.capstan.runtime.Ticker;
import io.capstan.server.api.CheckedOperations;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.RequestContext;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The executor of the playground's row requests. It acts like a client connected only to this node,
 * so the page shows this node's own responses. Thread-safe; {@link #answer} may read from disk.
 *
 * @param operations supplies the entry point for operations, or empty while the node is starting
 */
record Rows(
    String self,
    Supplier<ClusterState> cluster,
    Supplier<Optional<CheckedOperations>> operations,
    Ticker ticker) {
  /** The request timeout: long enough for a leader election, short enough for interactive use. */
  private static final Duration DEADLINE = Duration.ofSeconds(3);

  /** Executes a request, or throws if it is malformed or not permitted. */
  CompletionStage<Reply> answer(Caller caller, RowRequest rowRequest) {
    ClusterState state = cluster.get();
    SessionToken seen = state.session(rowRequest.session());
    CheckedOperations serving =
        operations
            .get()
            .orElseThrow(
                () -> CapstanException.of(Failure.UNAVAILABLE, "this node is starting; try again"));
    long began = ticker.nanos();
    Request request =
        new Request(
            RequestContext.getDefaultInstance(),
            rowRequest.header(),
            rowRequest.operation(),
            caller.name(),
            began + DEADLINE.toNanos());
    return serving
        .execute(caller, request)
        .thenApply(done -> Reply.of(answer(state, rowRequest, seen, began, done)::write));
  }

  private RowAnswer answer(
      ClusterState state, RowRequest rowRequest, SessionToken seen, long began, Response done) {
    Optional<Keyspace> keyspace =
        Optional.of(rowRequest.header().getKeyspace())
            .filter(state::hasKeyspace)
            .map(name -> state.keyspace(name, 0));
    return new RowAnswer(
        self,
        keyspace.map(found -> RowAnswer.word(found.getMode(), "MODE_")).orElse(""),
        keyspace
            .map(found -> holders(state, found, rowRequest.key().toByteArray()))
            .orElse(List.of()),
        (ticker.nanos() - began) / 1_000,
        ByteString.copyFrom(seen.merge(state.session(done.header().getSession())).toBytes()),
        done);
  }

  private static List<String> holders(ClusterState state, Keyspace keyspace, byte[] key) {
    return keyspace.getMode() == Mode.MODE_EVENTUAL
        ? state.holdersOfSlice(Token.sliceOf(key)).all()
        : state.shardOf(keyspace, key).getReplicasList();
  }
}
