package io.capstan.server.coordinator;

import com.google.protobuf.ByteString;
import io.capstan.error.CapstanException;
import io.capstan.error.Failure;
import io.capstan.protocol.Feature;
import io.capstan.protocol.OperationTraits;
import io.capstan.protocol.TransactSteps;
import io.capstan.runtime.Futures;
import io.capstan.runtime.Ticker;
import io.capstan.server.coordinator.admission.KeptExpiries;
import io.capstan.server.coordinator.admission.RequestAccounting;
import io.capstan.server.coordinator.admission.RequestRates;
import io.capstan.server.coordinator.crdt.SiblingsOperations;
import io.capstan.server.coordinator.request.IdempotencyKeys;
import io.capstan.server.coordinator.request.OperationRequest;
import io.capstan.server.coordinator.request.OperationResponse;
import io.capstan.server.coordinator.request.PackPositions;
import io.capstan.server.coordinator.request.PackedGetsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse;
import io.capstan.server.coordinator.request.PackedPutsResponse.Answered;
import io.capstan.server.coordinator.request.PackedPutsResponse.Deferred;
import io.capstan.server.coordinator.request.Pauses;
import io.capstan.server.coordinator.request.Queries;
import io.capstan.server.coordinator.request.RewrittenKeys;
import io.capstan.server.coordinator.request.Routing;
import io.capstan.server.coordinator.request.StampFloors;
import io.capstan.server.coordinator.request.Subpack;
import io.capstan.server.coordinator.strong.EarlierOutcomes;
import io.capstan.server.coordinator.strong.HistoryWrites;
import io.capstan.server.coordinator.strong.ShardAddress;
import io.capstan.server.coordinator.strong.StrongOperations;
import io.capstan.server.coordinator.strong.TransactionRequests;
import io.capstan.server.metadata.ClusterState;
import io.capstan.server.metadata.Placements;
import io.capstan.server.storage.CorruptRowException;
import io.capstan.server.storage.StoreClosedException;
import io.capstan.server.storage.StoreUnreadableException;
import io.capstan.server.storage.files.DiskGuard;
import io.capstan.v1.Error;
import io.capstan.v1.Keyspace;
import io.capstan.v1.KeyspaceOrigin.Predecessor;
import io.capstan.v1.Mode;
import io.capstan.v1.Operation;
import io.capstan.v1.OperationHeader;
import io.capstan.v1.PackedGets;
import io.capstan.v1.PackedPuts;
import io.capstan.v1.RequestContext;
import io.capstan.v1.Transact;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The request coordinator, which resolves an operation's keyspace, shard and replica, executes the
 * operation and returns its outcome.
 *
 * <p>An operation that belongs on another node is rejected with that node's id, never forwarded.
 * The outcome says whether a write succeeded, definitely failed or is indeterminate (writes.md R7).
 *
 * <p>Thread-safe. {@link #execute} may read from disk.
 */
public final class Coordinator {
  private static final Logger LOG = LoggerFactory.getLogger(Coordinator.class);

  private final Supplier<ClusterState> cluster;
  private final Placements placements;
  private final DiskGuard disk;
  private final RequestRates rates;
  private final RequestAccounting accounting;
  private final StrongOperations strong;
  private final EventualPath eventual;
  private final Ticker ticker;
  private final HeldRequests held;

  /** Created once, because a bound method reference is an allocation. */
  private final Function<OperationRequest, CompletionStage<OperationResponse>> singlePath =
      this::routeOrRefuse;

  public Coordinator(
      Supplier<ClusterState> cluster,
      Placements placements,
      DiskGuard disk,
      RequestRates rates,
      RequestAccounting accounting,
      StrongOperations strong,
      EventualPath eventual,
      Ticker ticker) {
    this.cluster = cluster;
    this.placements = placements;
    this.disk = disk;
    this.rates = rates;
    this.accounting = accounting;
    this.strong = strong;
    this.eventual = eventual;
    this.ticker = ticker;
    this.held =
        new HeldRequests(
            placements,
            (request, began) -> accounting.runSingle(request, began, singlePath),
            ticker);
  }

  /** Throws EPOCH_STALE if the client's metadata is more recent than this node's. */
  public void checkKnows(RequestContext context) {
    Routing.checkKnown(cluster.get(), context);
  }

  /** Returns true if the request needs the gateway, as after a migration or for a query. */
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
    return Pauses.mayAffect(cluster.get(), received)
        ? held.execute(received, began)
        : accounting.runSingle(received, began, singlePath);
  }

  /**
   * Divides validated gets into subpacks, each with one admission check, one read point or quorum
   * request, and one session token. The caller must start each subpack, and {@link #execute} the
   * gets that it defers. No subpack fails, or blocks an event loop.
   *
   * @param first the get of the first key
   * @param began the arrival time, from which latency is measured
   */
  public List<Subpack<PackedGetsResponse>> getAll(
      OperationRequest first, PackedGets gets, long began) {
    List<Subpack<PackedGetsResponse>> subpacks = new ArrayList<>(divideGets(first, gets));
    subpacks.replaceAll(subpack ->
        accounting.chargeGets(first, gets, began, subpack.recovering(Coordinator::refusedGets)));
    return subpacks;
  }

  /**
   * Works like {@link #getAll} for puts, whose subpacks each share a quorum write or a log command.
   */
  public List<Subpack<PackedPutsResponse>> putAll(
      OperationRequest first, PackedPuts puts, long began) {
    List<Subpack<PackedPutsResponse>> subpacks = new ArrayList<>(dividePuts(first, puts));
    subpacks.replaceAll(subpack -> accounting.chargePuts(first, puts, began, subpack));
    return subpacks;
  }

  /** See {@link Routing#withSliceOfKey}. */
  public OperationHeader withSliceOfKey(OperationHeader header, ByteString key) {
    return Routing.withSliceOfKey(cluster.get(), header, key);
  }

  private List<Subpack<PackedGetsResponse>> divideGets(OperationRequest first, PackedGets gets) {
    ClusterState state = cluster.get();
    try {
      Keyspace keyspace = keyspaceOfPack(state, first, gets.getKeysList());
      if (keyspace != null && keyspace.getMode() == Mode.MODE_EVENTUAL) {
        return eventual.getAll(state, keyspace, first, gets);
      }
      if (keyspace != null && PackingRules.allowsGets(keyspace, first.header())) {
        Routing.checkStrong(first.header(), first.operation());
        return strong.getAll(state, keyspace, first, gets);
      }
      return Subpack.whole(gets.getKeysCount(), PackedGetsResponse.ALL_DEFERRED);
    } catch (RuntimeException failure) {
      return Subpack.whole(gets.getKeysCount(), refusedGets(failure));
    }
  }

  private static PackedGetsResponse refusedGets(Throwable failure) {
    return PackedGetsResponse.refused(errorOf(failure));
  }

  private List<Subpack<PackedPutsResponse>> dividePuts(OperationRequest first, PackedPuts puts) {
    ClusterState state = cluster.get();
    try {
      Keyspace keyspace = keyspaceOfPack(state, first, puts.getKeysList());
      if (keyspace != null && keyspace.getMode() == Mode.MODE_EVENTUAL) {
        return eventual.putAll(state, keyspace, first, puts);
      }
      if (keyspace != null
          && PackingRules.allowsStrongPuts(keyspace, first.header(), puts)
          && Routing.areInNamedShard(state, keyspace, first.header(), puts.getKeysList())
          && disk.admitsWrite()) {
        return List.of(strongPuts(state, keyspace, first, puts));
      }
    } catch (CapstanException refusal) {
      // The single path gives each put its own result.
    }
    return Subpack.whole(puts.getKeysCount(), Deferred.UNSENT);
  }

  private Subpack<PackedPutsResponse> strongPuts(
      ClusterState state, Keyspace keyspace, OperationRequest first, PackedPuts puts) {
    return new Subpack<PackedPutsResponse>(
            PackPositions.all(puts.getKeysCount()),
            stages ->
                strong
                    .putAll(state, keyspace, first.with(stages), puts)
                    .thenApply(PackedPutsResponse.class::cast))
        .recovering(failure -> new Answered(OperationResponse.refused(errorOf(failure)), Set.of()));
  }

  /** Resolves the keyspace of a pack, or returns null if the pack must be deferred. */
  private @Nullable Keyspace keyspaceOfPack(
      ClusterState state, OperationRequest first, List<ByteString> keys) {
    Routing.checkCluster(state, first.context());
    if (Routing.isBehind(state, first) || Pauses.blocks(state, first)) {
      return null;
    }
    Keyspace keyspace = Routing.namedKeyspace(state, first);
    rates.uses().record(state, keyspace, first.header(), first.operation());
    return RewrittenKeys.fit(keyspace, keys) ? keyspace : null;
  }

  private CompletionStage<OperationResponse> routeOrRefuse(OperationRequest request) {
    try {
      return route(request).exceptionally(failure -> OperationResponse.refused(errorOf(failure)));
    } catch (RuntimeException failure) {
      return CompletableFuture.completedFuture(OperationResponse.refused(errorOf(failure)));
    }
  }

  /** Converts a failure to the client's error, and logs it if it is unexpected. */
  private static Error errorOf(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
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
    return refusal.error();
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
    if (IdempotencyKeys.isKeyed(request) && Pauses.mayAffect(state, request)) {
      return afterEarlierOutcomes(state, request);
    }
    return queryOrDispatch(state, request);
  }

  /** Returns a keyed write's outcome from before a conversion, or else executes it (R39). */
  private CompletionStage<OperationResponse> afterEarlierOutcomes(
      ClusterState state, OperationRequest request) {
    EarlierOutcomes earlier = strong.earlierOutcomes();
    List<Predecessor> candidates = earlier.candidates(state, request, eventual.skewMillis());
    if (candidates.isEmpty()
        || !OperationTraits.isWrite(request.operation())
        || Pauses.blocks(state, request)) {
      return queryOrDispatch(state, request);
    }
    return earlier
        .find(state, request, candidates)
        .thenCompose(found ->
            found.isPresent()
                ? CompletableFuture.completedFuture(found.get())
                : placements
                    .fetched(state.epoch())
                    .thenCompose(now ->
                        Pauses.wasConverted(state, now, request)
                            ? route(now, request)
                            : dispatch(now, request)));
  }

  private CompletionStage<OperationResponse> queryOrDispatch(
      ClusterState state, OperationRequest request) {
    return Queries.areIn(request.operation())
        ? query(state, request).exceptionallyCompose(failure -> queryAgain(state, request, failure))
        : dispatch(state, request);
  }

  private CompletionStage<OperationResponse> query(ClusterState state, OperationRequest request) {
    return CompletableFuture.completedFuture(request)
        .thenCompose(query -> {
          Queries.check(state, query);
          return dispatch(state, query);
        });
  }

  /** Repeats a query whose index is unknown, if the other members have newer metadata. */
  private CompletionStage<OperationResponse> queryAgain(
      ClusterState tried, OperationRequest request, Throwable failure) {
    if (!(Futures.unwrap(failure) instanceof CapstanException refusal)
        || refusal.failure() != Failure.INDEX_UNKNOWN) {
      return CompletableFuture.failedFuture(failure);
    }
    return placements
        .fetched(tried.epoch() + 1)
        .thenCompose(latest -> {
          Routing.checkKnown(latest, request.context());
          return latest.epoch() > tried.epoch()
              ? query(latest, request)
              : CompletableFuture.failedFuture(failure);
        });
  }

  private CompletionStage<OperationResponse> dispatch(
      ClusterState state, OperationRequest request) {
    Operation operation = request.operation();
    if (OperationTraits.isOnSession(operation)) {
      return strong.execute(state, Keyspace.getDefaultInstance(), request);
    }
    boolean isWrite = OperationTraits.mutates(operation);
    if (isWrite && IdempotencyKeys.isKeyed(request)) {
      // Precedes every redirect, because a node of release 2 would ignore the key.
      state.require(Feature.IDEMPOTENCY_KEYS);
    }
    OperationHeader header = request.header();
    Keyspace keyspace = Routing.namedKeyspace(state, request);
    if (operation.hasTransact()) {
      admitSteps(state, header, operation);
    } else {
      rates.admit(keyspace, operation);
      rates.uses().record(state, keyspace, header, operation);
    }
    HistoryWrites.requireHistory(state, keyspace, operation);
    SiblingsOperations.checkCrdtKey(keyspace, operation);
    RewrittenKeys.check(keyspace, operation);
    if (isWrite) {
      Routing.checkMode(header, keyspace);
      StampFloors.check(keyspace, request, strong.clock());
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
  private void admitSteps(ClusterState state, OperationHeader header, Operation transaction) {
    state.require(Feature.TRANSACTIONS);
    Set<String> admitted = new HashSet<>();
    for (Transact.Step step : transaction.getTransact().getStepsList()) {
      Keyspace keyspace = TransactionRequests.resolve(state, header, step);
      Operation single = TransactionRequests.asOperation(step);
      SiblingsOperations.checkCrdtKey(keyspace, single);
      RewrittenKeys.check(keyspace, single);
      checkValues(keyspace, single);
      if (admitted.add(keyspace.getName())) {
        rates.admit(keyspace, single);
        rates.uses().record(state, keyspace, header, transaction);
      } else {
        rates.count(keyspace.getName(), TransactSteps.key(step));
      }
    }
  }

  private void checkWrite(Keyspace keyspace, Operation operation) {
    // In EVENTUAL keyspaces, each replica checks its own disk.
    boolean ownDisk = keyspace.getMode() != Mode.MODE_EVENTUAL;
    if (ownDisk && OperationTraits.grows(operation) && !disk.admitsWrite()) {
      throw CapstanException.of(
          Failure.DISK_FULL, disk.refusal() + " (reads and deletes are still served)");
    }
    checkValues(keyspace, operation);
  }

  private static void checkValues(Keyspace keyspace, Operation operation) {
    int longest = keyspace.getOptions().getMaxValueBytes();
    int seen = longest == 0 ? 0 : OperationTraits.longestValue(operation);
    if (seen > longest) {
      throw CapstanException.of(
          Failure.LIMIT_EXCEEDED,
          "value bytes: %d, limit max_value_bytes of keyspace '%s' = %d"
              .formatted(seen, keyspace.getName(), longest));
    }
  }
}
