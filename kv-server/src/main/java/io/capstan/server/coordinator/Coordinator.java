package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.TransactSteps;
import io.capstan.runtime.Ticker;
import io.capstan.server.cluster.metadata.ClusterState;
import io.capstan.server.coordinator.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.PackedPutsResponse.Deferred;
import io.capstan.server.observability.metrics.Metrics;
import io.capstan.server.observability.tracing.Tracing;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.v1.Error;
import io.capstan.v1.Keyspace;
import io.capstan.v1.Level;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.Outcome;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Transact;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The request coordinator, which resolves an operation's keyspace, shard and replica, executes the
 * operation and returns its outcome.
 *
 * <p>An operation that belongs on another node is rejected with that node's id, never forwarded.
 * The outcome says whether a write succeeded, definitely failed or is indeterminate (protocols.md
 * R7).
 *
 * <p>Thread-safe. {@link #execute} may read from disk.
 */
public final class Coordinator {
  private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

  private final Supplier<ClusterState> cluster;
  private final Placements placements;

  private final DiskGuard disk;
  private final InFlight inFlight;
  private final RequestRates rates;
  private final StrongOperations strong;
  private final EventualOperations eventual;
  private final Metrics metrics;
  private final SlowRequests slow;
  private final Tracing tracing;
  private final Ticker ticker;

  public Coordinator(
      Supplier<ClusterState> cluster,
      Placements placements,
      DiskGuard disk,
      InFlight inFlight,
      RequestRates rates,
      StrongOperations strong,
      EventualOperations eventual,
      Metrics metrics,
      SlowRequests slow,
      Tracing tracing,
      Ticker ticker) {
    this.cluster = cluster;
    this.placements = placements;
    this.disk = disk;
    this.inFlight = inFlight;
    this.rates = rates;
    this.strong = strong;
    this.eventual = eventual;
    this.metrics = metrics;
    this.slow = slow;
    this.tracing = tracing;
    this.ticker = ticker;
  }

  /** Throws EPOCH_STALE if the client's metadata is more recent than this node's. */
  public void checkKnows(RequestContext context) {
    Routing.checkKnown(cluster.get(), context);
  }

  /** Returns true if the operation may modify rows or sessions. */
  public static boolean isWrite(Operation operation) {
    return StrongWrites.isWrite(operation);
  }

  /** Returns true if the request was routed before a migration, and needs the gateway. */
  public boolean needsRelay(OperationRequest request) {
    return ShardAddress.ifStale(cluster.get(), request) != null;
  }

  public long epoch() {
    return cluster.get().epoch();
  }

  /** Executes a validated operation. The stage never fails: errors are reported in the outcome. */
  public CompletionStage<OperationResponse> execute(OperationRequest received) {
    return execute(received, ticker.nanos());
  }

  /** Executes a queued operation, measuring latency from its arrival time {@code began}. */
  public CompletionStage<OperationResponse> execute(OperationRequest received, long began) {
    OperationRequest request = RequestSpans.begin(received, tracing);
    long entered = ticker.nanos();
    try {
      inFlight.enter(request.header().getKeyspace(), request.operation(), entered);
    } catch (CapstanException overloaded) {
      OperationResponse refusal = OperationResponse.refused(overloaded.error());
      return CompletableFuture.completedFuture(measured(request, refusal, began, entered));
    }
    return routed(request)
        .exceptionally(Coordinator::refused)
        .thenApply(
            response -> {
              long now = ticker.nanos();
              inFlight.leave(
                  request.header().getKeyspace(),
                  request.operation(),
                  !response.outcome().hasError(),
                  began,
                  now);
              return measured(request, response, began, now);
            });
  }

  /**
   * Executes validated gets that share a header, with one admission check, one read point or quorum
   * request, and one session token. Gets that need anything else are deferred, and the caller must
   * {@link #execute} them. The stage never fails.
   *
   * @param first the get of the first key
   * @param began the arrival time, from which latency is measured
   */
  public CompletionStage<PackedGetsResponse> getAll(
      OperationRequest first, List<ByteString> keys, long began) {
    long size = sizeOf(keys);
    try {
      inFlight.enter(first.header().getKeyspace(), keys.size(), size, ticker.nanos());
    } catch (CapstanException overloaded) {
      PackedGetsResponse refusal = PackedGetsResponse.refused(overloaded.error());
      measured(first, keys, refusal, began, ticker.nanos());
      return CompletableFuture.completedFuture(refusal);
    }
    return CompletableFuture.completedFuture(first)
        .thenCompose(request -> routeAll(cluster.get(), request, keys))
        .exceptionally(failure -> PackedGetsResponse.refused(refused(failure).outcome().getError()))
        .thenApply(
            response -> {
              long now = ticker.nanos();
              int served = measured(first, keys, response, began, now);
              inFlight.leave(first.header().getKeyspace(), keys.size(), size, served, began, now);
              return response;
            });
  }

  /**
   * Executes validated puts that share a header, with one admission check, one quorum write and one
   * session token, or defers them all. The stage never fails.
   *
   * @param first the first put
   * @param began the arrival time, from which latency is measured
   */
  public CompletionStage<PackedPutsResponse> putAll(
      OperationRequest first, PackedPuts puts, long began) {
    int count = puts.getKeysCount();
    long size = sizeOf(puts.getKeysList()) + sizeOf(puts.getValuesList());
    try {
      inFlight.enter(first.header().getKeyspace(), count, size, ticker.nanos());
    } catch (CapstanException overloaded) {
      OperationResponse refusal = OperationResponse.refused(overloaded.error());
      record(first, refusal, count, began, ticker.nanos());
      return CompletableFuture.completedFuture(new Answered(refusal, Set.of()));
    }
    return routeAll(cluster.get(), first, puts)
        .thenApply(
            response -> {
              long now = ticker.nanos();
              int served = 0;
              if (response instanceof Answered answered) {
                puts.getKeysList().forEach(key -> rates.count(first.header().getKeyspace(), key));
                record(first, answered.shared(), count, began, now);
                served = answered.shared().outcome().hasError() ? 0 : count;
              }
              inFlight.leave(first.header().getKeyspace(), count, size, served, began, now);
              return response;
            });
  }

  private static long sizeOf(List<ByteString> keys) {
    long size = 0;
    for (ByteString key : keys) {
      size += key.size();
    }
    return size;
  }

  private CompletionStage<PackedGetsResponse> routeAll(
      ClusterState state, OperationRequest first, List<ByteString> keys) {
    OperationHeader header = first.header();
    Routing.checkCluster(state, first.context());
    if (canServePacked(state, first)) {
      Keyspace keyspace = state.keyspace(header.getKeyspace(), header.getKeyspaceIncarnation());
      if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
        return eventual.getAll(state, keyspace, first, keys);
      }
      Routing.checkStrong(header, first.operation());
      if (Routing.areInNamedShard(state, keyspace, header, keys)) {
        return strong.getAll(state, keyspace, first, keys);
      }
    }
    return CompletableFuture.completedFuture(PackedGetsResponse.ALL_DEFERRED);
  }

  private CompletionStage<PackedPutsResponse> routeAll(
      ClusterState state, OperationRequest first, PackedPuts puts) {
    OperationHeader header = first.header();
    try {
      Routing.checkCluster(state, first.context());
      if (canServePacked(state, first)) {
        Keyspace keyspace = state.keyspace(header.getKeyspace(), header.getKeyspaceIncarnation());
        Routing.checkMode(header, keyspace); // rejects a stamp in a STRONG keyspace
        return eventual.putAll(state, keyspace, first, puts);
      }
    } catch (CapstanException refusal) {
      // The single path gives each put its own result.
    } catch (RuntimeException failure) {
      LOG.error("packed puts failed", failure);
      return CompletableFuture.completedFuture(Deferred.SENT);
    }
    return CompletableFuture.completedFuture(Deferred.UNSENT);
  }

  private boolean canServePacked(ClusterState state, OperationRequest first) {
    return !Routing.isBehind(state, first)
        && !rates.limits(first.header().getKeyspace())
        && first.header().getTraceparent().isEmpty();
  }

  private CompletionStage<OperationResponse> routed(OperationRequest request) {
    try {
      return route(request);
    } catch (RuntimeException failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  private static OperationResponse refused(Throwable failure) {
    Throwable cause =
        failure instanceof CompletionException && failure.getCause() != null
            ? failure.getCause()
            : failure;
    CapstanException refusal;
    if (cause instanceof CorruptRowException || cause instanceof StoreUnreadableException) {
      refusal =
          CapstanException.of(
              Failure.CORRUPT_ROW,
              cause.getMessage() + "; another replica may have an intact copy");
    } else if (cause instanceof StoreClosedException) {
      refusal =
          CapstanException.of(Failure.UNAVAILABLE, "this node is opening its storage; try again");
    } else {
      refusal = CapstanException.from(cause);
    }
    if (!(cause instanceof CapstanException)) {
      LOG.error("an operation failed", cause);
    }
    return OperationResponse.refused(refusal.error());
  }

  private CompletionStage<OperationResponse> route(OperationRequest request) {
    ClusterState state = cluster.get();
    Routing.checkCluster(state, request.context());
    return Routing.isBehind(state, request)
        ? placements
            .fetched(request.context().getEpoch())
            .thenCompose(later -> route(cluster.get(), request))
        : route(state, request);
  }

  private CompletionStage<OperationResponse> route(ClusterState state, OperationRequest request) {
    Routing.checkEpoch(state, request);
    Operation operation = request.operation();
    if (Routing.isOnSession(operation)) {
      return strong.execute(state, Keyspace.getDefaultInstance(), request);
    }
    boolean isWrite = StrongWrites.isWrite(operation);
    if (isWrite && IdempotencyKeys.isKeyed(request)) {
      // Precedes every redirect, because a node of release 2 would ignore the key.
      state.require(Feature.IDEMPOTENCY_KEYS);
    }
    OperationHeader header = request.header();
    Keyspace keyspace = state.keyspace(header.getKeyspace(), header.getKeyspaceIncarnation());
    if (operation.hasTransact()) {
      admitSteps(state, header, operation.getTransact());
    } else {
      rates.admit(keyspace.getName(), operation);
    }
    HistoryWrites.requireHistory(state, keyspace, operation);
    SiblingsOperations.checkCrdtKey(keyspace, operation);
    if (isWrite) {
      Routing.checkMode(header, keyspace);
      KeptExpiries.check(state, keyspace, operation);
      checkWrite(keyspace, operation);
    }
    if (keyspace.getMode() == Mode.MODE_EVENTUAL) {
      return eventual.execute(state, keyspace, request);
    }
    Routing.checkStrong(header, operation);
    return strong.execute(state, keyspace, request);
  }

  /** Checks each step of a transaction against the limits of its own keyspace. */
  private void admitSteps(ClusterState state, OperationHeader header, Transact transaction) {
    state.require(Feature.TRANSACTIONS);
    Set<String> admitted = new HashSet<>();
    for (Transact.Step step : transaction.getStepsList()) {
      Keyspace keyspace = TransactionRequests.resolve(state, header, step);
      Operation single = TransactionRequests.asOperation(step);
      SiblingsOperations.checkCrdtKey(keyspace, single);
      checkValues(keyspace, single);
      if (admitted.add(keyspace.getName())) {
        rates.admit(keyspace.getName(), single);
      } else {
        rates.count(keyspace.getName(), TransactSteps.key(step));
      }
    }
  }

  private void checkWrite(Keyspace keyspace, Operation operation) {
    // In EVENTUAL keyspaces, each replica checks its own disk.
    boolean ownDisk = keyspace.getMode() != Mode.MODE_EVENTUAL;
    if (ownDisk && StrongWrites.grows(operation) && !disk.admitsWrite()) {
      throw CapstanException.of(
          Failure.DISK_FULL, disk.refusal() + " (reads and deletes are still served)");
    }
    checkValues(keyspace, operation);
  }

  private static void checkValues(Keyspace keyspace, Operation operation) {
    int longest = keyspace.getOptions().getMaxValueBytes();
    int seen = longest == 0 ? 0 : StrongWrites.longestValue(operation);
    if (seen > longest) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "value bytes: %d, limit max_value_bytes of keyspace '%s' = %d"
              .formatted(seen, keyspace.getName(), longest));
    }
  }

  private OperationResponse measured(
      OperationRequest request, OperationResponse response, long began, long now) {
    RequestSpans.end(request.span(), response);
    metrics.history().record(request.operation(), response.outcome());
    if (!response.outcome().hasReadChanges()) { // long polls would distort the latency metrics
      record(request, response, 1, began, now);
    }
    return response;
  }

  /** Records the gets that were not deferred, and returns how many of them succeeded. */
  private int measured(
      OperationRequest first,
      List<ByteString> keys,
      PackedGetsResponse response,
      long began,
      long now) {
    Error error = response.error();
    if (error != null) {
      record(first, OperationResponse.refused(error), keys.size(), began, now);
      return 0;
    }
    int served = 0;
    for (int i = 0; i < keys.size(); i++) {
      if (response.result(i) != null) {
        rates.count(first.header().getKeyspace(), keys.get(i));
        served++;
      }
    }
    if (served > 0) {
      OperationResponse shared =
          new OperationResponse(response.header(), Outcome.getDefaultInstance());
      record(first, shared, served, began, now);
    }
    return served;
  }

  /**
   * Records {@code count} requests of the same kind and outcome in the metrics and the slow log.
   */
  private void record(
      OperationRequest request, OperationResponse response, int count, long began, long now) {
    var operation = request.operation().getKindCase();
    Level level = request.header().getLevel();
    slow.note(request, response, began, now);
    // Unknown keyspace names would exhaust the metric labels.
    String named = request.header().getKeyspace();
    String keyspace = cluster.get().hasKeyspace(named) ? named : "";
    metrics.requestsDone(operation, level, keyspace, now - began, count);
  }
}
