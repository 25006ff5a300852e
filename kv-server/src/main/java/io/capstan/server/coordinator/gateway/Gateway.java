package io.capstan.server.coordinator.gateway;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.history.ChangeDispatcher;
import io.capstan.history.PendingPage;
import io.capstan.protocol.Conversions;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.ring.KeyspaceIncarnations;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.runtime.Timers;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.RewrittenKeys;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.server.strong.migration.ShardWriter;
import io.capstan.session.SessionToken;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.ReadChanges;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Scan;
import io.capstan.v1.WatchPosition;
import io.capstan.v1.WatchRequest;
import io.capstan.watch.PreviousValues;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point through which unary gRPC, HTTP and etcd requests reach a coordinator, on this
 * node or one hop away. Requests that arrive together share a worker task or a forwarded frame.
 *
 * <p>The returned stages never fail: errors are reported in the outcome. A response carries the
 * caller's session token, merged with the rows that the request saw.
 *
 * <p>Thread-safe; never blocks. Stages may complete on an event loop.
 */
public final class Gateway {
  private static final Logger LOG = LoggerFactory.getLogger(Gateway.class);

  /** The estimated memory of a pending request, apart from its messages. */
  private static final int OVERHEAD_BYTES = 1 << 10;

  final ChangeDispatcher changes;
  final WatchSessions watchSessions = new WatchSessions();
  private final RoutedCall.Environment environment;
  private final Duration timeoutMax;
  private final PendingBytes pending;
  private final Relay relay;
  private final EventualWatch.Environment eventualWatches;
  private final LongAdder relayed = new LongAdder();

  /**
   * Creates a gateway that rejects requests while more than {@code pendingBytesMax} are pending.
   */
  public Gateway(
      Supplier<ClusterState> cluster,
      Dispatcher nodes,
      ShardWriter shards,
      MergeReads merges,
      Timeouts timeouts,
      long pendingBytesMax,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.environment =
        new RoutedCall.Environment(
            cluster,
            nodes,
            timeouts.peerCall().toNanos(),
            ticker,
            timers,
            new HedgeTimer(timers),
            nodes.newPauses(Timers.on(timers)));
    this.timeoutMax = timeouts.requestDeadlineMax();
    this.pending = new PendingBytes(pendingBytesMax);
    this.relay = new Relay(environment, shards, pending);
    this.eventualWatches = new EventualWatch.Environment(cluster, merges, Timers.on(timers));
    this.changes = new ChangeDispatcher(ticker, Timers.on(timers), ChangeDispatcher.LOCAL);
  }

  /** Returns this node's metadata, or throws UNAVAILABLE while the node is starting. */
  public ClusterState cluster() {
    return environment.cluster().get();
  }

  /**
   * Returns the time to wait for a keyspace that may just have been created through another node.
   */
  public Duration expectNewKeyspace() {
    return environment.nodes().expectNewKeyspace();
  }

  /** Validates, authorizes and executes an operation. */
  public CompletionStage<OperationResponse> execute(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    return execute(caller, request(caller, header, operation, timeout));
  }

  /** Executes a request that may state its caller's view of the cluster. */
  public CompletionStage<OperationResponse> execute(Caller caller, OperationRequest request) {
    return admit(
        caller,
        request,
        state -> {
          if (request.isRouted()) {
            return relay.execute(caller, request);
          }
          Operation operation = request.operation();
          if (operation.hasBatchGet() && state.isEventual(request.header().getKeyspace())) {
            return split(
                state,
                caller,
                request,
                new SplitBatchGet(
                    state,
                    state.keyspace(request.header().getKeyspace(), 0),
                    operation.getBatchGet().getKeysList()));
          }
          return inSession(state, caller, request);
        });
  }

  private CompletionStage<OperationResponse> inSession(
      ClusterState state, Caller caller, OperationRequest request) {
    SessionToken session = state.session(request.header().getSession());
    return ForwardedHolds.execute(
            request,
            each -> relay.execute(caller, each),
            snapshot -> release(caller, request.header().getKeyspace(), snapshot))
        .thenApply(response -> Sessions.merged(state, session, response));
  }

  /** Executes a pipelined request that was routed before a migration, or queries other shards. */
  public CompletionStage<OperationResponse> relay(Caller caller, OperationRequest request) {
    if (!request.operation().hasQuery()) {
      relayed.increment();
    }
    return execute(caller, request);
  }

  /** Returns the number of requests that were relayed because of a migration. */
  public long relayed() {
    return relayed.sum();
  }

  /** Executes an operation on this node only. */
  public CompletionStage<OperationResponse> executeLocally(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    return execute(caller, header.toBuilder().setNoForwarding(true).build(), operation, timeout);
  }

  /** Reads a page of a whole keyspace. In either direction, the page is {@code Outcome.scan}. */
  public CompletionStage<OperationResponse> scan(
      Caller caller, OperationHeader header, Scan scan, boolean reverse, Duration timeout) {
    Operation operation = Operation.newBuilder().setScan(scan).build();
    return scan(caller, request(caller, header, operation, timeout), reverse);
  }

  /** Reads a page of a whole keyspace, as specified by the request's {@code Operation.scan}. */
  public CompletionStage<OperationResponse> scan(
      Caller caller, OperationRequest request, boolean reverse) {
    String keyspace = request.header().getKeyspace();
    Scan scan = request.operation().getScan();
    return admit(
        caller,
        request,
        state -> {
          KeyspaceScan page = KeyspaceScan.of(state, keyspace, scan, reverse);
          // The relay takes the snapshot if a single initial shard has split.
          return page.subrequests() > 1 && SnapshotScans.areRequired(state, request.header())
              ? inSession(
                      state,
                      caller,
                      SnapshotScans.latest(
                          reverse
                              ? request.with(Operation.newBuilder().setReverseScan(scan).build())
                              : request))
                  .thenApply(response -> SnapshotScans.asPage(request, response))
              : split(state, caller, request, page);
        });
  }

  /**
   * Reads a page of a held snapshot. The outcome is that of the transaction.
   *
   * @param held returns the transaction of {@link SnapshotScans#held}
   * @param snapshot the snapshot that the caller has named, or empty for a new one
   */
  public CompletionStage<OperationResponse> scanHeld(
      Caller caller,
      OperationRequest request,
      Function<ClusterState, Operation> held,
      ByteString snapshot,
      boolean releaseAtEnd) {
    return admit(
            caller,
            request,
            state -> inSession(state, caller, SnapshotScans.replace(request, held.apply(state))))
        .thenApply(response -> {
          Outcome outcome = response.outcome();
          if (releaseAtEnd
              && !outcome.hasError()
              && SnapshotRequests.page(outcome).getNext().isEmpty()) {
            release(
                caller, request.header().getKeyspace(), SnapshotScans.snapshot(snapshot, outcome));
          }
          return response;
        });
  }

  /**
   * Opens a watch of a keyspace in either mode. Unlike the other stages, this one fails with a
   * {@link CapstanException}.
   *
   * @param timeout the limit for each read of a shard, apart from its wait for changes
   */
  public CompletionStage<KeyspaceWatch> watch(
      Caller caller,
      WatchRequest request,
      Duration timeout,
      KeyspaceWatch.EventualOptions options) {
    try {
      check(
          caller,
          OperationHeader.newBuilder().setKeyspace(request.getKeyspace()).build(),
          Operation.newBuilder()
              .setReadChanges(ReadChanges.newBuilder().setKeys(request.getKeys()))
              .build());
      ClusterState state = formedCluster();
      Keyspace keyspace = state.keyspace(request.getKeyspace(), 0);
      RewrittenKeys.check(keyspace, request.getKeys());
      if (request.getWantBefore()) {
        PreviousValues.require(keyspace);
      }
      WatchSource source = WatchSource.of(this, caller, keyspace, timeout);
      if (keyspace.getMode() != Mode.MODE_EVENTUAL || keyspace.getSiblings()) {
        return StrongWatch.open(source, state, keyspace, request);
      }
      WatchPosition from = WatchStarts.ofEventual(request, WatchStarts.origin(state, keyspace));
      return new EventualWatch(
              eventualWatches, source::authorize, options, keyspace, request.getKeys(), from)
          .open();
    } catch (RuntimeException refusal) {
      return CompletableFuture.failedFuture(refusal);
    }
  }

  /** Waits for a page of one shard, together with the node's watches. Cancel it to stop waiting. */
  public PendingPage awaitChanges(
      Caller caller, Keyspace keyspace, ReadChanges request, Duration timeout) {
    return WatchSource.of(this, caller, keyspace, timeout).await(request);
  }

  /** Validates and authorizes an operation without executing it. */
  void check(Caller caller, OperationHeader header, Operation operation) {
    environment.nodes().check(caller, request(caller, header, operation, timeoutMax));
  }

  /** Releases a held snapshot after a delay. */
  public void releaseAfter(Duration delay, Caller caller, String keyspace, ByteString snapshot) {
    Timers.on(environment.timers()).schedule(delay, () -> release(caller, keyspace, snapshot));
  }

  /** Releases a held snapshot in the background. If that fails, the snapshot expires later. */
  public void release(Caller caller, String keyspace, ByteString snapshot) {
    OperationHeader header = OperationHeader.newBuilder().setKeyspace(keyspace).build();
    Futures.ignoreFailure(
        execute(
            caller,
            header,
            SnapshotRequests.operation(SnapshotRequests.release(snapshot)),
            timeoutMax));
  }

  private CompletionStage<OperationResponse> split(
      ClusterState state, Caller caller, OperationRequest request, SplitRead read) {
    var planned = request.header().toBuilder().clearSlices();
    Keyspace keyspace = state.keyspace(planned.getKeyspace(), 0);
    int incarnation = keyspace.getIncarnation();
    if (planned.getKeyspaceIncarnation() == 0
        && (KeyspaceIncarnations.hasEventualTags(incarnation) || Conversions.isRunning(keyspace))) {
      // A replacement with other tags would have only some of the rows in the planned slice.
      planned.setKeyspaceIncarnation(incarnation);
    }
    OperationHeader header = planned.build();
    return relay
        .read(state, caller, request, read, part -> header)
        .thenApply(response -> {
          // A conversion that began after the plan may have served some of the parts.
          if (header.getKeyspaceIncarnation() == 0) {
            Replanning.checkNotSwapped(cluster(), keyspace);
          }
          return response;
        });
  }

  private CompletionStage<OperationResponse> admit(
      Caller caller,
      OperationRequest request,
      Function<ClusterState, CompletionStage<OperationResponse>> work) {
    long bytes =
        (long) OVERHEAD_BYTES
            + request.operation().getSerializedSize()
            + request.header().getSerializedSize();
    CompletionStage<OperationResponse> started;
    try {
      pending.admit(bytes);
      environment.nodes().check(caller, request);
      started = Replanning.execute(environment, formedCluster(), request, work);
    } catch (RuntimeException failure) {
      started = CompletableFuture.failedFuture(failure);
    }
    return started.handle((response, failure) -> {
      pending.release(bytes);
      return failure == null ? response : refused(failure);
    });
  }

  private ClusterState formedCluster() {
    ClusterState state = cluster();
    if (!state.formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    return state;
  }

  private OperationRequest request(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    Duration allowed = timeout.compareTo(timeoutMax) < 0 ? timeout : timeoutMax;
    long deadlineNanos = environment.ticker().nanos() + allowed.toNanos();
    return new OperationRequest(
        RequestContext.getDefaultInstance(), header, operation, caller.name(), deadlineNanos);
  }

  static OperationRequest derive(
      OperationRequest request, OperationHeader header, Operation operation) {
    return new OperationRequest(
        request.context(), header, operation, request.user(), request.deadlineNanos());
  }

  static OperationResponse refused(Throwable thrown) {
    CapstanException failure = CapstanException.from(thrown);
    if (failure.failure() == Failure.INTERNAL) {
      LOG.error("A request failed", thrown);
    }
    return OperationResponse.refused(failure.error());
  }
}
