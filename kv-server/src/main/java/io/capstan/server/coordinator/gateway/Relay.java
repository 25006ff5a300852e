package io.capstan.server.coordinator.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.log.v1.Command;
import io.capstan.ring.ShardLayout.Part;
import io.capstan.ring.SliceRanges;
import io.capstan.ring.Token;
import io.capstan.runtime.Timers;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Queries;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.coordinator.strong.ShardAddress;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.server.strong.migration.ShardWriter;
import io.capstan.session.SessionToken;
import io.capstan.v1.IndexQuery;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.SliceRange;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;

/**
 * The execution of a request in the shards that hold its rows now, which may be several if it is a
 * query, or was routed before a migration (sharding.md R21). Thread-safe; never blocks.
 */
final class Relay {
  /** The wait for other shards to register a session. One that has not reports it as expired. */
  private static final Duration ADOPTION_TIMEOUT = Duration.ofSeconds(1);

  private final RoutedCall.Environment environment;
  private final ShardWriter shards;
  private final PendingBytes pending;

  Relay(RoutedCall.Environment environment, ShardWriter shards, PendingBytes pending) {
    this.environment = environment;
    this.shards = shards;
    this.pending = pending;
  }

  /** Executes a checked request. The stage never fails. */
  CompletionStage<OperationResponse> execute(Caller caller, OperationRequest request) {
    ClusterState state = environment.cluster().get();
    ShardAddress address = ShardAddress.ifStale(state, request);
    if (address != null && request.operation().hasOpenSession()) {
      return openSession(caller, request, address);
    }
    if (address != null && address.parts().size() > 1 && isDivisible(state, request)) {
      return CompletableFuture.completedFuture(address)
          .thenCompose(parts -> divide(state, caller, request, parts))
          .exceptionally(Gateway::refused);
    }
    return RoutedCall.start(environment, caller, request)
        .thenCompose(response ->
            wasDividedMeanwhile(request, response)
                ? execute(caller, request)
                : CompletableFuture.completedFuture(response));
  }

  /**
   * Returns false for a query that does not fit this node's metadata. The local coordinator then
   * either refuses it, or learns of its index and returns EPOCH_STALE.
   */
  private static boolean isDivisible(ClusterState state, OperationRequest request) {
    try {
      if (request.operation().hasQuery()) {
        Queries.check(state, request);
      }
      return true;
    } catch (CapstanException refusal) {
      return false;
    }
  }

  private boolean wasDividedMeanwhile(OperationRequest request, OperationResponse response) {
    if (response.outcome().getError().getCode() != Failure.EPOCH_STALE.proto()) {
      return false;
    }
    ShardAddress address = ShardAddress.ifStale(environment.cluster().get(), request);
    return address != null && address.parts().size() > 1;
  }

  /** Executes the parts of a read, each with the header that {@code headers} returns for it. */
  CompletionStage<OperationResponse> read(
      ClusterState state,
      Caller caller,
      OperationRequest request,
      SplitRead read,
      IntFunction<OperationHeader> headers) {
    SessionToken session = state.session(request.header().getSession());
    AtomicLong held = new AtomicLong();
    IntFunction<CompletionStage<OperationResponse>> part =
        i ->
            execute(caller, Gateway.derive(request, headers.apply(i), read.subrequest(i)))
                .thenApply(response -> pending.hold(held, response));
    return new SplitCall(state, session, read, part)
        .run()
        .whenComplete((response, failure) -> pending.release(held.get()));
  }

  private CompletionStage<OperationResponse> divide(
      ClusterState state, Caller caller, OperationRequest request, ShardAddress address) {
    Operation operation = request.operation();
    if (Scans.readsPage(operation)
        && coversAllSlices(address)
        && SnapshotScans.areRequired(state, request.header())) {
      return execute(caller, SnapshotScans.latest(request))
          .thenApply(response -> SnapshotScans.asPage(request, response));
    }
    if (operation.hasQuery()) {
      return query(state, caller, request, address.parts());
    }
    List<OperationHeader> headers =
        address.parts().stream().map(part -> narrow(request, address, part.slices())).toList();
    if (Scans.isScan(operation)) {
      boolean reverse = operation.hasReverseScan();
      SplitRead pages =
          new KeyspaceScan(Collections.nCopies(headers.size(), Scans.of(operation)), reverse);
      return read(state, caller, request, pages, headers::get)
          .thenApply(page -> reverse ? asReverseScan(page) : page);
    }
    List<CompletableFuture<OperationResponse>> parts =
        headers.stream()
            .map(header ->
                execute(caller, Gateway.derive(request, header, operation)).toCompletableFuture())
            .toList();
    return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
        .thenApply(done ->
            DividedWrites.combine(
                state, operation, parts.stream().map(CompletableFuture::join).toList()));
  }

  /** Merges the pages of all parts, which must come from the same keyspace and index. */
  private CompletionStage<OperationResponse> query(
      ClusterState state, Caller caller, OperationRequest request, List<Part> parts) {
    Keyspace keyspace = Routing.namedKeyspace(state, request);
    IndexQuery query = request.operation().getQuery();
    IndexQuery bound = query.toBuilder().setIndexId(Queries.index(keyspace, query).getId()).build();
    return read(
        state,
        caller,
        request,
        new KeyspaceScan(bound, parts.size()),
        i ->
            request.header().toBuilder()
                .setKeyspaceIncarnation(keyspace.getIncarnation())
                .setShard(parts.get(i).shard().getId())
                .setSlices(parts.get(i).slices())
                .build());
  }

  private static boolean coversAllSlices(ShardAddress address) {
    return address.parts().stream().mapToInt(part -> part.slices().getCount()).sum()
        == Token.SLICES;
  }

  private static OperationHeader narrow(
      OperationRequest request, ShardAddress address, SliceRange slices) {
    return request.header().toBuilder().setShard(address.named()).setSlices(slices).build();
  }

  private static OperationResponse asReverseScan(OperationResponse page) {
    return new OperationResponse(
        page.header(), Outcome.newBuilder().setReverseScan(page.outcome().getScan()).build());
  }

  private CompletionStage<OperationResponse> openSession(
      Caller caller, OperationRequest request, ShardAddress address) {
    OperationRequest inNamedShard =
        Gateway.derive(request, narrow(request, address, SliceRanges.NONE), request.operation());
    return RoutedCall.start(environment, caller, inNamedShard)
        .thenCompose(opened ->
            opened.outcome().hasError()
                ? CompletableFuture.completedFuture(opened)
                : adopt(opened, request.user(), address));
  }

  private CompletionStage<OperationResponse> adopt(
      OperationResponse opened, String user, ShardAddress address) {
    Command.Builder adopt =
        Command.newBuilder()
            .setAdoptSession(true)
            .setSession(opened.outcome().getOpenSession().getSession())
            .setSessionShard(address.named())
            .setUser(user);
    CompletableFuture<?>[] writes =
        address.parts().stream()
            .filter(part -> part.shard().getId() != address.named())
            .map(part ->
                shards
                    .write(part.shard().getId(), adopt.setSlices(part.slices()).build())
                    .toCompletableFuture())
            .toArray(CompletableFuture<?>[]::new);
    var adopted = CompletableFuture.allOf(writes).handle((done, failure) -> opened);
    Duration timeout = ADOPTION_TIMEOUT.plusNanos(environment.nodes().roundTripsNanos(4));
    return Timers.on(environment.timers()).completeAfter(timeout, adopted, opened);
  }
}
