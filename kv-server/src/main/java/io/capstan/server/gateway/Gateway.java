package io.capstan.server.gateway;

import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.Request;
import io.capstan.server.coordinator.Response;
import io.capstan.server.membership.ClusterState;
import io.capstan.server.security.Caller;
import io.capstan.session.SessionToken;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Scan;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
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

  private static final int RETRY_AFTER_MILLIS = 50;

  private final RoutedCall.Environment environment;
  private final Duration timeoutMax;
  private final long pendingBytesMax;
  private final AtomicLong pendingBytes = new AtomicLong();

  /**
   * Creates a gateway that rejects requests while more than {@code pendingBytesMax} are pending.
   */
  public Gateway(
      Supplier<ClusterState> cluster,
      Dispatcher nodes,
      Timeouts timeouts,
      long pendingBytesMax,
      Ticker ticker,
      ScheduledExecutorService timers) {
    this.environment =
        new RoutedCall.Environment(cluster, nodes, timeouts.peerCall().toNanos(), ticker, timers);
    this.timeoutMax = timeouts.requestDeadlineMax();
    this.pendingBytesMax = pendingBytesMax;
  }

  /** Returns this node's metadata, or throws UNAVAILABLE while the node is starting. */
  public ClusterState cluster() {
    return environment.cluster().get();
  }

  /** Validates, authorizes and executes an operation. */
  public CompletionStage<Response> execute(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    return execute(caller, request(caller, header, operation, timeout));
  }

  /** Executes a request that may state its caller's view of the cluster. */
  public CompletionStage<Response> execute(Caller caller, Request request) {
    return admit(
        caller,
        request,
        state -> {
          if (isRoutedByCaller(request)) {
            return RoutedCall.start(environment, caller, request);
          }
          Operation operation = request.operation();
          if (operation.hasBatchGet() && state.isEventual(request.header().getKeyspace())) {
            return split(
                state,
                caller,
                request,
                new SplitBatchGet(state, operation.getBatchGet().getKeysList()));
          }
          SessionToken session = state.session(request.header().getSession());
          return RoutedCall.start(environment, caller, request)
              .thenApply(response -> Sessions.merged(state, session, response));
        });
  }

  /** Executes an operation on this node only. */
  public CompletionStage<Response> executeLocally(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    return execute(caller, header.toBuilder().setNoForwarding(true).build(), operation, timeout);
  }

  /** Reads a page of a whole keyspace. In either direction, the page is {@code Outcome.scan}. */
  public CompletionStage<Response> scan(
      Caller caller, OperationHeader header, Scan scan, boolean reverse, Duration timeout) {
    Operation operation = Operation.newBuilder().setScan(scan).build();
    return scan(caller, request(caller, header, operation, timeout), reverse);
  }

  /** Reads a page of a whole keyspace, as specified by the request's {@code Operation.scan}. */
  public CompletionStage<Response> scan(Caller caller, Request request, boolean reverse) {
    String keyspace = request.header().getKeyspace();
    Scan scan = request.operation().getScan();
    return admit(
        caller,
        request,
        state -> split(state, caller, request, KeyspaceScan.of(state, keyspace, scan, reverse)));
  }

  private CompletionStage<Response> split(
      ClusterState state, Caller caller, Request request, SplitRead read) {
    SessionToken session = state.session(request.header().getSession());
    AtomicLong held = new AtomicLong();
    Function<Operation, CompletionStage<Response>> execute =
        part ->
            RoutedCall.start(environment, caller, derive(request, request.header(), part))
                .thenApply(response -> charge(held, response));
    return new SplitCall(state, session, read, execute)
        .run()
        .whenComplete((response, failure) -> pendingBytes.addAndGet(-held.get()));
  }

  /** Counts the rows that a split read holds while it waits. They may use half of the limit. */
  private Response charge(AtomicLong held, Response part) {
    checkPending(pendingBytes.get() - held.get(), pendingBytesMax / 2);
    held.addAndGet(part.outcome().getSerializedSize());
    pendingBytes.addAndGet(part.outcome().getSerializedSize());
    return part;
  }

  private CompletionStage<Response> admit(
      Caller caller, Request request, Function<ClusterState, CompletionStage<Response>> work) {
    long bytes =
        (long) OVERHEAD_BYTES
            + request.operation().getSerializedSize()
            + request.header().getSerializedSize();
    CompletionStage<Response> started;
    try {
      checkPending(pendingBytes.getAndAdd(bytes), pendingBytesMax);
      environment.nodes().check(caller, request);
      started = work.apply(formedCluster());
    } catch (RuntimeException failure) {
      started = CompletableFuture.failedFuture(failure);
    }
    return started.handle(
        (response, failure) -> {
          pendingBytes.addAndGet(-bytes);
          return failure == null ? response : refused(failure);
        });
  }

  private static void checkPending(long bytes, long max) {
    if (bytes > max) {
      throw CapstanException.of(
              Failure.OVERLOADED,
              "bytes of pending requests on this node: %d, at most %d".formatted(bytes, max))
          .withRetryAfterMillis(RETRY_AFTER_MILLIS);
    }
  }

  private ClusterState formedCluster() {
    ClusterState state = cluster();
    if (!state.formed()) {
      throw CapstanException.of(
          Failure.UNAVAILABLE, "this node has not formed or joined a cluster yet; try again");
    }
    return state;
  }

  private Request request(
      Caller caller, OperationHeader header, Operation operation, Duration timeout) {
    Duration allowed = timeout.compareTo(timeoutMax) < 0 ? timeout : timeoutMax;
    long deadlineNanos = environment.ticker().nanos() + allowed.toNanos();
    return new Request(
        RequestContext.getDefaultInstance(), header, operation, caller.name(), deadlineNanos);
  }

  /** Returns true if the caller knows the placement, and so sends and merges token fragments. */
  static boolean isRoutedByCaller(Request request) {
    return request.context().getEpoch() != 0;
  }

  static Request derive(Request request, OperationHeader header, Operation operation) {
    return new Request(
        request.context(), header, operation, request.user(), request.deadlineNanos());
  }

  static Response refused(Throwable thrown) {
    CapstanException failure = CapstanException.from(thrown);
    if (failure.failure() == Failure.INTERNAL) {
      LOG.error("A request failed", thrown);
    }
    return Response.refused(failure.error());
  }
}
