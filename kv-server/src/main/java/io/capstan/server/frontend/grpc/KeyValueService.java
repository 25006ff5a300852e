package io.capstan.server.frontend.grpc;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.protocol.SnapshotRequests;
import io.capstan.runtime.Ticker;
import io.capstan.server.config.Timeouts;
import io.capstan.server.coordinator.Coordinator;
import io.capstan.server.coordinator.gateway.Gateway;
import io.capstan.server.coordinator.gateway.SnapshotScans;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.Scans;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.observability.metrics.CallOutcomes;
import io.capstan.server.observability.metrics.ClientMeters;
import io.capstan.server.observability.metrics.ClientRequest;
import io.capstan.server.observability.metrics.ClientRequest.Kind;
import io.capstan.server.observability.metrics.FrontEnd;
import io.capstan.server.security.Caller;
import io.capstan.v1.BatchGetRequest;
import io.capstan.v1.BatchGetResponse;
import io.capstan.v1.BatchWriteRequest;
import io.capstan.v1.BatchWriteResponse;
import io.capstan.v1.CompareAndSetRequest;
import io.capstan.v1.CompareAndSetResponse;
import io.capstan.v1.DeleteRangeRequest;
import io.capstan.v1.DeleteRangeResponse;
import io.capstan.v1.DeleteRequest;
import io.capstan.v1.DeleteResponse;
import io.capstan.v1.GetAndSetRequest;
import io.capstan.v1.GetAndSetResponse;
import io.capstan.v1.GetRequest;
import io.capstan.v1.GetResponse;
import io.capstan.v1.IncrementRequest;
import io.capstan.v1.IncrementResponse;
import io.capstan.v1.KeyValueGrpc;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PutRequest;
import io.capstan.v1.PutResponse;
import io.capstan.v1.QueryRequest;
import io.capstan.v1.RequestContext;
import io.capstan.v1.RequestFrame;
import io.capstan.v1.ResponseFrame;
import io.capstan.v1.ScanKeyspaceRequest;
import io.capstan.v1.ScanRequest;
import io.capstan.v1.ScanResponse;
import io.capstan.v1.TouchRequest;
import io.capstan.v1.TouchResponse;
import io.capstan.v1.TransactRequest;
import io.capstan.v1.TransactResponse;
import io.capstan.v1.WatchRequest;
import io.capstan.v1.WatchResponse;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.function.UnaryOperator;

/**
 * The gRPC data service, which passes unary calls to the {@link Gateway} and pipelined operations
 * to the {@link Coordinator}. Thread-safe. Calls arrive on the gRPC event loop, which must not
 * block.
 */
public final class KeyValueService extends KeyValueGrpc.KeyValueImplBase {
  private final Coordinator coordinator;
  private final CheckedOperations operations;
  private final Gateway gateway;
  private final ClientMeters clients;
  private final Executor workers;
  private final Ticker ticker;
  private final Timeouts timeouts;
  private final int streamOperations;
  private final BooleanSupplier saturated;
  private final UnaryOperator<LongPredicate> newFrames;
  private final Set<PipelineStream> pipelines = ConcurrentHashMap.newKeySet();
  private final LongAdder droppedFrames = new LongAdder();
  private final WatchCalls watches;
  private volatile boolean stopping;

  /**
   * Creates the service.
   *
   * @param streamOperations the number of in-flight operations at which a pipeline stops reading
   *     frames
   * @param saturated tests whether the node has no spare CPU time; must not block
   * @param newFrames wraps or replaces each pipeline's duplicate-frame check
   */
  public KeyValueService(
      Coordinator coordinator,
      CheckedOperations operations,
      Gateway gateway,
      ClientMeters clients,
      Executor workers,
      Ticker ticker,
      Timeouts timeouts,
      int streamOperations,
      BooleanSupplier saturated,
      UnaryOperator<LongPredicate> newFrames) {
    this.coordinator = coordinator;
    this.newFrames = newFrames;
    this.operations = operations;
    this.gateway = gateway;
    this.clients = clients;
    this.workers = workers;
    this.ticker = ticker;
    this.timeouts = timeouts;
    this.streamOperations = streamOperations;
    this.saturated = saturated;
    this.watches = new WatchCalls(gateway, workers, ticker);
  }

  /** Returns the tracer that counts this service's calls. The server must install it. */
  public static CallOutcomes outcomes(ClientMeters clients) {
    return new CallOutcomes(method -> {
      if (method.equals(KeyValueGrpc.getPipelineMethod().getFullMethodName())) {
        return clients.begin(FrontEnd.PIPELINE, Kind.CARRIER);
      }
      if (method.equals(KeyValueGrpc.getWatchMethod().getFullMethodName())) {
        return clients.begin(FrontEnd.GRPC, Kind.LONG_LIVED);
      }
      return method.startsWith(KeyValueGrpc.SERVICE_NAME + "/")
          ? clients.begin(FrontEnd.GRPC, Kind.SHORT)
          : ClientRequest.UNCOUNTED;
    });
  }

  /** Returns the number of frames that the replay windows of all pipelines have rejected. */
  public long droppedFrames() {
    return droppedFrames.sum();
  }

  @Override
  public void get(GetRequest request, StreamObserver<GetResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setGet(request.getGet()).build(),
        answer,
        done ->
            GetResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getGet())
                .build());
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setPut(request.getPut()).build(),
        answer,
        done ->
            PutResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getPut())
                .build());
  }

  @Override
  public void delete(DeleteRequest request, StreamObserver<DeleteResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setDelete(request.getDelete()).build(),
        answer,
        done ->
            DeleteResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getDelete())
                .build());
  }

  @Override
  public void compareAndSet(
      CompareAndSetRequest request, StreamObserver<CompareAndSetResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setCompareAndSet(request.getCompareAndSet()).build(),
        answer,
        done ->
            CompareAndSetResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getCompareAndSet())
                .build());
  }

  @Override
  public void increment(IncrementRequest request, StreamObserver<IncrementResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setIncrement(request.getIncrement()).build(),
        answer,
        done ->
            IncrementResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getIncrement())
                .build());
  }

  @Override
  public void transact(TransactRequest request, StreamObserver<TransactResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setTransact(request.getTransact()).build(),
        answer,
        done ->
            TransactResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getTransact())
                .build());
  }

  @Override
  public void touch(TouchRequest request, StreamObserver<TouchResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setTouch(request.getTouch()).build(),
        answer,
        done ->
            TouchResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getTouch())
                .build());
  }

  @Override
  public void getAndSet(GetAndSetRequest request, StreamObserver<GetAndSetResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setGetAndSet(request.getGetAndSet()).build(),
        answer,
        done ->
            GetAndSetResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getGetAndSet())
                .build());
  }

  @Override
  public void deleteRange(DeleteRangeRequest request, StreamObserver<DeleteRangeResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setDeleteRange(request.getDeleteRange()).build(),
        answer,
        done ->
            DeleteRangeResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getDeleteRange())
                .build());
  }

  @Override
  public void batchGet(BatchGetRequest request, StreamObserver<BatchGetResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setBatchGet(request.getBatchGet()).build(),
        answer,
        done ->
            BatchGetResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getBatchGet())
                .build());
  }

  @Override
  public void batchWrite(BatchWriteRequest request, StreamObserver<BatchWriteResponse> answer) {
    serve(
        request.getContext(),
        request.getHeader(),
        Operation.newBuilder().setBatchWrite(request.getBatchWrite()).build(),
        answer,
        done ->
            BatchWriteResponse.newBuilder()
                .setHeader(done.header())
                .setResult(done.outcome().getBatchWrite())
                .build());
  }

  @Override
  public void scan(ScanRequest request, StreamObserver<ScanResponse> answer) {
    Operation scan = Operation.newBuilder().setScan(request.getScan()).build();
    serve(request.getContext(), request.getHeader(), scan, answer, KeyValueService::page);
  }

  @Override
  public void reverseScan(ScanRequest request, StreamObserver<ScanResponse> answer) {
    Operation scan = Operation.newBuilder().setReverseScan(request.getScan()).build();
    serve(request.getContext(), request.getHeader(), scan, answer, KeyValueService::page);
  }

  @Override
  public void scanKeyspace(ScanKeyspaceRequest request, StreamObserver<ScanResponse> answer) {
    Caller caller = Caller.current();
    Operation scan = Operation.newBuilder().setScan(request.getScan()).build();
    OperationRequest whole =
        new OperationRequest(
            request.getContext(), request.getHeader(), scan, caller.name(), deadline());
    if (request.getHoldMillis() == 0 && request.getSnapshot().isEmpty()) {
      respond(
          whole, gateway.scan(caller, whole, request.getReverse()), answer, KeyValueService::page);
    } else {
      serveHeld(
          whole,
          state -> SnapshotScans.held(state, request),
          request.getSnapshot(),
          request.getReleaseAtEnd(),
          answer);
    }
  }

  @Override
  public void query(QueryRequest request, StreamObserver<ScanResponse> answer) {
    Operation query = Operation.newBuilder().setQuery(request.getQuery()).build();
    if (request.getHoldMillis() == 0 && request.getSnapshot().isEmpty()) {
      serve(request.getContext(), request.getHeader(), query, answer, KeyValueService::page);
    } else {
      serveHeld(
          new OperationRequest(
              request.getContext(),
              request.getHeader(),
              query,
              Caller.current().name(),
              deadline()),
          state -> SnapshotScans.held(state, request),
          request.getSnapshot(),
          request.getReleaseAtEnd(),
          answer);
    }
  }

  private void serveHeld(
      OperationRequest request,
      Function<ClusterState, Operation> held,
      ByteString snapshot,
      boolean releaseAtEnd,
      StreamObserver<ScanResponse> answer) {
    Caller caller = Caller.current();
    var page = gateway.scanHeld(caller, request, held, snapshot, releaseAtEnd);
    respond(
        request,
        releasedIfCanceled(snapshot.isEmpty(), caller, request, page),
        answer,
        done -> heldPage(snapshot, done));
  }

  private static ScanResponse heldPage(ByteString snapshot, OperationResponse done) {
    return ScanResponse.newBuilder()
        .setHeader(done.header())
        .setResult(SnapshotRequests.page(done.outcome()))
        .setSnapshot(SnapshotScans.snapshot(snapshot, done.outcome()))
        .build();
  }

  private static ScanResponse page(OperationResponse done) {
    return ScanResponse.newBuilder()
        .setHeader(done.header())
        .setResult(Scans.page(done.outcome()))
        .build();
  }

  @Override
  public void watch(WatchRequest request, StreamObserver<WatchResponse> answers) {
    watches.serve(request, (ServerCallStreamObserver<WatchResponse>) answers);
  }

  @Override
  public StreamObserver<RequestFrame> pipeline(StreamObserver<ResponseFrame> answers) {
    Caller caller = Caller.current();
    PipelineStream stream =
        new PipelineStream(
            new PipelineItems(coordinator, gateway, operations, caller, workers, timeouts),
            clients,
            newFrames.apply(new SeenFrames(droppedFrames)::add),
            workers,
            ticker,
            streamOperations,
            saturated,
            (ServerCallStreamObserver<ResponseFrame>) answers,
            pipelines::remove);
    pipelines.add(stream);
    if (stopping) {
      stream.end();
    }
    return stream;
  }

  /** Ends the watches, and closes every pipeline once its in-flight operations complete. */
  public void endPipelines() {
    stopping = true;
    pipelines.forEach(PipelineStream::end);
    watches.endAll();
  }

  private <R> void serve(
      RequestContext context,
      OperationHeader header,
      Operation operation,
      StreamObserver<R> answer,
      Function<OperationResponse, R> encode) {
    Caller caller = Caller.current();
    OperationRequest request =
        new OperationRequest(context, header, operation, caller.name(), deadline());
    boolean holds = operation.getTransact().getHoldMillis() > 0;
    respond(
        request,
        releasedIfCanceled(holds, caller, request, gateway.execute(caller, request)),
        answer,
        encode);
  }

  /** Releases the snapshot that a request holds if its caller has given up on the response. */
  private CompletionStage<OperationResponse> releasedIfCanceled(
      boolean holds,
      Caller caller,
      OperationRequest request,
      CompletionStage<OperationResponse> result) {
    if (!holds) {
      return result;
    }
    Context call = Context.current();
    return result.thenApply(done -> {
      ByteString snapshot = done.outcome().getTransact().getSnapshot();
      if (call.isCancelled() && !snapshot.isEmpty()) {
        gateway.release(caller, request.header().getKeyspace(), snapshot);
      }
      return done;
    });
  }

  private static <R> void respond(
      OperationRequest request,
      CompletionStage<OperationResponse> result,
      StreamObserver<R> answer,
      Function<OperationResponse, R> encode) {
    ClientRequest counted =
        CallOutcomes.current()
            .describe(SnapshotRequests.reportedKind(request.operation()), request.header());
    Responses.send(() -> result.thenApply(done -> encoded(done, counted, encode)), answer);
  }

  private static <R> R encoded(
      OperationResponse done, ClientRequest counted, Function<OperationResponse, R> encode) {
    if (done.outcome().hasError()) {
      CapstanException error = CapstanException.from(done.outcome().getError());
      counted.answered(error.failure());
      throw error;
    }
    return encode.apply(done);
  }

  private long deadline() {
    long longest = timeouts.requestDeadlineMax().toNanos();
    Deadline deadline = Context.current().getDeadline();
    long left = deadline == null ? longest : deadline.timeRemaining(TimeUnit.NANOSECONDS);
    return ticker.nanos() + Math.min(left, longest);
  }
}
